package io.grapevine.libp2p.gossip;

import io.grapevine.libp2p.peer.PeerId;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import org.jspecify.annotations.Nullable;

/**
 * Refuses messages whose sequence number their author has passed long ago, so that no message is
 * accepted a second time after the seen cache has forgotten it.
 *
 * <p>Time is cut into intervals of half the seen cache's time. A number must be above the highest
 * one accepted before the previous interval began. So whatever the seen cache has forgotten is
 * refused, and a message younger than one interval never is: messages may arrive out of order.
 * Numbers are compared as unsigned. Only valid messages count, or a forger could silence an author.
 */
final class ReplayFilter {

  private final Duration interval;
  private final int maxAuthors;

  /** In the order of the last accepted message. */
  private final SequencedMap<PeerId, Author> authors = new LinkedHashMap<>();

  /**
   * @param seenFor how long the seen cache remembers
   * @param maxAuthors the maximum number of authors remembered; the one silent for longest is
   *     dropped first
   */
  ReplayFilter(Duration seenFor, int maxAuthors) {
    this.interval = seenFor.dividedBy(2);
    this.maxAuthors = maxAuthors;
  }

  /** Whether the author may still use the number. */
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
   * Forgets the numbers of a peer that connects. If it was restarted after its clock was set back,
   * its numbers begin below the last ones, and all its messages would be refused until the clock is
   * there again. Old ones may pass once more for a moment.
   */
  void connected(PeerId peer) {
    authors.remove(peer);
  }

  int size() {
    return authors.size();
  }

  private static final class Author {
    private long highest;

    /** The highest number when the current interval began. */
    private @Nullable Long highestBefore;

    /** The highest number when the previous interval began; smaller ones are refused. */
    private @Nullable Long floor;

    private Instant intervalStart;

    Author(long seqno, Instant now) {
      highest = seqno;
      intervalStart = now;
    }

    /** Starts the intervals that are due. After two of them, nothing is younger than the floor. */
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
