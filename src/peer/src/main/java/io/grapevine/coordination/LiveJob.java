package io.grapevine.coordination;

import io.grapevine.job.Content;
import io.grapevine.job.Job;
import io.grapevine.job.data.Bytes;
import io.grapevine.libp2p.peer.PeerId;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The client's end of a job with live delivery. Not thread-safe. */
public interface LiveJob extends AutoCloseable {
  /**
   * Waits for the next step; empty if none came within the limit. Nothing comes after {@link
   * Step.Over}.
   *
   * @throws InterruptedException if the caller is interrupted
   */
  Optional<Step> next(Duration limit) throws InterruptedException;

  /** Cancels the job, unless it is over. */
  @Override
  void close();

  /** What happens to a live job, as far as its client needs to know. */
  sealed interface Step {
    /**
     * A piece of the output. Once the first piece has arrived, the job can no longer fail over to
     * another worker.
     *
     * @param mediaType of the whole output; the same in each piece
     */
    record Output(PeerId worker, String mediaType, Bytes bytes) implements Step {}

    /**
     * The job is over, or this peer has stopped.
     *
     * @param result what the worker delivered as a whole; absent if the job failed, or if its
     *     output came in pieces
     */
    record Over(Job job, @Nullable Content result) implements Step {}
  }
}
