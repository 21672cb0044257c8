package io.grapevine.simulation;

import io.grapevine.job.AttemptEnd;
import io.grapevine.job.AttemptId;
import io.grapevine.job.AwardToken;
import io.grapevine.job.Delivery;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.JobStatus;
import io.grapevine.job.Outcome;
import io.grapevine.job.message.Bid;
import io.grapevine.job.selection.Load;
import io.grapevine.job.selection.ReservationId;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.scheduler.SchedulerEffect;
import io.grapevine.scheduler.SchedulerEvent;
import io.grapevine.scheduler.SchedulerEvent.AttemptEvent;
import io.grapevine.simulation.SimulatedStore.ClaimFault;
import io.grapevine.worker.Assignment;
import io.grapevine.worker.WorkerEffect;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** What must hold after every step of every peer, whatever goes wrong. */
final class Safety {
  private static final Duration MIN_PAUSE = Duration.ofSeconds(1);
  private static final long MAX_UNCHARGED = 500;

  private final Map<JobId, ObservedJob> jobs = new LinkedHashMap<>();
  private final Map<PeerId, Set<AttemptId>> started = new LinkedHashMap<>();
  private final Map<JobStatus, Integer> outcomes = new EnumMap<>(JobStatus.class);
  private final Map<AttemptEnd, Integer> ends = new EnumMap<>(AttemptEnd.class);

  private final Set<Class<?>> seen = new LinkedHashSet<>();
  private final Set<PeerId> failing = new LinkedHashSet<>();
  private long recovered;

  /** When each worker last had an attempt in every slot, by its own clock. */
  private final Map<SimulatedPeer, Instant> fullUntil = new LinkedHashMap<>();

  /** The runs that met a rate limit, which a worker may report more than once. */
  private final Set<Assignment> limited = new LinkedHashSet<>();

  void submitted(SimulatedPeer requester, JobSpec spec) {
    jobs.put(spec.id(), new ObservedJob(requester, spec));
  }

  /** A bid that one life of a requester has received. */
  private record ReceivedBid(
      PeerId requester, int life, PeerId worker, ReservationId reservation) {}

  private final Set<ReceivedBid> bids = new LinkedHashSet<>();

  /** A held job quotes the bid of the latest success, which an earlier life may have received. */
  private final Set<ReceivedBid> delivered = new LinkedHashSet<>();

  private final Map<AttemptId, JobEvent.Awarded> awards = new LinkedHashMap<>();

  /** What tells one award from another when it reaches a worker. */
  private record ArrivedAward(PeerId worker, Assignment assignment, AwardToken token) {}

  private final Map<AttemptId, ArrivedAward> arrived = new LinkedHashMap<>();
  private final Set<ClaimFault> claimFaults = EnumSet.noneOf(ClaimFault.class);

  /** The ways in which claims have gone wrong. */
  Set<ClaimFault> claimFaults() {
    return claimFaults;
  }

  void awardArrived(WorkStream stream) {
    var award =
        new ArrivedAward(stream.worker.peer.id(), stream.assignment, stream.credential.token());
    ArrivedAward earlier = arrived.put(stream.assignment.attempt(), award);
    require(
        earlier == null || earlier.equals(award),
        "no attempt's number reaches a worker for two awards",
        earlier,
        award);
  }

  /** The store adds an entry to this history, of which the requester may never hear. */
  void writtenInClaim(SimulatedPeer requester, List<JobEvent> history, JobEvent entry) {
    ObservedJob watched = observed(entry.job());
    require(!watched.isCancelledInStore, "no claim awards a cancelled job", entry);
    require(requester.clock().isBefore(watched.deadline), "no claim awards an expired job", entry);
    resumed(requester, history, true);
    recorded(watched, entry);
    written(requester, entry);
  }

  /** A slow commit may outlast a new job's timeout, and its award then never leaves. */
  void writtenAtAdmission(SimulatedPeer requester, JobEvent.Submitted entry, JobEvent award) {
    resumed(requester, List.of(entry), true);
    recorded(observed(entry.job()), award);
    written(requester, award);
  }

