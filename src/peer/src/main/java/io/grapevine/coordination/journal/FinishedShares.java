package io.grapevine.coordination.journal;

import io.grapevine.job.JobId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * The finished shares of a batch, in the order in which they ended. Safe for use by many threads.
 */
public final class FinishedShares {
  private final List<Entry> shares = new ArrayList<>();
  private int ended;
  private int reordered;
  private boolean complete;

  /** The end of a share, or the part with which it was narrowed. */
  record Entry(JobId share, boolean isPart) {}

  /**
   * A share has finished.
   *
   * @param again whether it was known before, and perhaps read in another order
   */
  public synchronized void add(JobId share, boolean again) {
    ended++;
    add(new Entry(share, false), again);
  }

  /** A share was narrowed, so that the results of its first items can be read. */
  public void addPart(JobId share, boolean again) {
    add(new Entry(share, true), again);
  }

  private synchronized void add(Entry entry, boolean again) {
    shares.add(entry);
    reordered = again ? shares.size() : reordered;
    notifyAll();
  }

  /** No more shares will finish. */
  public synchronized void complete() {
    complete = true;
    notifyAll();
  }

  /** Whether no more shares will finish. */
  public synchronized boolean isComplete() {
    return complete;
  }

  /** How many shares, from the first, may have had another order for earlier readers. */
  synchronized int reordered() {
    return reordered;
  }

  /** How many shares have finished. */
  public synchronized int ended() {
    return ended;
  }

  /** How many shares and parts there are. */
  synchronized int count() {
    return shares.size();
  }

  /** The share at this place, from 0; empty if none is there yet. */
  synchronized Optional<Entry> at(int place) {
    return place < shares.size() ? Optional.of(shares.get(place)) : Optional.empty();
  }

  /** Waits until a share is at this place, or none will come. */
  synchronized void await(int place, Duration limit) throws InterruptedException {
    long end = System.nanoTime() + limit.toNanos();
    while (shares.size() <= place && !complete && end - System.nanoTime() > 0) {
      TimeUnit.NANOSECONDS.timedWait(this, end - System.nanoTime());
    }
  }
}
