package io.grapevine.observability;

import static io.grapevine.observability.GrapevineMeter.ATTEMPTS;
import static io.grapevine.observability.GrapevineMeter.BIDS;
import static io.grapevine.observability.GrapevineMeter.EVENTS_DROPPED;
import static io.grapevine.observability.GrapevineMeter.FAILOVERS;
import static io.grapevine.observability.GrapevineMeter.INVARIANTS_BROKEN;
import static io.grapevine.observability.GrapevineMeter.JOBS_FINISHED;
import static io.grapevine.observability.GrapevineMeter.JOBS_RESUMED;
import static io.grapevine.observability.GrapevineMeter.JOBS_SUBMITTED;
import static io.grapevine.observability.GrapevineMeter.JOB_DURATION;
import static io.grapevine.observability.GrapevineMeter.JOB_PHASE;
import static io.grapevine.observability.GrapevineMeter.OUTCOMES_HEARD;
import static io.grapevine.observability.GrapevineMeter.REFUSALS;
import static io.grapevine.observability.GrapevineMeter.REQUESTS_REFUSED;
import static io.grapevine.observability.GrapevineMeter.WORKER_DECLINES;
import static io.grapevine.observability.GrapevineMeter.WORKER_REFUSALS;
import static io.grapevine.observability.GrapevineMeter.WORKER_RELEASES;
import static io.grapevine.observability.GrapevineMeter.WORKER_RESERVATIONS;
import static io.grapevine.observability.GrapevineMeter.WORKER_RESULTS_EXPIRED;
import static io.grapevine.observability.GrapevineMeter.WORKER_RUNS;
import static io.grapevine.observability.GrapevineMeter.WORKER_SKIPS;
import static io.grapevine.observability.GrapevineMeter.tag;
import static io.grapevine.observability.GrapevineMeter.tagsOf;

import io.grapevine.coordination.Submission;
import io.grapevine.coordination.directory.PeerNames;
import io.grapevine.coordination.monitoring.CoordinationListener;
import io.grapevine.job.AttemptEnd;
import io.grapevine.job.FailureCode;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobStatus;
import io.grapevine.job.Outcome;
import io.grapevine.job.RefusalReason;
import io.grapevine.job.WorkType;
import io.grapevine.job.message.DeclineReason;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.limits.BoundedMap;
import io.grapevine.worker.WorkerReport;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Meters of a peer's jobs, as requester and as worker. Durations come from the timestamps in job
 * histories.
 */
public final class JobMeters implements CoordinationListener {
  /**
   * Maximum number of unknown work types that get their own tag value. This bounds cardinality,
   * because clients can submit any type name, and each adds a time series per outcome.
   */
  static final int MAX_OTHER_TYPES = 100;

  /**
   * Maximum number of tag values for types that a worker offers or an administrator has configured.
   */
  static final int MAX_KNOWN_TYPES = 500;

  static final int MAX_MACHINES = 500;

  /** Maximum number of jobs that one listener tracks. The oldest is evicted first. */
  static final int MAX_JOBS = 100_000;

  private static final String OTHER = "other";

  private static final List<String> OUTCOMES =
      Arrays.stream(JobStatus.values())
          .filter(JobStatus::isFinal)
          .map(GrapevineMeter::tag)
          .toList();

  final MeterRegistry registry;
  final String store;
  private final PeerId self;

  private final Map<JobId, MeteredJob> jobs = new BoundedMap<>(MAX_JOBS);
  private volatile int stuckSchedules;

  // Guarded by this.
  private final Set<String> types = new HashSet<>(Set.of(OTHER));
  private final Set<String> reserved = new HashSet<>();
  private final Set<String> machines = new HashSet<>();
  private final Map<PeerId, String> machineOfPeer = new BoundedMap<>(PeerNames.MAX_SIZE);
  private int unreservedTypes;

