package io.grapevine.files.exchange;

import com.google.protobuf.ByteString;
import io.grapevine.files.wire.TradingPartner;
import io.grapevine.job.data.Digest;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.limits.BoundedMap;
import java.security.SecureRandom;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Remembers to which fetcher a source has sent each block of a tree, so that the other fetchers can
 * get it there. Safe for use by many threads.
 */
final class Referrals {
  /** Bounds the table. Evicting a block or a fetcher only costs the source another upload. */
  private static final int BLOCKS_MAX = 32_768;

  private static final int FETCHERS_MAX = 128;
  private static final SecureRandom RANDOM = new SecureRandom();

  /**
   * A secret with which the tree's fetchers prove to each other that the source has authorized
   * them.
   */
  final ByteString ticket;

  private final Map<Digest, PeerId> holders = new BoundedMap<>(BLOCKS_MAX);
  private final Map<PeerId, TradingPartner> fetchers = new BoundedMap<>(FETCHERS_MAX);

  Referrals() {
    byte[] secret = new byte[Digest.SIZE_BYTES];
    RANDOM.nextBytes(secret);
    ticket = ByteString.copyFrom(secret);
  }

  /**
   * Returns another fetcher that was sent this block. If there is none, it records the asker as the
   * holder and returns null, and the caller must send the block.
   *
   * @param record the asker's signed peer record
   */
  synchronized @Nullable TradingPartner holder(Digest block, PeerId asker, ByteString record) {
    PeerId holder = holders.get(block);
    if (holder != null && !holder.equals(asker) && fetchers.containsKey(holder)) {
      return fetchers.get(holder);
    }
    holders.put(block, asker);
    TradingPartner known = fetchers.get(asker);
    if (known == null || !known.getRecord().equals(record)) {
      ByteString peer = ByteString.copyFrom(asker.toBytes());
      fetchers.put(asker, TradingPartner.newBuilder().setPeer(peer).setRecord(record).build());
    }
    return null;
  }
}
