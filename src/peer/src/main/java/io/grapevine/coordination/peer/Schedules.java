package io.grapevine.coordination.peer;

import io.grapevine.coordination.Cron;
import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.Schedule;
import io.grapevine.coordination.ScheduleService;
import io.grapevine.coordination.ScheduleStore;
import io.grapevine.coordination.Submission;
import io.grapevine.coordination.loop.PeriodicTask;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobSpec;
import io.grapevine.job.Labels;
import io.grapevine.job.data.Bytes;
import io.grapevine.limits.Comparables;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The schedules of a store, and the task that turns their ticks into jobs.
 *
 * <p>A tick is one transaction, which moves the schedule's next time on only if no other requester
 * has, and stores the job. So a tick makes one job at most, with any number of requesters and
 * across any crash. The next time is computed from the present, so the ticks that were missed while
 * all requesters were off make one job together. If the clock is set back, the schedule waits for
 * the time that it has planned, unless the step is so large that the clock must have been wrong
 * before. Safe for use by many threads.
 */
public final class Schedules implements ScheduleService, AutoCloseable {

  private static final int PER_CLIENT_MAX = 1_000;
  private static final int COUNT_MAX = 10_000;

  /**
   * The longest sleep. It is short because the wall clock may jump, and other requesters may add
   * schedules.
   */
  private static final Duration SLEEP_MAX = Duration.ofSeconds(1);

  private static final Duration SLEEP_MIN = Duration.ofMillis(10);

  /**
   * If the clock goes back by more than this, it is assumed to have been wrong, as in Vixie cron.
   */
  private static final Duration CORRECTION = Duration.ofHours(3);

  private final ScheduleStore store;
  private final PeerCoordination peer;
  private final InstantSource wallClock;
  private final PeriodicTask task = new PeriodicTask("grapevine-schedules", SLEEP_MAX, this::tick);

  /** Creates the service. It makes no jobs before {@link #start}. */
  public Schedules(ScheduleStore store, PeerCoordination peer, InstantSource wallClock) {
    this.store = store;
    this.peer = peer;
    this.wallClock = wallClock;
  }

  /** Begins to make jobs, first for the ticks that were missed. */
  public void start() {
    task.start();
  }

  @Override
  public PutResult put(String name, Cron cron, JobRequest job, boolean isAdministrator) {
    Instant now = wallClock.instant();
    boolean isNew = store.find(name).isEmpty();
    Optional<Submission> refusal =
        refusal(job)
            .or(() -> isNew ? quota(job.client()) : Optional.empty())
            .or(() -> peer.refusalOfScheduled(job));
    if (refusal.isPresent()) {
      return new Refused(refusal.get());
    }
    Map<String, String> labels = new HashMap<>(job.options().labels());
    labels.put(Schedule.LABEL, name);
    JobEvent.Submitted template =
        peer.entry(peer.jobFor(job.withOptions(job.options().toBuilder().labels(labels).build())));
    Schedule schedule = new Schedule(name, cron, template.spec(), cron.next(now), null);
    if (!store.put(schedule, template, isAdministrator)) {
      return new NameTaken();
    }
    task.wake();
    return new Stored(store.find(name).orElse(schedule), isNew);
  }

  private static Optional<Submission> refusal(JobRequest job) {
    JobOptions options = job.options();
    if (options.runAt() != null || options.delay() != null || options.after() != null) {
      String field =
          options.after() != null ? "after" : options.delay() != null ? "delay" : "runAt";
      return outOfRange(field, "must be left out, since the schedule decides when the job runs");
    }
    if (job.payload().size() > Bytes.PIECE_MAX) {
      return outOfRange("payload", "must have at most " + Bytes.PIECE_MAX + " bytes in a schedule");
    }
    if (options.labels().size() >= Labels.COUNT_MAX
        && !options.labels().containsKey(Schedule.LABEL)) {
      return outOfRange("labels", "must leave room for the label " + Schedule.LABEL);
    }
    return Optional.empty();
  }

  private static Optional<Submission> outOfRange(String field, String detail) {
    return Optional.of(new Submission.OutOfRange(field, detail));
  }

  private Optional<Submission> quota(String client) {
    return store.count(client) < PER_CLIENT_MAX && store.count(null) < COUNT_MAX
        ? Optional.empty()
        : Optional.of(
            new Submission.OverQuota(
                "A client can have %d schedules, and a store %d. Delete one first."
                    .formatted(PER_CLIENT_MAX, COUNT_MAX),
                Duration.ofMinutes(1)));
  }

  @Override
  public Optional<Schedule> find(String name) {
    return Schedule.isName(name) ? store.find(name) : Optional.empty();
  }

  @Override
  public List<Schedule> list(@Nullable String client, String after, int limit) {
    return store.list(client, after, limit);
  }

  @Override
  public void delete(String name) {
    store.delete(name);
  }

  /** Creates the jobs that are due, and returns how long to sleep. */
  Duration tick() {
    Instant now = wallClock.instant();
    if (store.nextRunAt().isEmpty()) {
      return SLEEP_MAX;
    }
    List<Schedule> due = store.due(now, now.plus(CORRECTION));
    for (Schedule schedule : due) {
      JobSpec job = schedule.job();
      JobOptions options = job.options().toBuilder().runAt(schedule.nextRunAt()).build();
      JobEvent.Submitted entry =
          peer.entryOf(
              id -> new JobSpec(id, job.type(), job.payload(), options, null, job.client()));
      if (store.advance(schedule, now, schedule.cron().next(now), entry)) {
        peer.stored(List.of(entry));
      }
    }
    Instant next = store.nextRunAt().orElse(now);
    if (due.isEmpty() && !next.isAfter(now)) {
      // A damaged schedule stays due and logs an error at each poll, so poll slowly.
      return SLEEP_MAX;
    }
    Duration untilNext = Duration.between(wallClock.instant(), next);
    return Comparables.max(SLEEP_MIN, Comparables.min(untilNext, SLEEP_MAX));
  }

  @Override
  public void close() {
    task.close();
  }
}
