package io.grapevine.worker;

import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.limits.BoundedMap;
import io.grapevine.limits.RateLimit;
import java.time.Instant;

/** Limits the offers per second that are answered for each requester. */
final class OfferRates {
  /**
   * The maximum rate of offers from one requester. An honest one sends a few per second for each
   * kind of job.
   */
  static final int PER_SECOND = 1_000;

  /**
   * The maximum number of tracked requesters. Eviction is in LRU order, and resets that requester's
   * limit.
   */
  static final int MAX_REQUESTERS = 1_000;

  private final BoundedMap<PeerId, RateLimit> rates = new BoundedMap<>(MAX_REQUESTERS);

  /** Counts an offer, and returns false if the requester has exceeded its rate limit. */
  boolean admits(PeerId requester, Instant now) {
    RateLimit rate = rates.computeIfAbsent(requester, _ -> RateLimit.perSecond(PER_SECOND));
    rates.putLast(requester, rate);
    return rate.tryUse(now);
  }
}
