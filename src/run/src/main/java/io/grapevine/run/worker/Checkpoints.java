package io.grapevine.run.worker;

import io.grapevine.files.FileExchange;
import io.grapevine.job.JobId;
import io.grapevine.job.data.BlobId;
import io.grapevine.libp2p.peer.PeerId;
import java.io.IOException;
import java.util.Optional;

/**
 * Port: keeps the latest tree that a job has saved at its requester, until the job is over. Only
 * the worker that has the job may use it. Both calls block. Safe for use by many threads.
 */
public interface Checkpoints {
  /**
   * Replaces the checkpoint, and returns when the requester has all its blocks on disk.
   *
   * @param job as it was awarded; for an item of a batch, its share
   * @param tree in the store of this peer
   * @throws IOException if the requester cannot be reached or refuses
   */
  void save(PeerId requester, JobId job, BlobId tree) throws IOException, InterruptedException;

  /**
   * Fetches the checkpoint that an earlier attempt has saved; empty if there is none.
   *
   * @param owner for which {@link FileExchange#fetch} pins it
   */
  Optional<BlobId> load(PeerId requester, JobId job, Object owner)
      throws IOException, InterruptedException;
}
