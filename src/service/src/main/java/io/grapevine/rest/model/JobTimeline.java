package io.grapevine.rest.model;

import io.grapevine.coordination.directory.PeerNames;
import io.grapevine.job.AttemptEnd;
import io.grapevine.job.AttemptId;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.Outcome;
import io.grapevine.job.RefusalReason;
import io.grapevine.job.SlotOrigin;
import io.grapevine.job.selection.OfferAnswer;
import io.grapevine.job.selection.ScoredBid;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.rest.model.JobEventView.EventKind;
import io.grapevine.rest.model.JobView.FailureView;
import io.grapevine.rest.model.JobView.ProgressView;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Expands the stored history of a job into the events that clients see, one for each step of the
 * protocol.
 *
 * <p>Storing a row for each bid would multiply the number of writes per job. So the store keeps
 * only the entries that a restarted requester needs, and those entries also carry the data of the
 * adjacent steps. For example, one {@link JobEvent.Awarded} of a second attempt may become {@code
 * OFFER_ANNOUNCED}, two {@code BID_RECEIVED}, {@code FAILED_OVER} and {@code AWARDED}. An offer or
 * a bid that several attempts share is shown once.
 *
 * <p>The events of an entry depend only on that entry and those before it. So a longer history only
 * appends events, and a sequence number means the same event in every call and after a restart,
 * which {@code Last-Event-ID} relies on.
 */
public final class JobTimeline {
  private final JobEvent.Submitted submission;
  private final PeerNames names;
  private final List<JobEventView> events = new ArrayList<>();
  private final Set<Long> shownOffers = new HashSet<>();
  private final Set<WorkerAnswer> shownAnswers = new HashSet<>();
  private final Map<AttemptId, Job.Attempt> attempts = new HashMap<>();
  private final Map<AttemptId, AttemptEnd> ends = new HashMap<>();
  private JobEvent.@Nullable Awarded latestAward;
  private boolean isParent;

  private record WorkerAnswer(PeerId worker, OfferAnswer reply) {}

  private JobTimeline(JobEvent.Submitted submission, PeerNames names) {
    this.submission = submission;
    this.names = names;
  }

  /**
   * Returns a job's events. If the job has finished, the last one is {@code CONCLUDED}.
   *
   * @param history the job's history, which begins with the submission; empty for an unknown job,
   *     which has no events
   */
  public static List<JobEventView> of(List<JobEvent> history, PeerNames names) {
    if (history.isEmpty()) {
      return List.of();
    }
    JobTimeline timeline = new JobTimeline(JobEvent.submission(history), names);
    Job.of(history).attempts().forEach(it -> timeline.attempts.put(it.id(), it));
    history.forEach(timeline::expand);
    return timeline.events;
  }

  private void expand(JobEvent entry) {
    Instant at = entry.at();
    switch (entry) {
      case JobEvent.Submitted it -> add(EventKind.SUBMITTED, at).peer("requester", it.requester());
      case JobEvent.Resumed it -> add(EventKind.RESUMED, at).peer("requester", it.requester());
      case JobEvent.Claimed it -> add(EventKind.RELEASED, at).peer("requester", it.requester());
      case JobEvent.Deferred it -> add(EventKind.DEFERRED, at).put("until", it.until());
      case JobEvent.OfferAnnounced it -> offer(it.offer(), at, it.recipients());
      case JobEvent.BidRefused it ->
          add(EventKind.BID_REFUSED, at)
              .peer("worker", it.refusal().worker())
              .put("reason", it.refusal().reason())
              .put("detail", it.refusal().detail());
      case JobEvent.Awarded it -> awarded(it);
      case JobEvent.AttemptStarted it -> started(it);
      case JobEvent.ProgressReported it ->
          add(EventKind.PROGRESS_REPORTED, at)
              .attempt(it.attempt())
              .put(
                  "progress",
                  new ProgressView(it.progress().percent(), it.progress().message(), at));
      case JobEvent.ContactChanged it ->
          add(EventKind.CONTACT_CHANGED, at)
              .attempt(it.attempt())
              .put("contact", it.contact())
              .put("heardAt", it.heardAt());
      case JobEvent.AttemptEnded it -> {
        ends.put(it.attempt(), it.end());
        add(EventKind.ATTEMPT_ENDED, at)
            .attempt(it.attempt())
            .put("end", it.end())
            .put("detail", it.detail())
            .put("failure", FailureView.of(it.verdict()));
      }
      case JobEvent.FannedOut _ -> {
        isParent = true;
        add(EventKind.FANNED_OUT, at);
      }
      case JobEvent.Concluded it -> concluded(it.outcome(), at);
    }
  }

