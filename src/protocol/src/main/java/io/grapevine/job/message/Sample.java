package io.grapevine.job.message;

import io.grapevine.libp2p.peer.PeerId;

/**
 * The peers that may answer an offer, so that the number of answers does not grow with the network.
 *
 * <p>Each peer has a fixed {@link #position} on a ring, as in consistent hashing, and a sample is
 * an arc of that ring. A requester moves the start of its arc only slowly. Its offers therefore
 * reach the same workers, to which it is already connected, and a wider sample contains the
 * narrower one.
 *
 * <p>The hash is 64-bit FNV-1a followed by the finaliser of MurmurHash3. It distributes peers
 * evenly, but is not meant to withstand an adversary: a peer that picks its own key can pick its
 * position.
 *
 * @param start the first position of the arc, from 0 to below {@value #RING}
 * @param width the number of positions in the arc, 1 to {@value #RING}
 * @param refusalWidth the length of the initial part of the arc in which workers also send a
 *     refusal if they cannot run the jobs, 1 to {@code width}
 */
public record Sample(int start, int width, int refusalWidth) {
  /**
   * The number of positions on the ring. A width is therefore a fraction of all peers, in
   * millionths.
   */
  public static final int RING = 1_000_000;

  /** The sample that includes every peer. */
  public static final Sample ALL = new Sample(0, RING, RING);

  private static final long FNV_OFFSET_BASIS = 0xcbf29ce484222325L;
  private static final long FNV_PRIME = 0x100000001b3L;

  /**
   * @throws IllegalArgumentException if a number is outside its range
   */
  public Sample {
    if (start < 0 || start >= RING || refusalWidth < 1 || width < refusalWidth || width > RING) {
      throw new IllegalArgumentException(
          "a sample requires 0 <= start < %s and 1 <= refusal width <= width <= %s"
              .formatted(RING, RING));
    }
  }

  /** Whether the peer may answer. */
  public boolean includes(PeerId peer) {
    return width == RING || distance(peer) < width;
  }

  /** Whether the peer should send a refusal if it cannot run the jobs. */
  public boolean wantsRefusalOf(PeerId peer) {
    return distance(peer) < refusalWidth;
  }

  private int distance(PeerId peer) {
    return Math.floorMod(position(peer) - start, RING);
  }

  /** Returns the position of a peer on the ring. */
  public static int position(PeerId peer) {
    return (int) Long.remainderUnsigned(finish(FNV_OFFSET_BASIS, peer), RING);
  }

  /**
   * An evenly distributed 64-bit hash of the 8 big-endian bytes of a value and the binary id of a
   * peer.
   */
  public static long hash(long value, PeerId peer) {
    long hash = FNV_OFFSET_BASIS;
    for (int shift = Long.SIZE - Byte.SIZE; shift >= 0; shift -= Byte.SIZE) {
      hash = absorb(hash, value >>> shift);
    }
    return finish(hash, peer);
  }

  private static long absorb(long hash, long octet) {
    return (hash ^ (octet & 0xff)) * FNV_PRIME;
  }

  private static long finish(long prefix, PeerId peer) {
    long hash = prefix;
    for (byte octet : peer.toBytes()) {
      hash = absorb(hash, octet);
    }
    hash = (hash ^ hash >>> 33) * 0xff51afd7ed558ccdL;
    hash = (hash ^ hash >>> 33) * 0xc4ceb9fe1a85ec53L;
    return hash ^ hash >>> 33;
  }
}