  /** An entry can be read from now on, whatever happens to the requester. */
  void written(SimulatedPeer requester, JobEvent event) {
    ObservedJob watched = observed(event.job());
    require(watched.outcome == null, "nothing is written after the outcome", event);
    watched.stored = true;
    if (event instanceof JobEvent.Resumed
        && requester
            .clock()
            .isAfter(event.at().plus(watched.config.reconnect().sleepThreshold()))) {
      watched.searchEnd = requester.clock().plus(watched.longestSearch());
    }
    if (event instanceof JobEvent.Awarded awarded) {
      require(
          watched.awardsWritten.put(awarded.attempt(), awarded) == null,
          "an attempt has one stored award",
          awarded);
    }
    if (event instanceof JobEvent.AttemptEnded ended) {
      watched.endsWritten.add(ended.attempt());
    }
    if (event instanceof JobEvent.AttemptStarted attempt) {
      watched.startsWritten.add(attempt.attempt());
    }
    if (event instanceof JobEvent.Concluded(JobId _, Instant _, Outcome outcome)) {
      watched.outcome = outcome;
      watched.endedAt = requester.clock();
      outcomes.merge(outcome.status(), 1, Integer::sum);
    }
  }

  /** Whether an attempt lasts, or counts as a start. */
  boolean mayHaveStarted(AttemptId id) {
    return observed(id.job()).job.attempts().stream()
        .filter(attempt -> attempt.id().equals(id))
        .anyMatch(attempt -> attempt.end() == null || attempt.startedAt() != null);
  }

  /** Whether an attempt lasts that may have begun before its worker is heard of. */
  boolean isUnheard(AttemptId id) {
    Job job = observed(id.job()).job;
    return job.spec().options().delivery() == Delivery.AT_LEAST_ONCE
        && job.attempts().stream()
            .filter(attempt -> attempt.id().equals(id))
            .anyMatch(attempt -> attempt.end() == null && attempt.startedAt() == null);
  }

  /** A requester continues a job from what is written of it. */
  private void resumed(SimulatedPeer requester, List<JobEvent> history, boolean isClaim) {
    ObservedJob watched = observed(history.getFirst().job());
    watched.requester = requester;
    watched.config = requester.requester().config();
    watched.confirmed.clear();
    if (!isClaim) {
      watched.resumedAt = requester.clock();
    }
    watched.concluded = false;
    watched.job = Job.submitted((JobEvent.Submitted) history.getFirst());
    for (JobEvent event : history.subList(1, history.size())) {
      watched.job = watched.job.apply(event);
    }
    watched.open.clear();
    watched.dialled.clear();
    for (Job.Attempt attempt : watched.job.attempts()) {
      watched.dialled.add(attempt.id());
      // What delivered is asked for its result again, since the result was not written.
      if (attempt.end() == null || attempt.end().hasResult()) {
        watched.open.add(attempt.id());
      }
    }
  }

  void died(SimulatedPeer peer, boolean keepsDisk) {
    if (!keepsDisk) {
      for (ObservedJob watched : jobs.values()) {
        boolean isGone = watched.requester == peer;
        watched.lost |= isGone && watched.outcome == null;
        watched.resultLost |= isGone;
      }
    }
  }

  /** How many results came back from the disks of workers that had died. */
  void recovered(long count) {
    recovered = count;
  }

  long recovered() {
    return recovered;
  }

  Map<JobId, ObservedJob> jobs() {
    return jobs;
  }

  /** The kinds of events and effects of schedulers. */
  Set<Class<?>> seen() {
    return seen;
  }

  /** How many jobs came to each end. */
  Map<JobStatus, Integer> outcomes() {
    return outcomes;
  }

  /** How many attempts came to each end. */
  Map<AttemptEnd, Integer> ends() {
    return ends;
  }

