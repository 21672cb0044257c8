package io.grapevine.scheduler.dispatch;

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
 * Limits how many kinds of jobs publish offers concurrently. A client can create any number of
 * kinds, and each offer causes gossip traffic and work for every worker. A kind keeps its turn as
 * long as no other kind is waiting, and waiting kinds are served round robin by client and
 * priority.
 */
final class OfferRotation {
  private final int maxKinds;
  private final Duration length;

  /** The kinds that may currently publish offers, each with the end of its turn, earliest first. */
  private final SequencedMap<Kind, Instant> asking = new LinkedHashMap<>();

  private final SequencedMap<Account, SequencedSet<Kind>> waiting = new LinkedHashMap<>();
  private final Map<Kind, Account> accounts = new LinkedHashMap<>();

  private record Account(String client, Priority priority) {}

  OfferRotation(int maxKinds, Duration length) {
    this.maxKinds = maxKinds;
    this.length = length;
  }

  /** Adds a kind to the rotation, unless it is already present. */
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

  /**
   * Assigns free and expired turns to waiting kinds, and returns the kinds whose turn starts now.
   */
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

  /** Returns the kinds that may currently publish offers. */
  Set<Kind> asking() {
    return asking.keySet();
  }

  /** Whether this kind currently has a turn while other kinds are waiting. */
  boolean isCrowded(Kind kind) {
    return !waiting.isEmpty() && asking.containsKey(kind);
  }

  /**
   * Returns when {@link #advance} must be called again; {@code Instant.MAX} if no kind is waiting.
   */
  Instant nextChange() {
    return waiting.isEmpty() || asking.isEmpty() ? Instant.MAX : asking.firstEntry().getValue();
  }

  /** Returns all kinds in the rotation, whether active or waiting. */
  Set<Kind> kinds() {
    return accounts.keySet();
  }

  boolean isWaiting(Kind kind) {
    return accounts.containsKey(kind) && !asking.containsKey(kind);
  }
}