  /**
   * @param store the store's id, which is the same on all requesters that share it
   * @param known work types that always get their own tag value once they have a worker or a job.
   *     Of the other types, the first {@value #MAX_OTHER_TYPES} get one, and the rest are counted
   *     as {@code other}
   */
  public JobMeters(MeterRegistry registry, PeerId self, String store, Set<WorkType> known) {
    this.registry = registry;
    this.self = self;
    this.store = store;
    known.forEach(type -> reserved.add(type.name()));
    declareJobs(OTHER);
    declareCounters();
  }

  private void declareJobs(String type) {
    ATTEMPTS.declare(registry, List.of(type), tagsOf(AttemptEnd.values()));
    JOBS_SUBMITTED.declare(
        registry, List.of(type), tagsOf(JobKind.SINGLE, JobKind.BATCH, JobKind.CHILD));
    JOBS_FINISHED.declare(registry, List.of(type), tagsOf(JobKind.values()), OUTCOMES);
  }

  private void declareCounters() {
    JOBS_RESUMED.declare(registry, List.of("own", "other"));
    REQUESTS_REFUSED.declare(
        registry, List.of("queue_full", "over_quota", "storage_unavailable", "not_accepting"));
    BIDS.declare(registry, List.of("sent", "received"));
    FAILOVERS.declare(
        registry,
        Arrays.stream(AttemptEnd.values())
            .filter(end -> !end.hasResult() && end != AttemptEnd.EXPIRED)
            .map(GrapevineMeter::tag)
            .toList());
    REFUSALS.declare(registry, tagsOf(RefusalReason.values()));
    OUTCOMES_HEARD.declare(registry, OUTCOMES);
    EVENTS_DROPPED.declare(registry, tagsOf(Dropped.values()));
    INVARIANTS_BROKEN.declare(registry);
    GrapevineMeter.SCHEDULE_TURNS_SKIPPED.declare(registry);
    GrapevineMeter.SCHEDULES_STUCK.gauge(registry, () -> stuckSchedules, store);
    WORKER_RESERVATIONS.declare(registry);
    WORKER_RELEASES.declare(registry);
    WORKER_REFUSALS.declare(registry, tagsOf(RefusalReason.values()));
    WORKER_SKIPS.declare(registry, tagsOf(WorkerReport.SkipReason.values()));
    WORKER_DECLINES.declare(registry, tagsOf(DeclineReason.values()));
    WORKER_RUNS.declare(registry, List.of("succeeded", "failed"));
    WORKER_RESULTS_EXPIRED.declare(registry);
  }

  @Override
  public void requestAnswered(Submission answer) {
    switch (answer) {
      case Submission.QueueFull _ -> REQUESTS_REFUSED.increment(registry, "queue_full");
      case Submission.OverQuota _ -> REQUESTS_REFUSED.increment(registry, "over_quota");
      case Submission.StorageUnavailable _ ->
          REQUESTS_REFUSED.increment(registry, "storage_unavailable");
      case Submission.NotAccepting _ -> REQUESTS_REFUSED.increment(registry, "not_accepting");
      case Submission.Accepted _,
          Submission.Repeated _,
          Submission.KeyConflict _,
          Submission.InvalidPayload _,
          Submission.TooLarge _,
          Submission.OutOfRange _ -> {}
    }
  }

  /**
   * Tracks a resumed job. Its time to the first award is not measured, because the peer may have
   * been down.
   */
  @Override
  public void jobResumed(List<JobEvent> history) {
    JobEvent first = history.getFirst();
    jobs.put(first.job(), new MeteredJob(history, true));
    if (first instanceof JobEvent.Submitted submitted) {
      PeerId owner = submitted.requester();
      for (JobEvent event : history) {
        owner = event instanceof JobEvent.Resumed resumed ? resumed.requester() : owner;
        owner = event instanceof JobEvent.Claimed claim ? claim.requester() : owner;
      }
      JOBS_RESUMED.increment(registry, owner.equals(self) ? "own" : "other");
    }
  }

  @Override
  public void jobEnqueued(JobEvent.Submitted entry) {
    JOBS_SUBMITTED.increment(registry, typeTag(entry.spec().type()), tag(JobKind.of(entry)));
  }

