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
   * The results of its items; empty if there is no such batch.
   *
   * @param after item of the last line that the client has, to leave out the lines up to it; 0 for
   *     all lines. All lines come again if their order may have changed, because the peer restarted
   *     or the batch ended long ago.
   */
  Optional<BatchResults> results(JobId batch, int after);

  /**
   * Takes back a reader whose client has all lines so far, so that the client's next call can
   * continue with it. The caller must not use it any more.
   */
  default void pause(BatchResults reader) {}
}
