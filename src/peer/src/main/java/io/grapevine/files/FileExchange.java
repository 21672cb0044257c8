package io.grapevine.files;

import io.grapevine.job.Content;
import io.grapevine.job.data.BlobId;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.Digest;
import io.grapevine.libp2p.peer.PeerId;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Port: moves trees, and large payloads and results, between peers. Safe for use by many threads.
 *
 * <p>An owner is any value with {@code equals}, such as the id of a job. It may have several trees,
 * and a tree may have several owners. Each call pins its tree for the owner until {@link #release},
 * or until the peer stops.
 */
public interface FileExchange {

  /** The store of this peer. */
  BlockStore store();

  /** Serves a tree and its files to the peers that its owner allows. It does not block. */
  void shareTree(Object owner, BlobId tree);

  /**
   * Lets a peer fetch the trees of an owner until their release. It does nothing unless the owner
   * shares a tree already, and does not block.
   */
  void allow(Object owner, PeerId reader);

  /**
   * Lets any peer that presents this ticket fetch those blocks of the tree that came from the
   * source, as long as they are in the store. It pins nothing, and does not block.
   */
  void acceptTicket(BlobId tree, PeerId source, Digest ticket);

  /**
   * Brings all blocks of a tree into the store, and blocks until they are durable. It resumes after
   * a broken connection. Calls for the same tree run one after the other, so only the first moves
   * bytes. The tree stays pinned after a failure, too.
   *
   * <p>A tree can name any block. So a local block is reused only if these sources have had it
   * before: see {@link Inventory}.
   *
   * @param sources peers that share the tree with this one. With none, or with this peer among
   *     them, the tree is trusted: every local block is reused, and the source of a kept tree is
   *     asked, too
   * @return the number of bytes received, before compression
   * @throws DiskException if the tree does not fit, or the disk fails
   * @throws java.nio.file.NoSuchFileException if all sources answer that they do not share it
   * @throws IOException if the tree is malformed, or if no block has come for two minutes
   */
  long fetch(Object owner, BlobId tree, List<PeerId> sources, Listener listener)
      throws IOException, InterruptedException;

  /**
   * Like {@link #fetch}, but also verifies the blocks that were already here. Use it when the
   * sources may delete their copies afterwards.
   */
  default void fetchChecked(Object owner, BlobId tree, List<PeerId> sources, Listener listener)
      throws IOException, InterruptedException {
    fetch(owner, tree, sources, listener);
  }

  /**
   * Like {@link #fetchChecked}, but for a trusted tree, from peers that have {@linkplain
   * #acceptTicket accepted} these tickets.
   */
  void fetchWithTickets(Object owner, BlobId tree, Map<PeerId, Digest> tickets)
      throws IOException, InterruptedException;

  /**
   * Removes the damaged blocks of a tree, and fetches what is missing if the tree is kept and has a
   * source. It waits for a few seconds; a repair that takes longer goes on.
   */
  void repair(BlobId tree);

  /**
   * Serves a payload or result to one peer, without a copy.
   *
   * @return the {@linkplain Blobs#encode encoded id} of its blob
   */
  Bytes shareContent(Object owner, Content content, PeerId reader, Listener listener)
      throws IOException;

  /**
   * A payload or result in the block store.
   *
   * @param release unpins its blocks, after which the bytes must not be read
   */
  record Fetched(Bytes bytes, Runnable release) {}

  /**
   * Fetches a payload or result, without retrying a broken stream. Its blocks are pinned until they
   * are released, and those of a payload then stay in an LRU cache. After a failure, the blocks are
   * kept for a minute so that the fetch can resume.
   *
   * @throws DiskFullException if it does not fit together with a copy of it
   */
  Fetched fetchContent(
      Bytes reference, long size, PeerId source, boolean isPayload, Listener listener)
      throws IOException, InterruptedException;

  /** Stops serving an owner's trees and content, and unpins them. It does not block. */
  void release(Object owner);

  /** Receives the progress of a fetch, on the thread that started it. */
  @FunctionalInterface
  interface Listener {
    Listener NONE = (_, _) -> {};

    /**
     * Returns a listener that runs an action on each report, and aborts the transfer once its
     * attempt is over.
     */
    static Listener until(BooleanSupplier isOver, Runnable onProgress) {
      return (_, _) -> {
        if (isOver.getAsBoolean()) {
          throw new IOException("the attempt is over");
        }
        onProgress.run();
      };
    }

    /**
     * Called before the first block of the content, and then a few times a second.
     *
     * @param presentBytes of the files, as far as the store is known to have them
     * @param totalBytes of all files; 0 until the root of the tree is here
     * @throws IOException to end the fetch, for example because the tree is too large
     */
    void progressed(long presentBytes, long totalBytes) throws IOException;

    /**
     * Runs disk work on another thread and keeps reporting progress, so that a slow disk does not
     * cause a lease to expire.
     */
    default void during(long totalBytes, IoAction work) throws IOException, InterruptedException {
      FutureTask<@Nullable Void> task =
          new FutureTask<>(
              () -> {
                work.run();
                return null;
              });
      Thread.ofPlatform().daemon().name("grapevine-disk").start(task);
      while (true) {
        try {
          task.get(250, TimeUnit.MILLISECONDS);
          return;
        } catch (TimeoutException slow) {
          progressed(totalBytes, totalBytes);
        } catch (ExecutionException failed) {
          throw failed.getCause() instanceof IOException cause ? cause : new IOException(failed);
        }
      }
    }
  }
}
