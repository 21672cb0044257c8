package io.grapevine.ledger;

import io.grapevine.job.Receipt;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.limits.BoundedMap;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.SequencedMap;

/**
 * The recent run time of each worker with exponential decay, for the policy {@code FAIR}. At the
 * size limit, the least recently updated worker is evicted. Anyone can generate peer ids cheaply,
 * so work done for this peer is stored separately, where a flood of fake workers cannot evict it.
 */
public final class RecentWork {
  private final Duration halfLife;

  private final InstantSource clock;
  private final PeerId self;
  private final SequencedMap<PeerId, Sum> own;
  private final SequencedMap<PeerId, Sum> others;

  /** A decaying sum of run times, as of the instant {@code at}. */
  private record Sum(double nanos, Instant at) {
    double at(Instant now, Duration halfLife) {
      double halves =
          Math.max(0, Duration.between(at, now).toNanos()) / (double) halfLife.toNanos();
      return nanos * Math.pow(0.5, halves);
    }
  }

  public RecentWork(PeerId self, Duration halfLife, int maxWorkers, InstantSource clock) {
    this.self = self;
    this.halfLife = halfLife;
    this.own = new BoundedMap<>(maxWorkers);
    this.others = new BoundedMap<>(maxWorkers);
    this.clock = clock;
  }

  /** Adds the run times from new ledger entries. */
  public synchronized void count(List<LedgerEntry> entries) {
    for (LedgerEntry entry : entries) {
      Receipt receipt = entry.outcome().receipt();
      if (receipt != null && !entry.conflicting()) {
        add(receipt.requester().equals(self) ? own : others, receipt, entry.receivedAt());
      }
    }
  }

  private void add(SequencedMap<PeerId, Sum> sums, Receipt receipt, Instant at) {
    double before = nanos(sums, receipt.worker(), at);
    sums.putLast(receipt.worker(), new Sum(before + receipt.usage().runTime().toNanos(), at));
  }

  /** Returns the recent run time of a worker. Cheap and thread-safe. */
  public synchronized Duration of(PeerId worker) {
    Instant now = clock.instant();
    return Duration.ofNanos((long) (nanos(own, worker, now) + nanos(others, worker, now)));
  }

  private double nanos(SequencedMap<PeerId, Sum> sums, PeerId worker, Instant now) {
    Sum sum = sums.get(worker);
    return sum == null ? 0 : sum.at(now, halfLife);
  }
}
