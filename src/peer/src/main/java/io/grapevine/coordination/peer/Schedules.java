package io.grapevine.coordination.peer;

import static io.grapevine.coordination.peer.RequestRules.outOfRange;
import static java.util.Objects.requireNonNull;

import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.StoreAccessException;
import io.grapevine.coordination.Submission;
import io.grapevine.coordination.loop.PeriodicTask;
import io.grapevine.coordination.schedule.Recurrence;
import io.grapevine.coordination.schedule.Schedule;
import io.grapevine.coordination.schedule.ScheduleGuard;
import io.grapevine.coordination.schedule.ScheduleService;
import io.grapevine.coordination.schedule.ScheduleStore;
import io.grapevine.coordination.schedule.ScheduleStore.Tick;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobSpec;
import io.grapevine.job.JobStatus;
import io.grapevine.job.Labels;
import io.grapevine.job.data.Bytes;
import io.grapevine.limits.Comparables;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Manages schedules, and runs the background task that creates a job at each tick.
 *
 * <p>One transaction advances a schedule's next run time, unless another requester already has, and
 * stores the tick's job. A tick therefore creates at most one job, regardless of the number of
 * requesters or of crashes. The next run time is computed from the current time, so all ticks
 * missed while every requester was down produce a single job. If the clock is set back, the
 * schedule keeps its planned time, unless the jump is so large that the clock must have been wrong
 * before. Thread-safe.
 */
