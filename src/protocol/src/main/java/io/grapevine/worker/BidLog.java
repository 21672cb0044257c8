package io.grapevine.worker;

import io.grapevine.job.AttemptId;
import io.grapevine.job.selection.ReservationId;
import io.grapevine.libp2p.peer.PeerId;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;

/**
 * Records the bids that this worker has made since startup, and the ended attempts that used them.
 * A bid is retained after its reservation expires, so that a requester can still use it while the
 * worker has a free slot.
 *
 * <p>This ensures that no attempt runs twice: an attempt begins only on a bid that is in the log,
 * and only if the log has not recorded the attempt as ended. A bid is removed together with its
 * attempts, and its reservation id is never used again.
 */
final class BidLog {
  /** The maximum number of bids in the log, which evicts in LRU order. */
  static final int MAX_BIDS = 10_000;

  /**
   * The maximum number of ended attempts across all bids. Beyond it, bids are evicted in LRU order.
   */
  static final int MAX_ENDED = 20_000;

  /** How long after its last use a bid can still start an attempt. */
  static final Duration MAX_AGE = Duration.ofMinutes(10);

  private final SequencedMap<Key, Entry> bids = new LinkedHashMap<>();
  private int endedInAll;

  /**
   * Identifies a bid. The requester is part of the key, so that it cannot use another requester's
   * reservation.
   */
  private record Key(PeerId requester, ReservationId reservation) {}

  /**
   * @param ended for each ended attempt, whether its handler was started
   */
  private record Entry(Reservation bid, Instant until, Map<AttemptId, Boolean> ended) {}

  /** Adds a bid, or refreshes it when its slots are used or reserved again. */
  void used(Reservation bid, Instant now) {
    Key key = new Key(bid.purpose().requester(), bid.id());
    Entry known = bids.get(key);
    Map<AttemptId, Boolean> ended = known == null ? new LinkedHashMap<>() : known.ended();
    bids.putLast(key, new Entry(bid, now.plus(MAX_AGE), ended));
    if (bids.size() > MAX_BIDS) {
      removeOldest();
    }
  }

  /** Whether the bid is in the log. An evicted bid must not be added again. */
  boolean has(Reservation bid) {
    return bids.containsKey(new Key(bid.purpose().requester(), bid.id()));
  }

  /** Returns the bid that allows the attempt to start; empty if it is unknown or has expired. */
  Optional<Reservation> find(Assignment assignment, Instant now) {
    return entry(assignment).filter(entry -> now.isBefore(entry.until())).map(Entry::bid);
  }

  /** Records that the attempt has run, so that it cannot start again. */
  void end(Assignment assignment) {
    end(assignment, true);
  }

  /** Records that the attempt has not started, and must never start. */
  void forbid(Assignment assignment) {
    end(assignment, false);
  }

  private void end(Assignment assignment, boolean hasRun) {
    Entry entry = entry(assignment).orElse(null);
    if (entry != null && entry.ended().putIfAbsent(assignment.attempt(), hasRun) == null) {
      endedInAll++;
    }
    while (endedInAll > MAX_ENDED) {
      removeOldest();
    }
  }

  /** Whether the attempt is known to have ended. */
  boolean isEnded(Assignment assignment) {
    return entry(assignment)
        .filter(entry -> entry.ended().containsKey(assignment.attempt()))
        .isPresent();
  }

  /** Whether the attempt is known to have been {@linkplain #forbid forbidden}. */
  boolean isForbidden(Assignment assignment) {
    return entry(assignment)
        .filter(entry -> !entry.ended().getOrDefault(assignment.attempt(), true))
        .isPresent();
  }

  private Optional<Entry> entry(Assignment assignment) {
    return Optional.ofNullable(bids.get(new Key(assignment.requester(), assignment.reservation())));
  }

  private void removeOldest() {
    endedInAll -= bids.pollFirstEntry().getValue().ended().size();
  }
}
