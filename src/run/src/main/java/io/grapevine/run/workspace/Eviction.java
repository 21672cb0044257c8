package io.grapevine.run.workspace;

import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the workspace or home that goes when the disk needs room.
 *
 * <p>The policy is LRU with shares. What the borrowers have and what is free is divided evenly
 * among them. The least recently used folder goes, but one of a borrower above its share goes
 * before any other. A borrower above its share cannot evict a folder of one within its share,
 * unless that was not used for a week; its run fails instead.
 *
 * <p>For example, Ada has 80 GB, Bob has 10 GB, and 10 GB are free: a share is 50 GB. If Ada needs
 * 20 GB more, her own old workspaces go, although those of Bob are older.
 */
final class Eviction {
  private static final Duration PROTECTION = Duration.ofDays(7);

  /** A folder of a borrower. */
  record Candidate(String name, String borrower, long bytes, Instant usedAt, boolean isInUse) {}

  private Eviction() {}

  /**
   * Returns the folder to remove next; empty if none may go.
   *
   * @param asker the borrower that needs the room; null if the machine itself does
   * @param neededBytes what the asker is about to write
   */
  static Optional<Candidate> next(
      List<Candidate> all, long freeBytes, @Nullable String asker, long neededBytes, Instant now) {
    Map<String, Long> usage = new HashMap<>();
    all.forEach(folder -> usage.merge(folder.borrower(), folder.bytes(), Long::sum));
    long capacity = freeBytes + usage.values().stream().mapToLong(Long::longValue).sum();
    if (asker != null) {
      usage.merge(asker, neededBytes, Long::sum);
    }
    long share = capacity / Math.max(1, usage.size());
    boolean isAskerAbove = asker != null && usage.getOrDefault(asker, 0L) > share;
    Instant staleBefore = now.minus(PROTECTION);
    List<Candidate> idle =
        all.stream()
            .filter(folder -> !folder.isInUse())
            .sorted(Comparator.comparing(Candidate::usedAt))
            .toList();
    return idle.stream()
        .filter(
            folder ->
                usage.getOrDefault(folder.borrower(), 0L) > share
                    || folder.usedAt().isBefore(staleBefore))
        .findFirst()
        .or(() -> isAskerAbove ? Optional.empty() : idle.stream().findFirst());
  }
}