public final class Schedules implements ScheduleService, AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(Schedules.class);

  private static final int MAX_PER_CLIENT = 10_000;
  private static final int MAX_COUNT = 100_000;

  /**
   * Maximum sleep time. It is short because the wall clock may jump, and other requesters may add
   * schedules.
   */
  private static final Duration MAX_SLEEP = Duration.ofSeconds(1);

  private static final Duration MIN_SLEEP = Duration.ofMillis(10);

  /** Interval for reporting a corrupt schedule, whose recurrence cannot be read. */
  private static final Duration DAMAGED_INTERVAL = Duration.ofMinutes(1);

  /** Maximum number of missed ticks to count per outage. */
  private static final int MAX_MISSED = 1_000;

  private static final String MISSED =
      "No requester was running at the scheduled times, or it was too busy, so the missed ticks"
          + " were combined into one job.";

  private final ScheduleStore store;
  private final PeerCoordination peer;
  private final InstantSource wallClock;
  private final PeriodicTask task = new PeriodicTask("grapevine-schedules", MAX_SLEEP, this::tick);
  private volatile ScheduleGuard guard = ScheduleGuard.NONE;
  private volatile boolean firesAnnotated = true;

  /** Creates the service. No jobs are created until {@link #start} is called. */
  public Schedules(ScheduleStore store, PeerCoordination peer, InstantSource wallClock) {
    this.store = store;
    this.peer = peer;
    this.wallClock = wallClock;
  }

  /** Starts creating jobs, beginning with any missed ticks. */
  public void start(ScheduleGuard keys) {
    guard = keys;
    task.start();
  }

  /**
   * Sets whether this requester fires the schedules of annotated methods. If not, their ticks stay
   * due, for later or for another requester.
   */
  public void setFiresAnnotated(boolean firesAnnotated) {
    this.firesAnnotated = firesAnnotated;
  }

  @Override
  public PutResult put(
      String name,
      Recurrence recurrence,
      JobRequest job,
      Schedule.Origin origin,
      @Nullable Boolean isPaused) {
    Schedule.Id id = new Schedule.Id(name, job.client());
    Admission admission = peer.admission();
    boolean isNew = store.find(id).isEmpty();
    // An application must be able to start, so its annotated methods are exempt from the quota.
    Optional<Submission> refusal = refusal(job, isNew && origin != Schedule.Origin.ANNOTATION);
    if (refusal.isPresent()) {
      return new Refused(refusal.get());
    }
    Map<String, String> labels = new HashMap<>(job.options().labels());
    labels.put(Schedule.LABEL, name);
    JobEvent.Submitted template =
        admission.entry(
            admission.jobFor(job.withOptions(job.options().toBuilder().labels(labels).build())));
    store.put(id, origin, recurrence, template, wallClock.instant(), isPaused);
    task.wake();
    return new Stored(
        store
            .find(id)
            .orElseThrow(() -> new StoreAccessException("the schedule was deleted concurrently")),
        isNew);
  }

  @Override
  public void setPaused(Schedule schedule, boolean isPaused) {
    store.setPaused(schedule.id(), isPaused, next(schedule, wallClock.instant()));
    task.wake();
  }

  private static Instant next(Schedule schedule, Instant after) {
    return schedule.definition() == null
        ? after.plus(DAMAGED_INTERVAL)
        : schedule.definition().recurrence().next(after, schedule.nextRunAt());
  }

  @Override
  public Optional<String> obstacle(Schedule schedule) {
    if (schedule.definition() == null) {
      return Optional.of("The schedule is damaged in the store. Replace it or delete it.");
    }
    return schedule.origin() == Schedule.Origin.KEY
        ? guard.objection(schedule.definition().job())
        : Optional.empty();
  }

  private Optional<String> reasonToSkip(Schedule schedule) {
    JobStatus last = schedule.lastStatus();
    return last == null || last.isFinal()
        ? obstacle(schedule)
        : Optional.of("The previous job, %s, was still unfinished.".formatted(schedule.lastJob()));
  }

  @Override
  public Optional<Job> run(Schedule schedule) {
    JobEvent.Submitted entry =
        reasonToSkip(schedule).isPresent() ? null : entry(schedule, wallClock.instant());
    if (entry == null || !store.run(schedule, entry)) {
      return Optional.empty();
    }
    peer.stored(List.of(entry));
    return Optional.of(Job.submitted(entry));
  }

  private JobEvent.Submitted entry(Schedule schedule, Instant runAt) {
    JobSpec job = requireNonNull(schedule.definition()).job();
    JobOptions options = job.options().toBuilder().runAt(runAt).trace(null).build();
    Admission admission = peer.admission();
    return admission.entry(
        new JobSpec(admission.nextId(), job.type(), job.payload(), options, null, job.client()));
  }

  @Override
  public Optional<Submission> refusal(String name, JobRequest job) {
    return refusal(job, store.find(new Schedule.Id(name, job.client())).isEmpty());
  }

  private Optional<Submission> refusal(JobRequest job, boolean needsQuota) {
    return invalidOption(job)
        .or(() -> needsQuota ? quota(job.client()) : Optional.empty())
        .or(() -> peer.admission().refusalOfScheduled(job));
  }

  private static Optional<Submission> invalidOption(JobRequest job) {
    JobOptions options = job.options();
    Optional<String> timing = RequestRules.schedulingOption(options);
    if (timing.isPresent()) {
      return outOfRange(
          timing.get(), "must be left out, since the schedule decides when the job runs");
    }
    if (job.payload().hasBlobs()) {
      return outOfRange(
          "payload", "must have at most " + Bytes.MAX_PIECE + " bytes in a schedule, and no files");
    }
    if (options.labels().size() >= Labels.MAX_COUNT
        && !options.labels().containsKey(Schedule.LABEL)) {
      return outOfRange(
          "labels",
          "must have fewer entries, because the schedule adds the label " + Schedule.LABEL);
    }
    return Optional.empty();
  }

  private Optional<Submission> quota(String client) {
    return store.count(client) < MAX_PER_CLIENT && store.count(null) < MAX_COUNT
        ? Optional.empty()
        : Optional.of(
            new Submission.OverQuota(
                "The limit is %s schedules per client and %s in total. Delete a schedule first."
                    .formatted(MAX_PER_CLIENT, MAX_COUNT),
                Duration.ofMinutes(1)));
  }

  @Override
  public Optional<Schedule> find(Schedule.Id id) {
    return Schedule.isName(id.name()) ? store.find(id) : Optional.empty();
  }

  @Override
  public List<Schedule> list(@Nullable String client, Schedule.Id after, int limit) {
    return store.list(client, after, limit);
  }

  @Override
  public List<Schedule> listAnnotated() {
    return store.listAnnotated();
  }

  @Override
  public void delete(Schedule.Id id) {
    store.delete(id);
  }

  /** Creates the jobs that are due, and returns how long to sleep. */
  Duration tick() {
    Instant now = wallClock.instant();
    // Read the flag before querying the store. Otherwise a schedule that is deleted after the
    // query, but before the flag is set, could still fire.
    boolean firesAll = firesAnnotated;
    List<Tick> due =
        store.due(now, now.plus(Schedule.CLOCK_CORRECTION)).stream()
            .filter(it -> firesAll || it.origin() != Schedule.Origin.ANNOTATION)
            .map(schedule -> tickOf(schedule, now))
            .toList();
    if (!due.isEmpty()) {
      List<Tick> stored = store.advance(due);
      peer.stored(stored.stream().map(Tick::job).filter(Objects::nonNull).toList());
      stored.forEach(this::handleSkips);
    }
    ScheduleStore.Outlook outlook = store.outlook();
    peer.listeners().notifyEach(each -> each.stuckSchedulesCounted(outlook.stuck()));
    Duration untilNext = Duration.between(wallClock.instant(), outlook.nextRunAt());
    return firesAll ? Comparables.max(MIN_SLEEP, Comparables.min(untilNext, MAX_SLEEP)) : MAX_SLEEP;
  }

  private Tick tickOf(Schedule schedule, Instant now) {
    long due =
        Stream.iterate(schedule.nextRunAt(), at -> !at.isAfter(now), at -> next(schedule, at))
            .limit(MAX_MISSED)
            .count();
    Optional<String> reason = reasonToSkip(schedule);
    JobEvent.Submitted job =
        due > 0 && reason.isEmpty() ? entry(schedule, schedule.nextRunAt()) : null;
    long skipped = job == null ? due : due - 1;
    Schedule.Skips skips =
        skipped == 0 ? null : new Schedule.Skips(skipped, now, reason.orElse(MISSED));
    return new Tick(schedule, now, next(schedule, now), job, skips);
  }

  private void handleSkips(Tick tick) {
    Schedule schedule = tick.schedule();
    Schedule.Skips skips = tick.skips();
    if (skips == null) {
      return;
    }
    if (schedule.lastJob() != null && schedule.lastStatus() == JobStatus.SCHEDULED) {
      // The tick was skipped because the previous job is still waiting. Run that job now, because
      // its retry backoff may be far longer than the interval between ticks.
      peer.runNow(schedule.lastJob());
    }
    boolean isRepeated =
        schedule.skips() != null && schedule.skips().reason().equals(skips.reason());
    LOG.atLevel(isRepeated || schedule.lastStatus() == JobStatus.RUNNING ? Level.DEBUG : Level.WARN)
        .log(
            "The schedule {} of {} skipped a tick. {}",
            schedule.id().name(),
            schedule.id().client(),
            skips.reason());
    peer.listeners().notifyEach(each -> each.ticksSkipped(skips.count()));
  }

  @Override
  public void close() {
    task.close();
  }
}
