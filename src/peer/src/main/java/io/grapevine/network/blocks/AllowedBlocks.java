package io.grapevine.network.blocks;

import com.google.protobuf.ByteString;
import io.grapevine.coordination.machine.Spool;
import io.grapevine.files.Blobs;
import io.grapevine.files.BlockStore;
import io.grapevine.files.FileExchange;
import io.grapevine.files.Inventory;
import io.grapevine.files.IoAction;
import io.grapevine.files.Node;
import io.grapevine.job.data.BlobId;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.Digest;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.libp2p.transport.Sockets;
import io.grapevine.network.wire.TradingPartner;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** What the sender of one request may get. For one thread. */
sealed interface AllowedBlocks {

  /** The children of the empty path. */
  List<Node> top();

  /**
   * Opens a block.
   *
   * @throws NoSuchFileException if it is not here
   */
  InputStream open(BlobId block) throws IOException;

  /** Takes a few seconds at most to bring a block here that {@link #open} has missed. */
  default void recover(BlobId block) throws IOException {}

  private static InputStream open(BlockStore store, Inventory inventory, BlobId block)
      throws IOException {
    if (!inventory.has(block)) {
      throw new NoSuchFileException(block.toString());
    }
    return store.open(block.digest());
  }

  /** A whole tree, for a peer that is allowed to read it. */
  final class AsSource implements AllowedBlocks {
    /** The blocks that the asker has had before. */
    final Inventory ofAsker;

    private final BlockStore store;
    private final BlobId id;
    private final PeerId asker;
    private final @Nullable Referrals referrals;
    private @Nullable IoAction repair;

    /**
     * @param referrals null for a tree that is only kept
     */
    AsSource(
        BlockStore store, BlobId id, PeerId asker, @Nullable Referrals referrals, IoAction repair) {
      this.ofAsker = store.inventory(List.of(asker));
      this.store = store;
      this.id = id;
      this.asker = asker;
      this.referrals = referrals;
      this.repair = repair;
    }

    @Override
    public List<Node> top() {
      return List.of(Node.tree(id));
    }

    @Override
    public InputStream open(BlobId block) throws IOException {
      return AllowedBlocks.open(store, store.inventory(), block);
    }

    @Override
    public void recover(BlobId block) throws IOException {
      IoAction once = repair;
      repair = null;
      if (once != null) {
        once.run();
      }
    }

    ByteString ticket() {
      return referrals == null ? ByteString.EMPTY : referrals.ticket;
    }

    /** See {@link Referrals#holder}. */
    @Nullable TradingPartner holder(BlobId block, ByteString record) {
      return referrals == null ? null : referrals.holder(block.digest(), asker, record);
    }
  }

  /**
   * A tree that this peer has fetched or is fetching, for a peer with its ticket. Only the blocks
   * are served that the tree's source has had. Otherwise the source could name any block of the
   * store in a tree, and read it with the ticket that it has given out itself.
   */
  final class AsPartner implements AllowedBlocks {
    private static final Duration WAIT_MAX = Duration.ofSeconds(5);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(10);

    private final BlockStore store;
    private final BlobId id;
    private final Inventory ofSource;
    private final BooleanSupplier isFetching;
    private final long deadline = System.nanoTime() + WAIT_MAX.toNanos();

    AsPartner(BlockStore store, BlobId id, PeerId source, BooleanSupplier isFetching) {
      this.store = store;
      this.id = id;
      this.ofSource = store.inventory(List.of(source));
      this.isFetching = isFetching;
    }

    @Override
    public List<Node> top() {
      return List.of(Node.tree(id));
    }

    @Override
    public InputStream open(BlobId block) throws IOException {
      return AllowedBlocks.open(store, ofSource, block);
    }

    /** The source refers to this peer as soon as it has begun to send it the block. */
    @Override
    public void recover(BlobId block) throws IOException {
      try {
        while (isFetching.getAsBoolean()
            && !ofSource.has(block)
            && System.nanoTime() - deadline < 0) {
          Thread.sleep(POLL_INTERVAL);
        }
      } catch (InterruptedException interrupted) {
        throw Sockets.interrupted(interrupted);
      }
    }
  }

  /**
   * A payload or result, for the other peer of its attempt. Only its indexes are on the heap, and
   * its chunks are read where they are. Safe for use by many threads.
   */
  final class OfContent implements AllowedBlocks {
    final BlobId id;
    final PeerId reader;
    private final Bytes bytes;
    private final Map<Digest, byte[]> indexes = new HashMap<>();
    private final Map<BlobId, Long> offsets = new HashMap<>();

    /** Reads all bytes, to cut and hash them. */
    OfContent(Bytes bytes, PeerId reader, FileExchange.Listener listener) throws IOException {
      this.bytes = bytes;
      this.reader = reader;
      Blobs.Output blob = new Blobs.Output(Digest::of, this::keepIndex);
      for (long at = 0; at < bytes.size(); at += BlobId.BLOCK_SIZE) {
        listener.progressed(at, bytes.size());
        bytes.slice(at, at + BlobId.BLOCK_SIZE).stream().transferTo(blob);
        Spool.takeTurn();
      }
      id = blob.finish();
      var extents = new Blobs.Extents(digest -> Objects.requireNonNull(indexes.get(digest)), id);
      for (long at = 0; at < id.size(); ) {
        Blobs.Extent extent = extents.at(at);
        if (extent.block() != null) {
          offsets.put(extent.block(), at);
        }
        at = extent.end();
      }
    }

    private Digest keepIndex(byte[] index) {
      Digest digest = Digest.of(index);
      indexes.put(digest, index);
      return digest;
    }

    @Override
    public List<Node> top() {
      return List.of(Node.blob(id));
    }

    @Override
    public InputStream open(BlobId block) {
      Long at = offsets.get(block);
      return at == null
          ? new ByteArrayInputStream(Objects.requireNonNull(indexes.get(block.digest())))
          : bytes.slice(at, at + block.size()).stream();
    }
  }
}
