package io.grapevine.scheduler.dispatch;

import io.grapevine.job.HeapSizes;
import io.grapevine.scheduler.queue.Lanes;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedSet;

/**
 * The lanes that a requester has in memory, which are bounded in bytes.
 *
 * <p>A client can create any number of lanes, for example by putting an id into each job's type.
 * Above the bound, the {@linkplain Lanes group} that takes the most memory loses the lane that was
 * confirmed least recently. Its jobs stay in the store, where a later scan finds them. So a client
 * with many lanes displaces only its own, and clients with equally many take turns.
 */
final class LaneTable {
  /** This allows about 4,000 lanes without requirements. */
  static final long MAX_BYTES = 16L << 20;

  /** The size of a lane and of its entries in the fair queue, without its job's options. */
  private static final int LANE_BYTES = 3 << 10;

  private final Map<Long, Lane> lanes = new LinkedHashMap<>();
  private final Map<Long, Group> groups = new LinkedHashMap<>();
  private long bytes;

  private static final class Group {
    /** The least recently confirmed lane comes first. */
    private final SequencedSet<Lane> lanes = new LinkedHashSet<>();

    private long bytes;
  }

  Optional<Lane> find(long number) {
    return Optional.ofNullable(lanes.get(number));
  }

  Collection<Lane> all() {
    return lanes.values();
  }

  /** Adds a lane, or records that the store still has jobs in it. */
  void confirm(Lane lane) {
    lane.age = 0;
    lanes.put(lane.number, lane);
    Group group = groups.computeIfAbsent(Lanes.lastOfGroup(lane.number), _ -> new Group());
    group.lanes.addLast(lane);
    count(group, lane, LANE_BYTES + HeapSizes.of(lane.spec().options()));
  }

  void remove(Lane lane) {
    lanes.remove(lane.number);
    groups.computeIfPresent(
        Lanes.lastOfGroup(lane.number),
        (_, group) -> {
          group.lanes.remove(lane);
          count(group, lane, 0);
          return group.lanes.isEmpty() ? null : group;
        });
  }

  private void count(Group group, Lane lane, long size) {
    group.bytes += size - lane.countedBytes;
    bytes += size - lane.countedBytes;
    lane.countedBytes = size;
  }

  /** Returns the lane to drop if the table is too large. A lane that is being claimed stays. */
  Optional<Lane> surplus() {
    return bytes <= MAX_BYTES
        ? Optional.empty()
        : Collections.max(groups.values(), Comparator.comparingLong(group -> group.bytes))
            .lanes
            .stream()
            .filter(lane -> lane.grants.isEmpty())
            .findFirst();
  }
}
