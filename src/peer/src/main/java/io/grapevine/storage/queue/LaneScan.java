package io.grapevine.storage.queue;

import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.WaitReason;
import io.grapevine.job.data.Bytes;
import io.grapevine.limits.BoundedMap;
import io.grapevine.scheduler.SchedulerEvent.LanesSeen.Count;
import io.grapevine.scheduler.queue.Lanes;
import io.grapevine.storage.rows.DamagedJobException;
import io.grapevine.storage.rows.HistoryText;
import io.grapevine.storage.rows.JobTables;
import io.grapevine.storage.rows.UnfinishedJob;
import io.grapevine.storage.sql.Columns;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Finds the lanes that contain due jobs, with one index seek per lane. A scan therefore costs the
 * same for a million jobs as for a few thousand.
 *
 * <p>A client can create any number of lanes, for example by giving each job a different
 * requirement. A scan therefore limits the number of lanes that it reads, both per {@linkplain
 * Lanes group} and in total. The next scan resumes where the previous one stopped, so such a client
 * delays only its own jobs that have requirements. Not thread-safe.
 */
public final class LaneScan {

  private static final int LANES_PER_GROUP = 200;
  private static final int MAX_LANES = 2_000;

  /** A scan begins no further group once its submissions have this many characters. */
  private static final long MAX_TEXT_LENGTH = 2L << 20;

  private final JobTables tables;
  private final SqlTreeOrder treeOrder;
  private final LaneCursors cursors;

  /**
   * For each group that is too large for one scan, the last lane read. Keyed by {@link
   * Lanes#lastOfGroup}.
   */
  private final Map<Long, Long> lastLanes = new BoundedMap<>(MAX_LANES);

  /** The lane after which the next scan begins. */
  private long start = -1;

  private record Head(
      long lane, JobId id, long payloadSize, int version, String history, int jobs, long dueAt) {}

  public LaneScan(JobTables tables, SqlTreeOrder treeOrder, LaneCursors cursors) {
    this.tables = tables;
    this.treeOrder = treeOrder;
    this.cursors = cursors;
  }

  /**
   * Scans the store.
   *
   * @param damaged called for each unreadable job at the head of a lane, since it would block that
   *     lane
   */
  public List<Count> run(Consumer<JobId> damaged) {
    List<Head> heads = new ArrayList<>();
    Optional<Head> next = after(start);
    for (long length = 0;
        next.isPresent() && heads.size() < MAX_LANES && length < MAX_TEXT_LENGTH; ) {
      int known = heads.size();
      next = readGroup(next.get(), heads);
      length += heads.stream().skip(known).mapToLong(head -> head.history().length()).sum();
    }
    start = next.map(head -> head.lane() - 1).orElse(-1L);
    return withoutHeldBack(counts(heads, damaged));
  }

  /**
   * Filters out lanes whose jobs are all waiting for an older job tree, because their offers would
   * reserve slots that the older tree needs.
   */
  private List<Count> withoutHeldBack(List<Count> counts) {
    SqlTreeOrder.Snapshot order = treeOrder.snapshot();
    Set<Long> heldBack = new HashSet<>();
    for (Count next :
        counts.stream().sorted(Comparator.comparing(it -> it.first().id())).toList()) {
      if (order.choose(next.lane(), next.first()).filter(List::isEmpty).isPresent()) {
        heldBack.add(next.lane());
      }
    }
    return counts.stream().filter(it -> !heldBack.contains(it.lane())).toList();
  }

  /**
   * Returns the first job of each of the given lanes that the next scan may miss, because the
   * lane's group is too large for one scan.
   */
  public List<JobSpec> firstJobsBeyondScanLimit(Set<Long> lanes) {
    List<Head> heads =
        lanes.stream()
            .filter(lane -> lastLanes.containsKey(Lanes.lastOfGroup(lane)))
            .limit(LANES_PER_GROUP)
            .flatMap(lane -> after(lane - 1).filter(head -> head.lane() == lane).stream())
            .toList();
    return counts(heads, _ -> {}).stream().map(Count::first).toList();
  }

  private List<Count> counts(List<Head> heads, Consumer<JobId> damaged) {
    List<Count> counts = new ArrayList<>();
    for (Head head : heads) {
      cursors.include(head.lane(), new LaneCursors.Place(head.dueAt(), head.id()));
      try {
        JobSpec first =
            UnfinishedJob.fold(HistoryText.read(head.version(), head.history(), 1)).spec();
        counts.add(
            new Count(
                head.lane(),
                first.withPayload(first.payload().from(Bytes.absent(head.payloadSize()))),
                head.jobs()));
      } catch (DamagedJobException _) {
        damaged.accept(head.id());
      }
    }
    return counts;
  }

  /** Adds the lanes of one group, and returns the first lane of the next group. */
  private Optional<Head> readGroup(Head first, List<Head> heads) {
    long last = Lanes.lastOfGroup(first.lane());
    Long previous = lastLanes.remove(last);
    Optional<Head> next = previous == null || previous < 0 ? Optional.of(first) : after(previous);
    for (int read = 0; next.isPresent() && next.get().lane() <= last; read++) {
      if (read == LANES_PER_GROUP) {
        lastLanes.put(last, heads.getLast().lane());
        return after(last);
      }
      heads.add(next.get());
      next = after(next.get().lane());
    }
    if (previous != null && first.lane() <= previous) {
      // The next scan restarts this group from its first lane. Until then, the group still counts
      // as too large.
      lastLanes.put(last, -1L);
    }
    return next;
  }

  private Optional<Head> after(long lane) {
    return tables
        .database()
        .query(
            tables.sql("next_lane").with("max_counted", WaitReason.MAX_COUNTED).with("after", lane),
            (row, _) ->
                new Head(
                    row.getLong("lane"),
                    Columns.job(row, "id"),
                    row.getLong("content_size"),
                    row.getInt("version"),
                    row.getString("submission"),
                    row.getInt("job_count"),
                    row.getLong("due_at")))
        .optional();
  }
}