  private void offer(long id, Instant at, @Nullable Integer recipients) {
    if (shownOffers.add(id)) {
      add(EventKind.OFFER_ANNOUNCED, at)
          .put("offer", id)
          .put("recipients", recipients)
          .put("earlier", at.isBefore(submission.at()));
    }
  }

  private void awarded(JobEvent.Awarded award) {
    SlotOrigin slot = award.slot();
    offer(slot.bid().offer(), slot.offeredAt(), slot.recipients());
    answers(award.bids()).stream().filter(shownAnswers::add).forEach(this::answer);

    if (latestAward != null) {
      add(EventKind.FAILED_OVER, award.at())
          .attempt(award.attempt())
          .peer("previousWorker", latestAward.worker())
          .put("end", ends.get(latestAward.attempt()));
    }
    latestAward = award;
    add(EventKind.AWARDED, award.at())
        .attempt(award.attempt())
        .put("offer", slot.bid().offer())
        .put("choice", award.reason())
        .put("reusedSlot", slot.reused());
  }

  /** Returns the workers' replies to the offer, in arrival order. */
  private static List<WorkerAnswer> answers(List<ScoredBid> bids) {
    List<WorkerAnswer> answers = new ArrayList<>();
    for (ScoredBid bid : bids) {
      if (bid.answer() != null) {
        answers.add(new WorkerAnswer(bid.worker(), bid.answer()));
      }
    }
    answers.sort(Comparator.comparing(answer -> answer.reply().at()));
    return answers;
  }

  private void answer(WorkerAnswer answer) {
    OfferAnswer reply = answer.reply();
    Members event =
        reply.slots() > 0
            ? add(EventKind.BID_RECEIVED, reply.at()).put("slots", reply.slots())
            : add(EventKind.BID_REFUSED, reply.at()).put("reason", RefusalReason.BUSY);
    event
        .peer("worker", answer.worker())
        .put("offer", reply.offer())
        .put("earlier", reply.at().isBefore(submission.at()));
  }

  private void started(JobEvent.AttemptStarted start) {
    add(EventKind.ATTEMPT_STARTED, start.at())
        .attempt(start.attempt())
        .put("confirmed", start.confirmed());
    if (start.confirmed()) {
      add(EventKind.PAYLOAD_SENT, start.at()).attempt(start.attempt());
    }
  }

  /**
   * Adds the events that end a job. The acknowledgement and the broadcast are derived from the
   * outcome, because the requester sends both as soon as the outcome is durable. A batch has
   * neither event, because its children have their own.
   */
  private void concluded(Outcome outcome, Instant at) {
    // Skip these events for a parent: its list of children was acknowledged earlier, and the
    // history does not record whether its outcome was broadcast.
    if (!isParent && !submission.spec().isBatch()) {
      if (outcome.hasResult() && outcome.receipt() != null) {
        add(EventKind.RESULT_ACKNOWLEDGED, at).attempt(outcome.receipt().attempt());
      }
      add(EventKind.OUTCOME_BROADCAST, at).put("status", outcome.status());
    }
    add(EventKind.CONCLUDED, at)
        .put("status", outcome.status())
        .peer("requester", outcome.requester())
        .peer("worker", outcome.worker())
        .put("failure", FailureView.of(outcome.failure()));
  }

  private Members add(EventKind kind, Instant at) {
    Members members = new Members();
    events.add(new JobEventView(events.size() + 1, kind, kind.step, at, members.values));
    return members;
  }

  /** Collects the members of one event, and leaves out those that are null. */
  private final class Members {
    private final Map<String, Object> values = new LinkedHashMap<>();

    Members put(String name, @Nullable Object value) {
      if (value != null) {
        values.put(name, value);
      }
      return this;
    }

    Members peer(String role, @Nullable PeerId peer) {
      return put(role, Views.text(peer)).put(role + "Name", Views.name(names, peer));
    }

    Members attempt(AttemptId attempt) {
      Job.Attempt known = Objects.requireNonNull(attempts.get(attempt));
      return put("attempt", known.number())
          .put("award", attempt.number())
          .peer("worker", known.worker());
    }
  }
}
