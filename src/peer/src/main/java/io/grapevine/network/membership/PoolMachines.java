package io.grapevine.network.membership;

import io.grapevine.libp2p.peer.PeerId;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.function.Predicate;

/**
 * Tracks the machines that have proven their membership in a pool. An entry expires ten minutes
 * after its machine disconnects. Thread-safe.
 */
final class PoolMachines {
  static final Duration MAX_ABSENCE = Duration.ofMinutes(10);
  private static final int MAX_MACHINES = 10_000;

  private record Machine(PeerId pool, Instant seenAt) {}

  /** Ordered from least to most recently seen. */
  private final SequencedMap<PeerId, Machine> machines = new LinkedHashMap<>();

  synchronized void seen(PeerId machine, PeerId pool, Instant now) {
    machines.putLast(machine, new Machine(pool, now));
  }

  synchronized Optional<PeerId> poolOf(PeerId machine) {
    return Optional.ofNullable(machines.get(machine)).map(Machine::pool);
  }

  synchronized List<PeerId> all() {
    return List.copyOf(machines.keySet());
  }

  /** Removes and returns the disconnected machines that have expired or exceed the size limit. */
  synchronized List<PeerId> forgetAbsent(Predicate<PeerId> isConnected, Instant now) {
    List<PeerId> gone = new ArrayList<>();
    for (int left = machines.size(); left > 0 && isOldestDue(now); left--) {
      Map.Entry<PeerId, Machine> oldest = machines.pollFirstEntry();
      if (isConnected.test(oldest.getKey())) {
        seen(oldest.getKey(), oldest.getValue().pool(), now);
      } else {
        gone.add(oldest.getKey());
      }
    }
    return gone;
  }

  private synchronized boolean isOldestDue(Instant now) {
    return machines.size() > MAX_MACHINES
        || machines.firstEntry().getValue().seenAt().plus(MAX_ABSENCE).isBefore(now);
  }
}
