package io.grapevine.worker;

import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.limits.BoundedMap;
import io.grapevine.limits.RateLimit;
import java.time.Instant;

/** Limits the offers per second that are answered for each requester. */
final class OfferRates {
  /** Most offers per second; an honest requester sends a few for each kind of job. */
  static final int PER_SECOND = 1_000;

  /** Most requesters; the one that was silent for longest may send a burst again. */
  static final int REQUESTERS_MAX = 1_000;

  private final BoundedMap<PeerId, RateLimit> rates = new BoundedMap<>(REQUESTERS_MAX);

  /** Counts an offer; false if it is one too many. */
  boolean admits(PeerId requester, Instant now) {
    RateLimit rate = rates.computeIfAbsent(requester, _ -> RateLimit.perSecond(PER_SECOND));
    rates.putLast(requester, rate);
    return rate.tryUse(now);
  }
}
