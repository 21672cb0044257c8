package io.grapevine.network.blocks;

import com.google.protobuf.ByteString;
import io.grapevine.files.BlockStore;
import io.grapevine.files.Manifest;
import io.grapevine.job.BlobId;
import io.grapevine.job.Bytes;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.limits.BoundedMap;
import io.grapevine.network.wire.TradingPartner;
import java.io.IOException;
import java.io.InputStream;
import java.lang.ref.SoftReference;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;

/**
 * A tree that this peer shares or fetches, and what it gives to others of it. Safe for use by many
 * threads.
 *
 * <p>Of a tree that it does not share, a peer gives only the blocks that it has received for this
 * tree. Otherwise the tree's author could name any block of the store in it, and read that.
 */
sealed class ServedTree {
  /** Most blocks in one answer. */
  static final int BLOCKS_MAX = 4096;

  /** Most partners in one answer, and of one download. */
  static final int PARTNERS_MAX = 8;

  private static final int FETCHERS_MAX = 128;

  /** Reading a large tree takes tens of megabytes, so one is read at a time. */
  private static final Object READING = new Object();

  /** Held during a download. */
  final Lock fetching = new ReentrantLock();

  private final BlockStore store;
  private final BlobId id;
  private volatile SoftReference<Manifest> manifest = new SoftReference<>(null);

  // All guarded by this.
  private final Map<Object, Boolean> sharingByOwner = new HashMap<>();
  private final Map<PeerId, TradingPartner> fetchers = new BoundedMap<>(FETCHERS_MAX);
  private final BitSet received = new BitSet();
  private int[] timesSent = new int[0];

  ServedTree(BlockStore store, BlobId id) {
    this.store = store;
    this.id = id;
  }

  BlobId id() {
    return id;
  }

  synchronized void addOwner(Object owner, boolean shares) {
    sharingByOwner.merge(owner, shares, Boolean::logicalOr);
  }

  /** Returns whether it was the last one. */
  synchronized boolean removeOwner(Object owner) {
    sharingByOwner.remove(owner);
    return sharingByOwner.isEmpty();
  }

  synchronized boolean isShared() {
    return sharingByOwner.containsValue(true);
  }

  synchronized void addReceived(int number) {
    received.set(number);
  }

  synchronized BitSet received() {
    return (BitSet) received.clone();
  }

  InputStream open(BlobId block) throws IOException {
    return store.open(block.digest());
  }

  /** The manifest, with at least so many blocks if the store allows that. */
  Manifest manifest(int count) throws IOException {
    Manifest known = manifest.get();
    if (known != null && (known.isWhole() || known.count() >= count)) {
      return known;
    }
    synchronized (READING) {
      known = manifest.get();
      if (known == null || !known.isWhole()) {
        known = Manifest.of(store, id);
        manifest = new SoftReference<>(known);
      }
      return known;
    }
  }

  /** Chooses among the wanted blocks those that were sent least often, and counts them as sent. */
  synchronized List<Integer> leastSent(Manifest blocks, BitSet wanted, long bytesMax) {
    if (timesSent.length < blocks.count()) {
      timesSent = Arrays.copyOf(timesSent, blocks.count());
    }
    int[] times = timesSent;
    int least = wanted.stream().map(number -> times[number]).min().orElse(0);
    BitSet rarest = new BitSet();
    wanted.stream().filter(number -> times[number] == least).forEach(rarest::set);
    List<Integer> chosen = some(blocks, rarest, bytesMax);
    chosen.forEach(number -> times[number]++);
    return chosen;
  }

  /** Blocks for one answer. They begin at a random one, so that peers seldom choose the same. */
  static List<Integer> some(Manifest blocks, BitSet among, long bytesMax) {
    int count = Math.min(among.cardinality(), BLOCKS_MAX);
    int number = ThreadLocalRandom.current().nextInt(among.length() + 1);
    List<Integer> chosen = new ArrayList<>();
    for (long bytes = 0; chosen.size() < count && bytes < bytesMax; bytes += blocks.size(number)) {
      number = among.nextSetBit(number + 1 < among.length() ? number + 1 : 0);
      chosen.add(number);
    }
    return chosen;
  }

  /** Records a peer that fetches the tree, and returns some of the others. */
  synchronized List<TradingPartner> introduce(PeerId fetcher, ByteString record) {
    fetchers.remove(fetcher);
    List<TradingPartner> others = new ArrayList<>(fetchers.values());
    ByteString peer = ByteString.copyFrom(fetcher.toBytes());
    fetchers.put(fetcher, TradingPartner.newBuilder().setPeer(peer).setRecord(record).build());
    Collections.shuffle(others);
    return others.subList(0, Math.min(others.size(), PARTNERS_MAX));
  }

  /** A payload or result between this peer and one other. Its manifest has just its blocks. */
  static final class OfContent extends ServedTree {
    final PeerId peer;
    private final List<BlobId> blocks;
    private final Manifest different;
    private final Bytes bytes;

    OfContent(BlockStore store, BlobId id, List<BlobId> blocks, Bytes bytes, PeerId peer) {
      super(store, id);
      this.peer = peer;
      this.blocks = blocks;
      this.different = new Manifest(new LinkedHashSet<>(blocks), true);
      this.bytes = bytes;
      addOwner(peer, true);
    }

    @Override
    Manifest manifest(int count) {
      return different;
    }

    @Override
    InputStream open(BlobId block) {
      long at = (long) blocks.indexOf(block) * BlobId.BLOCK_SIZE;
      return bytes.slice(at, at + block.size()).stream();
    }
  }
}
