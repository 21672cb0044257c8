package io.grapevine.files;

import io.grapevine.job.data.BlobId;
import io.grapevine.limits.BoundedMap;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The trees that are in use, or were recently. A use of a tree costs one entry here, whatever its
 * size; the {@link Collector} passes the time on to the blocks when it needs to. Safe for use by
 * many threads.
 */
final class Leases {
  /**
   * The maximum number of leases. When one is dropped, its blocks fall back to their own last-use
   * times.
   */
  private static final int LEASES_MAX = 16_384;

  /**
   * @param second the time of the last use, in epoch seconds
   */
  record Lease(Node root, long second) {}

  private final InstantSource clock;
  private final BoundedMap<Node, Long> used = new BoundedMap<>(LEASES_MAX);
  private final Map<Object, Set<BlobId>> pins = new HashMap<>();

  Leases(InstantSource clock) {
    this.clock = clock;
  }

  synchronized void renew(Node root) {
    used.putLast(root, clock.millis() / 1000);
  }

  synchronized void pin(Object owner, BlobId tree) {
    pins.computeIfAbsent(owner, _ -> new HashSet<>()).add(tree);
  }

  synchronized void unpin(Object owner) {
    pins.getOrDefault(owner, Set.of()).forEach(tree -> renew(Node.tree(tree)));
    pins.remove(owner);
  }

  /** All leases, the latest first. A pinned tree is in use now. */
  synchronized List<Lease> latestFirst() {
    long now = clock.millis() / 1000;
    List<Lease> all = new ArrayList<>();
    pins.values().forEach(trees -> trees.forEach(it -> all.add(new Lease(Node.tree(it), now))));
    used.reversed().forEach((root, second) -> all.add(new Lease(root, second)));
    return all;
  }
}
