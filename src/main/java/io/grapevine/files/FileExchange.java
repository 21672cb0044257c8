package io.grapevine.files;

import io.grapevine.job.BlobId;
import io.grapevine.job.Bytes;
import io.grapevine.job.Content;
import io.grapevine.libp2p.peer.PeerId;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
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

  /** Serves a tree and its files to each peer that knows its id. It does not block. */
  void shareTree(Object owner, BlobId tree);

  /**
   * Brings all blocks of a tree into the store, and blocks until they are durable. It continues
   * after a break. Calls for the same tree run one after the other, so only the first moves bytes.
   * The tree stays pinned after a failure, too.
   *
   * <p>A tree can name any block. So one that is here is spared only if it has come from these
   * sources before: the author of a tree must not get what it knows by its digest alone.
   *
   * @param sources peers that share the tree; the source of a kept tree is asked, too. With none,
   *     with this peer among them, or if the store keeps the tree, it is trusted, and each block
   *     that is here is spared
   * @return the bytes that came over the network
   * @throws DiskException if the tree does not fit, or the disk fails
   * @throws java.nio.file.NoSuchFileException if all sources answer that they do not share it
   * @throws IOException if the tree is malformed, or if no block has come for two minutes
   */
  long fetch(Object owner, BlobId tree, List<PeerId> sources, Listener listener)
      throws IOException, InterruptedException;

  /**
   * Does {@link #fetch}, and checks the blocks that were here already. It is for a caller that lets
   * the sources give up their copies afterwards.
   */
  default void fetchChecked(Object owner, BlobId tree, List<PeerId> sources, Listener listener)
      throws IOException, InterruptedException {
    AtomicLong size = new AtomicLong();
    Listener measuring =
        (present, total) -> {
          size.set(total);
          listener.progressed(present, total);
        };
    if (fetch(owner, tree, sources, measuring) < size.get()) {
      AtomicBoolean isWhole = new AtomicBoolean();
      listener.during(size.get(), () -> isWhole.set(store().check(tree)));
      if (!isWhole.get()) {
        fetch(owner, tree, sources, listener);
      }
    }
  }

  /**
   * Removes the damaged blocks of a tree, and fetches what is missing if the tree is kept and has a
   * source. It waits for a few seconds; a repair that takes longer goes on.
   */
  void repair(BlobId tree);

  /**
   * Serves a payload or result to one peer, without a copy.
   *
   * @return its index: the digests of its blocks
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
   * Fetches a payload or result, until the first break. Its blocks are pinned until they are
   * released. They stay for a minute after a failure. Those of a payload are cached after that.
   *
   * @throws DiskFullException if it does not fit together with a copy of it
   */
  Fetched fetchContent(Bytes index, long size, PeerId source, boolean isPayload, Listener listener)
      throws IOException, InterruptedException;

  /** Ends the shares and pins of an owner. It does not block. */
  void release(Object owner);

  /** Follows a fetch, on the thread that called it. */
  @FunctionalInterface
  interface Listener {
    Listener NONE = (_, _) -> {};

    /** Runs an action at each call, and ends the transfer when its attempt is over. */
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
     * @param presentBytes that the store has of the tree
     * @param totalBytes of the tree's different blocks; it grows once the tree is read
     * @throws IOException to end the fetch, for example because the tree is too large
     */
    void progressed(long presentBytes, long totalBytes) throws IOException;

    /** Waits for work on the disk and reports meanwhile, so that a slow disk loses no lease. */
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