  /** Whether a worker has failed or lost an attempt since its latest success. */
  boolean isFailing(SimulatedPeer worker) {
    return failing.contains(worker.id());
  }

  int runsAt(SimulatedPeer worker) {
    return started.getOrDefault(worker.id(), Set.of()).size();
  }

  ObservedJob observed(JobId id) {
    ObservedJob watched = jobs.get(id);
    if (watched == null) {
      throw new AssertionError("nobody submitted " + id);
    }
    return watched;
  }

  /** The scheduler of a peer has taken in an event. */
  void schedulerStepped(
      SimulatedPeer requester, SchedulerEvent event, List<SchedulerEffect> effects) {
    seen.add(event.getClass());
    effects.forEach(effect -> seen.add(effect.getClass()));
    if (event instanceof AttemptEvent news) {
      seen.add(news.getClass());
      heard(observed(news.attempt().job()), news);
      slotKept(requester, news);
    } else if (event instanceof SchedulerEvent.BidReceived(Bid bid)) {
      bids.add(new ReceivedBid(requester.id(), requester.life(), bid.worker(), bid.reservation()));
    } else if (event instanceof SchedulerEvent.CancelRequested(JobId job, String _)
        && jobs.containsKey(job)
        && !requester.requester().store().isShared()) {
      observed(job).cancelledIn = requester.life();
    }
    for (SchedulerEffect effect : effects) {
      // The scheduler resumes a claimed job from its history before the award.
      if ((event instanceof SchedulerEvent.Claimed || event instanceof SchedulerEvent.Admitted)
          && effect instanceof SchedulerEffect.Notify(JobEvent.Awarded award)) {
        recorded(observed(award.job()), award);
      }
      step(requester, effect);
    }
  }

  /** A worker that ends an attempt may hold the slot for the next job, which is like a bid. */
  private void slotKept(SimulatedPeer requester, AttemptEvent event) {
    Duration slotFor =
        switch (event) {
          case AttemptEvent.ResultReceived received -> received.slotFor();
          case AttemptEvent.WorkFailed failed -> failed.slotFor();
          default -> Duration.ZERO;
        };
    JobEvent.Awarded award = awards.get(event.attempt());
    if (event instanceof AttemptEvent.ResultReceived && award != null) {
      delivered.add(
          new ReceivedBid(requester.id(), requester.life(), award.worker(), award.reservation()));
    }
    if (slotFor.isPositive() && award != null) {
      bids.add(
          new ReceivedBid(requester.id(), requester.life(), award.worker(), award.reservation()));
    }
  }

  private static void heard(ObservedJob watched, AttemptEvent event) {
    switch (event) {
      case AttemptEvent.AwardConfirmed(AttemptId attempt) -> {
        Instant until = watched.dialledUntil.getOrDefault(attempt, Instant.MIN);
        if (watched.requester.clock().isBefore(until)) {
          watched.confirmed.add(attempt);
        }
      }
      case AttemptEvent.DialFailed failed -> watched.confirmed.remove(failed.attempt());
      default -> {}
    }
  }

  private void step(SimulatedPeer requester, SchedulerEffect effect) {
    switch (effect) {
      // This entry is in the history that comes with the effect Resumed.
      case SchedulerEffect.Write(long _, JobEvent.Claimed _, var _) -> {}
      case SchedulerEffect.GiveBack(long _, JobId job, Duration _) ->
          require(observed(job).open.isEmpty(), "only a job without a worker is given back", job);
      case SchedulerEffect.Write(long _, JobEvent event, var result) -> {
        ObservedJob watched = observed(event.job());
        require(
            watched.requester == requester, "a job belongs to another requester", event, watched);
        require(!watched.concluded, "nothing follows the outcome", event);
        if (event instanceof JobEvent.Concluded over) {
          concluded(watched, over.outcome(), result != null);
        } else {
          recorded(watched, event);
        }
      }
      case SchedulerEffect.AttemptEffect wanted ->
          step(requester, observed(wanted.attempt().job()), wanted);
      case SchedulerEffect.Publish(Outcome outcome) ->
          require(
              outcome.equals(observed(outcome.job()).outcome),
              "other peers hear of an outcome only when it is durable",
              outcome);
      case SchedulerEffect.Resumed(var history, boolean isClaim) ->
          resumed(requester, history, isClaim);
      default -> {}
    }
  }

