package io.grapevine.job;

import io.grapevine.libp2p.peer.PeerId;

/**
 * Decides which peers may answer an offer, so that the number of bids does not grow with the
 * network. The requester and the worker compute the same result.
 *
 * <p>The hash is 64-bit FNV-1a over the 8 big-endian bytes of the offer's id and the binary peer
 * id, followed by the finaliser of MurmurHash3. It spreads evenly and is not meant to withstand an
 * adversary: a peer that picks its own key can pick its own samples.
 */
public final class Sampling {
  private static final long FNV_OFFSET_BASIS = 0xcbf29ce484222325L;
  private static final long FNV_PRIME = 0x100000001b3L;

  /** Each wider sample has this many times the peers of the one before. */
  public static final int WIDENING = 4;

  private Sampling() {}

  /** Whether the peer may answer the offer with this id. */
  public static boolean includes(long offer, int samplingRate, PeerId peer) {
    return Long.remainderUnsigned(hash(offer, peer), Offer.SAMPLE_ALL) < samplingRate;
  }

  /**
   * The rate for this number of answers, never below 1 in 1 000 000.
   *
   * @param capable peers that could answer, 0 if that is not known
   */
  public static int rateFor(int answers, int capable) {
    long rate = Math.ceilDiv((long) Offer.SAMPLE_ALL * answers, (long) Math.max(capable, 1));
    return Math.clamp(rate, 1, Offer.SAMPLE_ALL);
  }

  /** The rate of the offer that follows one of this rate without a slot. */
  public static int widened(int samplingRate) {
    return Math.min(Offer.SAMPLE_ALL, samplingRate * WIDENING);
  }

  /** How many of the capable peers a sample of this rate holds on average, rounded up. */
  public static int expected(int capable, int samplingRate) {
    return (int) Math.ceilDiv((long) capable * samplingRate, (long) Offer.SAMPLE_ALL);
  }

  /** An even 64-bit hash of a value and a peer. */
  public static long hash(long value, PeerId peer) {
    long hash = absorb(FNV_OFFSET_BASIS, value, Long.BYTES);
    for (byte octet : peer.toBytes()) {
      hash = absorb(hash, octet, 1);
    }
    return finish(hash);
  }

  private static long absorb(long hash, long value, int size) {
    long next = hash;
    for (int shift = 8 * (size - 1); shift >= 0; shift -= 8) {
      next = (next ^ (value >>> shift & 0xff)) * FNV_PRIME;
    }
    return next;
  }

  private static long finish(long hash) {
    long mixed = (hash ^ hash >>> 33) * 0xff51afd7ed558ccdL;
    mixed = (mixed ^ mixed >>> 33) * 0xc4ceb9fe1a85ec53L;
    return mixed ^ mixed >>> 33;
  }
}
