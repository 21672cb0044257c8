package io.grapevine.scheduler;

import io.grapevine.job.JobSpec;
import io.grapevine.job.Kind;
import io.grapevine.job.Priority;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.SequencedSet;
import java.util.Set;

/**
 * Limits how many kinds of jobs ask for slots at once. A client can make up any number of kinds,
 * and each one that asks costs gossip, and time at every worker. A kind keeps its turn as long as
 * no other waits for one, and the waiting kinds are served by round robin over their clients and
 * priorities.
 */
final class OfferRotation {
  private final int maxKinds;
  private final Duration length;

  /** The kinds whose turn it is, with the end of that turn, the earliest first. */
  private final SequencedMap<Kind, Instant> asking = new LinkedHashMap<>();

  private final SequencedMap<Account, SequencedSet<Kind>> waiting = new LinkedHashMap<>();
  private final Map<Kind, Account> accounts = new LinkedHashMap<>();

  private record Account(String client, Priority priority) {}

  OfferRotation(int maxKinds, Duration length) {
    this.maxKinds = maxKinds;
    this.length = length;
  }

  /** Lets a kind take turns until it is removed, unless it does so already. */
  void add(Kind kind, JobSpec first) {
    if (accounts.putIfAbsent(kind, new Account(first.client(), first.options().priority()))
        == null) {
      enqueue(kind);
    }
  }

  private void enqueue(Kind kind) {
    waiting
        .computeIfAbsent(Objects.requireNonNull(accounts.get(kind)), _ -> new LinkedHashSet<>())
        .add(kind);
  }

  void remove(Kind kind) {
    Account account = accounts.remove(kind);
    if (account != null && asking.remove(kind) == null) {
      waiting.computeIfPresent(
          account, (_, kinds) -> kinds.remove(kind) && kinds.isEmpty() ? null : kinds);
    }
  }

  /** Passes on the turns that are free or over, and returns the kinds whose turn begins. */
  Set<Kind> advance(Instant now) {
    Set<Kind> begun = new LinkedHashSet<>();
    while (!waiting.isEmpty() && (asking.size() < maxKinds || !now.isBefore(nextChange()))) {
      var account = waiting.pollFirstEntry();
      Kind kind = account.getValue().removeFirst();
      begun.add(kind);
      asking.put(kind, now.plus(length));
      if (!account.getValue().isEmpty()) {
        waiting.put(account.getKey(), account.getValue());
      }
      if (asking.size() > maxKinds) {
        enqueue(asking.pollFirstEntry().getKey());
      }
    }
    return begun;
  }

  /** The kinds whose turn it is. */
  Set<Kind> asking() {
    return asking.keySet();
  }

  /** Whether it is the turn of this kind, and others wait for theirs. */
  boolean isCrowded(Kind kind) {
    return !waiting.isEmpty() && asking.containsKey(kind);
  }

  /** When to call {@link #advance} again; the far future if no kind waits. */
  Instant nextChange() {
    return waiting.isEmpty() || asking.isEmpty() ? Instant.MAX : asking.firstEntry().getValue();
  }

  /** The kinds that ask or wait for their turn. */
  Set<Kind> kinds() {
    return accounts.keySet();
  }

  boolean isWaiting(Kind kind) {
    return accounts.containsKey(kind) && !asking.containsKey(kind);
  }
}