  private void step(
      SimulatedPeer requester, ObservedJob watched, SchedulerEffect.AttemptEffect effect) {
    switch (effect) {
      case SchedulerEffect.Dial dial -> {
        watched.dialledUntil.put(dial.attempt(), watched.requester.clock().plus(dial.timeout()));
        require(
            watched.open.contains(dial.attempt()), "an award is recorded before its dial", dial);
        JobEvent.Awarded stored = watched.awardsWritten.get(dial.attempt());
        require(
            stored != null
                && stored.worker().equals(dial.worker())
                && stored.token().equals(dial.credential().token()),
            "an award is durable before it is dialled",
            dial,
            stored);
        require(
            dial.number() == watched.job.attempts().get(dial.attempt().number() - 1).number(),
            "handlers and clients see the same number of an attempt",
            dial);
        ReceivedBid quoted =
            new ReceivedBid(requester.id(), requester.life(), dial.worker(), dial.reservation());
        require(
            !watched.isFirst(dial)
                || bids.contains(quoted)
                || (dial.mayWait() && delivered.contains(quoted)),
            "awards go to bidders only",
            dial);
      }
      case SchedulerEffect.SendPayload(AttemptId attempt, var _) -> {
        watched.payloadsSent.add(attempt);
        require(watched.cancelledIn != requester.life(), "no cancelled job starts", attempt);
        watched.latestPayloadAt = requester.clock();
        require(
            watched.awardsWritten.containsKey(attempt),
            "an award is durable before its payload leaves",
            attempt);
        require(
            watched.job.spec().options().delivery() == Delivery.AT_LEAST_ONCE
                || watched.startsWritten.contains(attempt),
            "a start that is not to be repeated is durable before its payload leaves",
            attempt);
      }
      case SchedulerEffect.AcknowledgeResult(AttemptId attempt) ->
          require(
              watched.outcome != null,
              "a worker may forget its result only when the outcome is durable",
              attempt);
      case SchedulerEffect.AbandonAttempt(AttemptId attempt, var _) ->
          require(
              watched.endsWritten.contains(attempt) || !watched.payloadsSent.contains(attempt),
              "an attempt that may run is cancelled only when its end is durable",
              attempt);
    }
  }

  /** The history counts, so that a pause is kept also when the requester is restarted. */
  private static boolean hasPaused(Job job, JobEvent.Awarded awarded) {
    return job.attempts().stream()
        .filter(past -> past.worker().equals(awarded.worker()))
        .filter(past -> past.end() == AttemptEnd.WORK_FAILED)
        .map(Job.Attempt::endedAt)
        .noneMatch(at -> at != null && awarded.at().isBefore(at.plus(MIN_PAUSE)));
  }

