package io.grapevine.coordination.peer;

import io.grapevine.coordination.machine.MonotonicClock;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.SlotOrigin;
import io.grapevine.job.selection.OfferAnswer;
import io.grapevine.job.selection.ScoredBid;
import io.grapevine.scheduler.Grant;
import io.grapevine.scheduler.SchedulerEffect;
import io.grapevine.scheduler.SchedulerEvent;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Converts history timestamps between the scheduler, which uses a {@link MonotonicClock}, and the
 * store, which uses the wall clock. For example, after the machine has slept for eight hours, the
 * scheduler's 22:00 is stored as 06:00 and read back as 22:00. Usually the clocks agree, and
 * nothing is copied.
 *
 * @param by the offset that is added to each time
 */
record ClockShift(Duration by) {

  SchedulerEvent apply(SchedulerEvent event) {
    return by.isZero()
        ? event
        : switch (event) {
          case SchedulerEvent.Submitted it -> new SchedulerEvent.Submitted(shift(it.entry()));
          case SchedulerEvent.Recovered it -> shift(it);
          case SchedulerEvent.Claimed it -> shift(it);
          case SchedulerEvent.Admitted it ->
              new SchedulerEvent.Admitted(shift(it.claim()), shift(it.answer()));
          case SchedulerEvent.HistoriesRead it -> {
            Map<JobId, List<JobEvent>> histories = new LinkedHashMap<>(it.histories());
            histories.replaceAll((_, history) -> shift(history));
            yield new SchedulerEvent.HistoriesRead(it.jobs(), histories);
          }
          default -> event;
        };
  }

  List<SchedulerEffect> apply(List<SchedulerEffect> effects) {
    return by.isZero() ? effects : effects.stream().map(this::shift).toList();
  }

  private SchedulerEffect shift(SchedulerEffect effect) {
    return switch (effect) {
      case SchedulerEffect.Write it ->
          new SchedulerEffect.Write(it.write(), shiftEntry(it.event()), it.result());
      case SchedulerEffect.Enqueue it -> new SchedulerEffect.Enqueue(shift(it.entry()));
      case SchedulerEffect.Notify it -> new SchedulerEffect.Notify(shiftEntry(it.event()));
      case SchedulerEffect.Resumed it ->
          new SchedulerEffect.Resumed(shift(it.history()), it.isClaim());
      case SchedulerEffect.Claim it -> shift(it);
      case SchedulerEffect.Admit it -> new SchedulerEffect.Admit(it.job(), shift(it.claim()));
      default -> effect;
    };
  }

  private SchedulerEffect.Claim shift(SchedulerEffect.Claim it) {
    List<Grant> grants = it.grants().stream().map(this::shift).toList();
    return new SchedulerEffect.Claim(
        it.lane(), it.requester(), it.sample(), grants, it.awards(), it.maxPayloadSize());
  }

  private SchedulerEvent.Claimed shift(SchedulerEvent.Claimed it) {
    return new SchedulerEvent.Claimed(
        it.lane(), it.jobs().stream().map(this::shift).toList(), it.rest());
  }

  private SchedulerEvent.Recovered shift(SchedulerEvent.Recovered it) {
    return new SchedulerEvent.Recovered(shift(it.history()), it.cancellation(), it.timeLeft());
  }

  private List<JobEvent> shift(List<JobEvent> history) {
    return history.stream().map(this::shiftEntry).toList();
  }

  private JobEvent.Submitted shift(JobEvent.Submitted it) {
    return new JobEvent.Submitted(it.job(), shift(it.at()), it.spec(), it.requester());
  }

  private Grant shift(Grant it) {
    return new Grant(
        shift(it.at()),
        it.worker(),
        it.reservation(),
        it.token(),
        shift(it.origin()),
        shiftBids(it.bids()),
        it.held(),
        it.maxPayloadSize(),
        it.reason());
  }

  private SlotOrigin shift(SlotOrigin it) {
    return new SlotOrigin(
        shift(it.bid()), shift(it.offeredAt()), it.recipients(), it.reused(), it.declared());
  }

  private OfferAnswer shift(OfferAnswer it) {
    return new OfferAnswer(it.offer(), shift(it.at()), it.slots());
  }

  private Instant shift(Instant time) {
    return time.equals(Instant.MAX) || time.equals(Instant.MIN) ? time : time.plus(by);
  }

  private List<ScoredBid> shiftBids(List<ScoredBid> bids) {
    return bids.stream()
        .map(
            it ->
                new ScoredBid(
                    it.worker(),
                    it.free(),
                    it.expectedIn(),
                    it.load(),
                    it.standing(),
                    it.answer() == null ? null : shift(it.answer())))
        .toList();
  }

  private JobEvent shiftEntry(JobEvent event) {
    JobId job = event.job();
    Instant at = shift(event.at());
    return switch (event) {
      case JobEvent.Submitted it -> shift(it);
      case JobEvent.Claimed it -> new JobEvent.Claimed(job, at, it.requester(), shift(it.dueAt()));
      case JobEvent.Deferred it -> new JobEvent.Deferred(job, at, shift(it.until()));
      case JobEvent.Resumed it -> new JobEvent.Resumed(job, at, it.requester());
      case JobEvent.OfferAnnounced it ->
          new JobEvent.OfferAnnounced(job, at, it.offer(), it.recipients());
      case JobEvent.BidRefused it -> new JobEvent.BidRefused(job, at, it.refusal());
      case JobEvent.Awarded it ->
          new JobEvent.Awarded(
              job,
              at,
              it.attempt(),
              it.worker(),
              it.reservation(),
              it.token(),
              shift(it.slot()),
              shiftBids(it.bids()),
              it.held(),
              it.reason());
      case JobEvent.AttemptStarted it ->
          new JobEvent.AttemptStarted(job, at, it.attempt(), it.confirmed());
      case JobEvent.ProgressReported it ->
          new JobEvent.ProgressReported(job, at, it.attempt(), it.progress());
      case JobEvent.ContactChanged it ->
          new JobEvent.ContactChanged(job, at, it.attempt(), it.contact(), shift(it.heardAt()));
      case JobEvent.AttemptEnded it ->
          new JobEvent.AttemptEnded(
              job, at, it.attempt(), it.end(), it.detail(), it.verdict(), it.codeVersion());
      case JobEvent.FannedOut it -> new JobEvent.FannedOut(job, at, it.delivery(), it.signature());
      case JobEvent.Concluded it -> new JobEvent.Concluded(job, at, it.outcome());
    };
  }
}