  @Override
  public void jobClaimed(List<JobEvent> history) {
    jobs.put(history.getFirst().job(), new MeteredJob(history, false));
  }

  @Override
  public void jobReturned(JobId job) {
    jobs.remove(job);
  }

  @Override
  public void jobEvent(JobEvent event) {
    Optional<MeteredJob> job = Optional.ofNullable(jobs.get(event.job()));
    switch (event) {
      case JobEvent.Submitted submitted -> submitted(submitted);
      case JobEvent.BidRefused refused ->
          REFUSALS.increment(registry, tag(refused.refusal().reason()));
      case JobEvent.Awarded award -> job.ifPresent(known -> known.awarded(award));
      case JobEvent.AttemptStarted start -> job.ifPresent(known -> known.started(start));
      case JobEvent.AttemptEnded ended -> {
        ATTEMPTS.increment(registry, job.map(it -> it.type).orElse(OTHER), tag(ended.end()));
        job.ifPresent(known -> known.ended(ended));
      }
      case JobEvent.Concluded concluded -> concluded(concluded);
      case JobEvent.Deferred _, JobEvent.FannedOut _ -> jobs.remove(event.job());
      case JobEvent.Resumed _,
          JobEvent.Claimed _,
          JobEvent.OfferAnnounced _,
          JobEvent.ContactChanged _,
          JobEvent.ProgressReported _ -> {}
    }
  }

  private void submitted(JobEvent.Submitted event) {
    jobEnqueued(event);
    jobClaimed(List.of(event));
  }

  private void concluded(JobEvent.Concluded event) {
    Outcome outcome = event.outcome();
    String status = tag(outcome.status());
    MeteredJob job = jobs.remove(event.job());
    String kind = tag(job == null ? JobKind.UNKNOWN : job.kind);
    String type = typeTag(outcome.type());
    JOBS_FINISHED.increment(registry, type, kind, status);
    if (job != null) {
      Duration duration = Duration.between(job.submittedAt, event.at());
      JOB_DURATION.record(registry, duration, type, kind, status);
    }
  }

  String typeTag(WorkType type) {
    return typeTag(type, MAX_OTHER_TYPES);
  }

  /** Returns the tag value for a work type, and declares its counters at 0 if the type is new. */
  private synchronized String typeTag(WorkType type, int limit) {
    boolean isReserved = reserved.contains(type.name());
    if ((isReserved || unreservedTypes < limit) && types.add(type.name())) {
      unreservedTypes += isReserved ? 0 : 1;
      declareJobs(type.name());
    }
    return types.contains(type.name()) ? type.name() : OTHER;
  }

  /** Reserves a tag value for a type. No series is created until the type has a worker or a job. */
  synchronized void reserve(WorkType type) {
    if (reserved.size() < MAX_KNOWN_TYPES) {
      reserved.add(type.name());
    }
  }

  String knownTypeTag(WorkType type) {
    return typeTag(type, MAX_KNOWN_TYPES);
  }

  synchronized List<String> typeTags() {
    return List.copyOf(types);
  }

  /**
   * Returns the tag value for a machine or pool name, and counts the peer's future attempts under
   * it.
   */
  synchronized String machineTag(PeerId peer, String name) {
    String tag = machines.size() < MAX_MACHINES || machines.contains(name) ? name : OTHER;
    if (machines.add(tag)) {
      GrapevineMeter.MACHINE_ATTEMPTS.declare(
          registry, List.of(tag), List.of("succeeded", "failed"));
    }
    machineOfPeer.put(peer, tag);
    return tag;
  }

  private synchronized void countAttempt(@Nullable PeerId worker, String outcome) {
    String machine = machineOfPeer.get(worker);
    if (machine != null) {
      GrapevineMeter.MACHINE_ATTEMPTS.increment(registry, machine, outcome);
    }
  }

  @Override
  public void ticksSkipped(long ticks) {
    GrapevineMeter.SCHEDULE_TURNS_SKIPPED.add(registry, ticks);
  }