  private void recorded(ObservedJob watched, JobEvent event) {
    if (event instanceof JobEvent.Awarded awarded) {
      require(
          hasPaused(watched.job, awarded),
          "a worker that failed gets the job again only after a pause",
          awarded);
    }
    watched.job = watched.job.apply(event);
    switch (event) {
      case JobEvent.Awarded awarded -> {
        awards.put(awarded.attempt(), awarded);
        require(
            !awarded.held() || mayBeHeld(watched.job.spec(), awarded.attempt()),
            "only the first attempt of a single job that may run twice is held",
            awarded);
        require(watched.open.isEmpty(), "a job never has two open attempts", awarded, watched.open);
        watched.open.add(awarded.attempt());
        long most = watched.job.spec().maxAttempts() + MAX_UNCHARGED;
        require(watched.job.attempts().size() <= most, "dials are within their budget", awarded);
      }
      case JobEvent.AttemptStarted attempt -> {
        long starts =
            watched.job.attempts().stream()
                .filter(one -> one.startedAt() != null && one.end() != AttemptEnd.NOT_BEGUN)
                .filter(one -> !isHeldAndLost(one))
                .count();
        require(
            starts <= watched.job.spec().maxAttempts() + handedBack(watched.job),
            "attempts are within their budget",
            attempt);
      }
      case JobEvent.AttemptEnded ended -> {
        require(
            ended.end() != AttemptEnd.DIAL_FAILED || !watched.confirmed.contains(ended.attempt()),
            "no worker that confirmed is taken for silent, however long the store takes",
            ended);
        Failure verdict = ended.verdict();
        boolean isUnstarted =
            ended.detail().startsWith("NO_CAPACITY")
                || (verdict != null && verdict.code().isLimit());
        require(
            !isUnstarted
                || !watched.job.attempts().get(ended.attempt().number() - 1).mayHaveStarted(),
            "a job spends an attempt only if its handler may have started",
            ended);
        ends.merge(ended.end(), 1, Integer::sum);
        PeerId worker = watched.job.attempts().get(ended.attempt().number() - 1).worker();
        switch (ended.end()) {
          case SUCCEEDED -> failing.remove(worker);
          case DECLINED, NOT_BEGUN, HANDED_BACK, CANCELLED, EXPIRED -> {}
          default -> failing.add(worker);
        }
        watched.mayHaveRunUnheard |=
            unanswered(watched.job) > 0
                || watched.job.attempts().stream().anyMatch(this::isHeldAndLost);
        watched.open.remove(ended.attempt());
      }
      default -> {}
    }
  }

  /** The attempts that are not charged, because their worker has stopped. */
  private static long handedBack(Job job) {
    return job.spec().options().delivery() == Delivery.AT_LEAST_ONCE
        ? job.attempts().stream().filter(one -> one.end() == AttemptEnd.HANDED_BACK).count()
        : 0;
  }

  private static boolean mayBeHeld(JobSpec spec, AttemptId attempt) {
    return attempt.number() == 1
        && spec.maxAttempts() > 1
        && spec.options().delivery() == Delivery.AT_LEAST_ONCE;
  }

  /** Such an attempt is not charged, because its requester cannot know whether it has begun. */
  private boolean isHeldAndLost(Job.Attempt attempt) {
    JobEvent.Awarded award = awards.get(attempt.id());
    return award != null
        && award.held()
        && (attempt.end() == AttemptEnd.CONNECTION_LOST
            || attempt.end() == AttemptEnd.HEARTBEATS_MISSED
            || attempt.end() == AttemptEnd.DECLINED);
  }

  /** The ends of the attempts that a worker was allowed to hold. */
  List<AttemptEnd> endsOfHeld() {
    return jobs.values().stream()
        .flatMap(watched -> watched.job.attempts().stream())
        .filter(one -> awards.containsKey(one.id()) && awards.get(one.id()).held())
        .map(Job.Attempt::end)
        .filter(Objects::nonNull)
        .toList();
  }

  private static long unanswered(Job job) {
    return job.attempts().stream().filter(one -> one.end() == AttemptEnd.DIAL_FAILED).count();
  }

  private void concluded(ObservedJob watched, Outcome outcome, boolean hasResult) {
    require(watched.outcome == null && !watched.concluded, "one outcome per job", outcome);
    require(
        outcome.status() != JobStatus.SUCCEEDED || hasResult, "a success has a result", outcome);
    require(!outcome.hasResult() || hasResult, "a failure that names a result has it", outcome);
    watched.concluded = true;

    require(watched.open.isEmpty(), "no attempt outlives its job", outcome);
    require(
        outcome.attempts() == watched.job.attempts().size(),
        "the outcome counts its attempts",
        outcome);
    Failure failure = outcome.failure();
    require(
        failure == null
            || failure.code() != FailureCode.NO_WORKERS
            || !watched.requester.clock().isBefore(watched.deadline),
        "nobody is said to be there only when the time is up",
        outcome);
    if (failure != null) {
      requireSpentAttempts(watched.job, failure);
    }
    if (outcome.receipt() != null) {
      require(
          started
              .getOrDefault(outcome.receipt().worker(), Set.of())
              .contains(outcome.receipt().attempt()),
          "what succeeded was run",
          outcome);
    }
  }

