package io.grapevine.files;

import io.grapevine.coordination.JobFiles.Fetched;
import io.grapevine.coordination.JobFiles.Listener;
import io.grapevine.coordination.machine.DiskException;
import io.grapevine.coordination.machine.DiskFullException;
import io.grapevine.job.Content;
import io.grapevine.job.data.BlobId;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.Digest;
import io.grapevine.libp2p.peer.PeerId;
import java.io.IOException;
import java.util.List;
import java.util.Map;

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
}
