package io.grapevine.libp2p.gossip;

import io.grapevine.libp2p.peer.PeerId;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import org.jspecify.annotations.Nullable;

/**
 * Rejects messages with an outdated sequence number, so that a message cannot be replayed after it
 * has left the seen cache.
 *
 * <p>Time is divided into intervals of half the seen cache's TTL. A sequence number must be greater
 * than the highest one accepted before the previous interval started. Thus every message that has
 * expired from the seen cache is rejected, while messages that are reordered by less than one
 * interval are still accepted. Numbers are compared as unsigned. Only valid messages are recorded,
 * because a forger could otherwise block an author by sending a high number.
 */
final class ReplayFilter {

  private final Duration interval;
  private final int maxAuthors;

  /** The authors, least recently active first. */
  private final SequencedMap<PeerId, Author> authors = new LinkedHashMap<>();

  /**
   * @param seenFor the TTL of the seen cache
   * @param maxAuthors the maximum number of authors remembered; the least recently active one is
   *     dropped first
   */
  ReplayFilter(Duration seenFor, int maxAuthors) {
    this.interval = seenFor.dividedBy(2);
    this.maxAuthors = maxAuthors;
  }

  /** Whether the sequence number is recent enough to be accepted from this author. */
  boolean allows(PeerId peer, long seqno, Instant now) {
    Author author = authors.get(peer);
    if (author == null) {
      return true;
    }
    author.advance(interval, now);
    return author.floor == null || Long.compareUnsigned(seqno, author.floor) > 0;
  }

  /** Records the number of a valid message. */
  void accepted(PeerId peer, long seqno, Instant now) {
    Author author = authors.remove(peer);
    if (author == null) {
      author = new Author(seqno, now);
    }
    author.advance(interval, now);
    if (Long.compareUnsigned(seqno, author.highest) > 0) {
      author.highest = seqno;
    }
    authors.put(peer, author);
    if (authors.size() > maxAuthors) {
      authors.pollFirstEntry();
    }
  }

  /**
   * Resets the sequence numbers of a peer when it connects. If the peer restarted after its clock
   * was set back, its new numbers are lower than the old ones, and all its messages would be
   * rejected until the clock catches up. The trade-off is that old messages can briefly be
   * replayed.
   */
  void connected(PeerId peer) {
    authors.remove(peer);
  }

  int size() {
    return authors.size();
  }

  private static final class Author {
    private long highest;

    /** The highest sequence number at the start of the current interval. */
    private @Nullable Long highestBefore;

    /**
     * The highest sequence number at the start of the previous interval. Lower numbers are
     * rejected.
     */
    private @Nullable Long floor;

    private Instant intervalStart;

    Author(long seqno, Instant now) {
      highest = seqno;
      intervalStart = now;
    }

    /**
     * Advances to the current interval. After two or more intervals, the floor is the highest
     * number seen.
     */
    void advance(Duration length, Instant now) {
      Instant end = intervalStart.plus(length);
      if (end.isAfter(now)) {
        return;
      }
      boolean isSecondOver = !end.plus(length).isAfter(now);
      floor = isSecondOver ? Long.valueOf(highest) : highestBefore;
      highestBefore = highest;
      intervalStart = isSecondOver ? now : end;
    }
  }
}
