package io.grapevine.coordination;

import io.grapevine.job.JobId;
import io.grapevine.job.batch.BatchProgress;
import java.util.Optional;

/**
 * Reads the progress and the results of batches. In everything else a batch is a job whose payload
 * has one item per line: see {@link CoordinationService}. Safe for use by many threads.
 */
public interface BatchService {
  /** The progress of a batch; empty if there is no such batch. */
  Optional<BatchProgress> progress(JobId batch);

  /**
   * Opens a reader for the results of a batch; empty if there is no such batch.
   *
   * @param after the item number of the last line that the client has received, or 0 for all lines.
   *     The reader resumes after that line. It starts over if the order of the lines may have
   *     changed, because the peer restarted or the batch ended long ago.
   */
  Optional<BatchResults> results(JobId batch, int after);

  /**
   * Caches a reader that has caught up, so that the client's next request can reuse it. The caller
   * must not use the reader afterwards.
   */
  default void pause(BatchResults reader) {}
}