  private static void requireSpentAttempts(Job job, Failure failure) {
    long spent =
        job.attempts().stream()
            .filter(one -> one.startedAt() != null && one.mayHaveStarted())
            .count();
    int needed =
        switch (failure.code()) {
          // The same code ends a job whose pause after a failure or a rate limit would outlast its
          // timeout.
          case ATTEMPTS_EXHAUSTED ->
              !failure.detail().contains("The next retry cannot start")
                  ? job.spec().maxAttempts()
                  : job.attempts().stream().anyMatch(one -> one.detail().equals("slow down"))
                      ? 0
                      : 1;
          case POSSIBLY_STARTED, WORK_FAILED -> 1;
          default -> 0;
        };
    require(spent >= needed, "no job ends for awards that never started", failure, job);
  }

  void workerStepped(SimulatedPeer worker, List<WorkerEffect> effects) {
    for (WorkerEffect effect : effects) {
      if (effect instanceof WorkerEffect.StartRun start) {
        runStarted(worker, start.assignment());
      } else if (effect instanceof WorkerEffect.SendFailure sent
          && sent.failure().code().isLimit()
          && limited.add(sent.assignment())) {
        observed(sent.assignment().attempt().job()).runs--;
      }
    }
    Load load = worker.worker().load(0, 0, _ -> false);
    if (load.running() >= worker.slots()) {
      fullUntil.put(worker, Instant.MAX);
    } else if (Instant.MAX.equals(fullUntil.get(worker))) {
      fullUntil.put(worker, worker.clock());
    }
    require(
        load.running() + load.reserved() <= worker.slots(),
        "held slots and attempts are within the slots",
        worker,
        load);
  }

  /**
   * Fails if a job that suits this worker has waited for the given time, during all of which the
   * worker had a slot without an attempt. A slot that is only reserved counts as free. The worker
   * must have one work type.
   */
  void requireBoundedStart(SimulatedPeer worker, Duration bound) {
    if (fullUntil.getOrDefault(worker, Instant.MIN).isAfter(worker.clock().minus(bound))) {
      return;
    }
    for (ObservedJob watched : jobs.values()) {
      require(
          watched.runs > 0
              || watched.outcome != null
              || watched.job.submittedAt().isAfter(watched.requester.clock().minus(bound))
              || !worker.suits(watched.job.spec()),
          "a due job starts in time while a suitable slot is free",
          worker,
          watched.job);
    }
  }

  private void runStarted(SimulatedPeer worker, Assignment assignment) {
    boolean first =
        started.computeIfAbsent(worker.id(), _ -> new LinkedHashSet<>()).add(assignment.attempt());
    require(first, "an attempt runs once at a worker", assignment, worker);
    ObservedJob watched = observed(assignment.attempt().job());
    watched.runs++;
    JobSpec spec = watched.job.spec();
    require(
        spec.options().delivery() == Delivery.AT_LEAST_ONCE || watched.runs == 1,
        "at most once is at most once",
        spec.id());

    boolean mayHaveRunUnheard = spec.maxAttempts() > 1 && watched.mayHaveRunUnheard;
    require(
        watched.runs <= spec.maxAttempts() + handedBack(watched.job) + (mayHaveRunUnheard ? 1 : 0),
        "a job runs no more often than it has attempts, and once unheard or held",
        spec.id());
  }

  static void require(boolean holds, String rule, @Nullable Object... details) {
    if (!holds) {
      throw new AssertionError("broken: " + rule + ": " + Arrays.toString(details));
    }
  }
}
