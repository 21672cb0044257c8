package io.grapevine.storage.maintenance;

import java.util.HashMap;
import java.util.Map;

/**
 * The size of each client's protected jobs, and the limit on their sum.
 *
 * <p>When the sum reaches the limit, the client that stores most must stop adding jobs. Stopping
 * only that client would not bound the sum, because two clients could overtake each other for ever.
 * The limit is therefore divided by max-min fairness: a client has exceeded its share if the limit
 * would still be reached with every larger client cut down to its size. For example, with a limit
 * of 100 and clients of 70, 35 and 1, only the first is stopped. The second is stopped at 50, and
 * the third continues.
 */
record ProtectedBytes(Map<String, Long> byClient, long limit) {
  static final ProtectedBytes NONE = new ProtectedBytes(Map.of(), Long.MAX_VALUE);

  long of(String client) {
    return byClient.getOrDefault(client, 0L);
  }

  long total() {
    return byClient.values().stream().mapToLong(Long::longValue).sum();
  }

  /** Returns the used fraction of the limit, which may exceed 1. */
  double ratio() {
    return (double) total() / Math.max(1, limit);
  }

  boolean exceedsShare(String client) {
    long own = of(client);
    return own > 0 && byClient.values().stream().mapToLong(it -> Math.min(it, own)).sum() >= limit;
  }

  /** Adds further bytes under the same limit. */
  ProtectedBytes plus(Map<String, Long> more) {
    Map<String, Long> sums = new HashMap<>(byClient);
    more.forEach((client, bytes) -> sums.merge(client, bytes, Long::sum));
    return new ProtectedBytes(sums, limit);
  }
}
