package io.grapevine.testing;

import static java.util.Objects.requireNonNull;

import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.WaitReason;
import io.grapevine.scheduler.SchedulerEffect;
import io.grapevine.scheduler.SchedulerEvent;
import io.grapevine.scheduler.SchedulerEvent.CancelRequested;
import io.grapevine.scheduler.SchedulerEvent.Claimed;
import io.grapevine.scheduler.SchedulerEvent.LanesSeen;
import io.grapevine.scheduler.SchedulerEvent.Recovered;
import io.grapevine.scheduler.queue.Lanes;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * A model of the jobs that wait in a store without a requester. It gives the answers that a
 * scheduler gets from a real store, and leaves their timing to its user.
 */
public final class StoredLanes {
  /** How often a store shows its lanes to a scheduler. */
  public static final Duration LOOK_INTERVAL = Duration.ofSeconds(1);

  private static final Comparator<Row> ORDER =
      Comparator.comparing((Row row) -> row.entry().at()).thenComparing(row -> row.entry().job());

  private final Function<JobId, List<JobEvent>> histories;
  private final Map<JobId, Row> rows = new LinkedHashMap<>();
  private final Map<Long, NavigableSet<Row>> lanes = new TreeMap<>();
  private final Map<JobId, CancelRequested> cancellations = new LinkedHashMap<>();

  private record Row(JobEvent.Submitted entry, long lane, Instant dueAt, Instant expiresAt) {}

  public StoredLanes(Function<JobId, List<JobEvent>> histories) {
    this.histories = histories;
  }

  /**
   * Adds a job that is new or is given back, and returns when it expires.
   *
   * @param dueAt before which it is not in its lane
   */
  public Instant add(JobId job, Instant dueAt) {
    JobEvent.Submitted entry = JobEvent.submission(histories.apply(job));
    Row row =
        new Row(entry, Lanes.of(entry.spec()), dueAt, entry.at().plus(entry.spec().timeout()));
    put(row);
    return row.expiresAt();
  }

  private void put(Row row) {
    rows.put(row.entry().job(), row);
    lanes.computeIfAbsent(row.lane(), _ -> new TreeSet<>(ORDER)).add(row);
  }

  public boolean has(JobId job) {
    return rows.containsKey(job);
  }

  public int size() {
    return rows.size();
  }

  /** Stores a cancellation, which comes with every later claim of its job. */
  public void cancel(CancelRequested request) {
    cancellations.put(request.job(), request);
  }

  /** The lanes that have due jobs. */
  public LanesSeen look(Instant now) {
    List<LanesSeen.Count> counts = new ArrayList<>();
    for (long lane : lanes.keySet()) {
      List<Row> due = due(lane, WaitReason.MAX_COUNTED, now);
      if (!due.isEmpty()) {
        counts.add(new LanesSeen.Count(lane, due.getFirst().entry().spec(), due.size()));
      }
    }
    return new LanesSeen(counts);
  }

  /**
   * Claims and awards the first jobs of a lane.
   *
   * @param append adds an entry to the history of its job
   */
  public Claimed claim(SchedulerEffect.Claim claim, Instant now, Consumer<JobEvent> append) {
    for (Row row :
        claim.maxPayloadSize() == Long.MAX_VALUE
            ? List.<Row>of()
            : due(claim.lane(), Integer.MAX_VALUE, now)) {
      if (row.entry().spec().payload().size() > claim.maxPayloadSize()) {
        requireNonNull(lanes.get(row.lane())).remove(row);
        put(new Row(row.entry(), Lanes.oversized(row.lane()), row.dueAt(), row.expiresAt()));
      }
    }
    int wanted = claim.grants().size();
    List<Row> due = due(claim.lane(), wanted + 1, now);
    List<Recovered> jobs = new ArrayList<>();
    boolean awards = true;
    for (Row row : due.subList(0, Math.min(wanted, due.size()))) {
      Recovered job = claim(row.entry().job(), now);
      List<JobEvent> entries = awards ? claim.award(jobs.size(), job) : List.of();
      awards = !entries.isEmpty();
      entries.forEach(append);
      jobs.add(
          new Recovered(
              List.copyOf(histories.apply(row.entry().job())), job.cancellation(), job.timeLeft()));
    }
    return new Claimed(
        claim.lane(), jobs, due.size() > wanted ? Claimed.Rest.MORE : Claimed.Rest.NONE);
  }

  /** The answer for a new job that was stored within its claim. */
  public static SchedulerEvent.Admitted admitted(
      SchedulerEffect.Claim claim, List<JobEvent> history) {
    return new SchedulerEvent.Admitted(
        claim, new Claimed(claim.lane(), List.of(new Recovered(history)), Claimed.Rest.NONE));
  }

  /** Claims one job, whatever it waits for. */
  public Recovered claim(JobId job, Instant now) {
    Row row = requireNonNull(rows.remove(job));
    requireNonNull(lanes.get(row.lane())).remove(row);
    return new Recovered(
        List.copyOf(histories.apply(job)),
        cancellations.get(job),
        Duration.between(now, row.expiresAt()));
  }

  /** The jobs that have expired or were cancelled, which a requester has to claim and end. */
  public List<JobId> toEnd(Instant now) {
    return rows.values().stream()
        .filter(
            row -> !row.expiresAt().isAfter(now) || cancellations.containsKey(row.entry().job()))
        .map(row -> row.entry().job())
        .toList();
  }

  private List<Row> due(long lane, int most, Instant now) {
    return lanes.getOrDefault(lane, new TreeSet<>(ORDER)).stream()
        .filter(row -> !row.dueAt().isAfter(now))
        .limit(most)
        .toList();
  }
}