  @Override
  public void stuckSchedulesCounted(int schedules) {
    stuckSchedules = schedules;
  }

  @Override
  public void bidSent() {
    BIDS.increment(registry, "sent");
  }

  @Override
  public void bidReceived() {
    BIDS.increment(registry, "received");
  }

  @Override
  public void workerReport(WorkerReport report) {
    switch (report) {
      case WorkerReport.Reserved(long _, int slots) -> WORKER_RESERVATIONS.add(registry, slots);
      case WorkerReport.Unused(int slots) -> WORKER_RELEASES.add(registry, slots);
      case WorkerReport.Refused refused ->
          WORKER_REFUSALS.increment(registry, tag(refused.reason()));
      case WorkerReport.Skipped skipped -> WORKER_SKIPS.increment(registry, tag(skipped.why()));
      case WorkerReport.Declined declined ->
          WORKER_DECLINES.increment(registry, tag(declined.reason()));
      case WorkerReport.RunEnded ended ->
          WORKER_RUNS.increment(registry, ended.succeeded() ? "succeeded" : "failed");
      case WorkerReport.ResultExpired _ -> WORKER_RESULTS_EXPIRED.increment(registry);
    }
  }

  @Override
  public void outcomesHeard(List<Outcome> outcomes) {
    Map<JobStatus, Integer> counts = new EnumMap<>(JobStatus.class);
    outcomes.forEach(outcome -> counts.merge(outcome.status(), 1, Integer::sum));
    counts.forEach((status, count) -> OUTCOMES_HEARD.add(registry, count, tag(status)));
  }

  @Override
  public void eventDropped(Dropped kind) {
    EVENTS_DROPPED.increment(registry, tag(kind));
  }

  @Override
  public void invariantBroken(String description) {
    INVARIANTS_BROKEN.increment(registry);
  }

  /** Tracks the phases of one job. Confined to the event loop thread. */
  private final class MeteredJob {
    private final Instant submittedAt;
    private final JobKind kind;
    private final String type;
    private final boolean resumed;
    private @Nullable PeerId worker;
    private @Nullable Instant awardedAt;
    private @Nullable Instant startedAt;
    private @Nullable AttemptEnd lastEnd;

    MeteredJob(List<JobEvent> history, boolean resumed) {
      JobEvent first = history.getFirst();
      this.submittedAt = JobEvent.firstDueAt(history).orElse(first.at());
      this.kind = JobKind.of(first);
      this.type = first instanceof JobEvent.Submitted it ? typeTag(it.spec().type()) : OTHER;
      this.resumed = resumed;
      for (JobEvent event : history) {
        worker = event instanceof JobEvent.Awarded award ? award.worker() : worker;
      }
    }

    private void phase(String name, Instant start, Instant end) {
      JOB_PHASE.record(registry, Duration.between(start, end), type, name);
    }

    private void awarded(JobEvent.Awarded award) {
      if (worker == null && !resumed) {
        phase("award", submittedAt, award.at());
      }
      if (lastEnd != null) {
        FAILOVERS.increment(registry, tag(lastEnd));
      }
      worker = award.worker();
      awardedAt = award.at();
      startedAt = null;
    }

    private void started(JobEvent.AttemptStarted start) {
      startedAt = start.at();
      if (awardedAt != null) {
        phase("start", awardedAt, start.at());
      }
    }

    private void ended(JobEvent.AttemptEnded end) {
      lastEnd = end.end();
      switch (end.end()) {
        case SUCCEEDED -> countAttempt(worker, "succeeded");
        case DECLINED, HANDED_BACK, NOT_BEGUN, CANCELLED, EXPIRED -> {}
        default -> {
          if (end.verdict() == null || end.verdict().code() != FailureCode.INPUT_REJECTED) {
            countAttempt(worker, "failed");
          }
        }
      }
      if (startedAt != null && end.end() != AttemptEnd.NOT_BEGUN) {
        phase("result", startedAt, end.at());
      }
    }
  }
}
