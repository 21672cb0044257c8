package io.grapevine.files.exchange;

import com.google.protobuf.ByteString;
import io.grapevine.coordination.JobFiles;
import io.grapevine.coordination.machine.Spool;
import io.grapevine.files.Blobs;
import io.grapevine.files.BlockStore;
import io.grapevine.files.Inventory;
import io.grapevine.files.IoAction;
import io.grapevine.files.Node;
import io.grapevine.files.wire.TradingPartner;
import io.grapevine.job.data.BlobId;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.Digest;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.libp2p.transport.Sockets;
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

/** The blocks that the sender of one request may read. Not thread-safe. */
sealed interface AllowedBlocks {

  /** The root nodes, at which the paths in a request start. */
  List<Node> top();

  /**
   * Opens a block.
   *
   * @throws NoSuchFileException if it is not here
   */
  InputStream open(BlobId block) throws IOException;

  /** Tries for a few seconds to obtain a block that {@link #open} did not find. */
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
    /** The blocks that the asking peer is known to have had. */
    final Inventory ofAsker;

    private final BlockStore store;
    private final BlobId id;
    private final PeerId asker;
    private final @Nullable Referrals referrals;
    private @Nullable IoAction repair;

    /**
     * @param referrals null if the tree is retained in the store but not actively shared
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
   * A tree that this peer has fetched or is fetching, for a peer with its ticket. It serves only
   * blocks that the tree's source is known to have had. Otherwise the source could name any block
   * of the store in a tree, and read it with the ticket that it has given out itself.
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

    /**
     * Waits for a block that is still in transit. The source refers others to this peer as soon as
     * it starts sending the block here.
     */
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
   * its chunks are read from the original content. Safe for use by many threads.
   */
  final class OfContent implements AllowedBlocks {
    final BlobId id;
    final PeerId reader;
    private final Bytes bytes;
    private final Map<Digest, byte[]> indexes = new HashMap<>();
    private final Map<BlobId, Long> offsets = new HashMap<>();

    /** Reads the whole content in order to chunk and hash it. */
    OfContent(Bytes bytes, PeerId reader, JobFiles.Listener listener) throws IOException {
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
