package io.grapevine.scheduler;

import io.grapevine.job.AttemptId;
import io.grapevine.job.Bytes;
import io.grapevine.job.Content;
import io.grapevine.job.Failure;
import io.grapevine.job.JobSpec;
import io.grapevine.job.JobStatus;
import io.grapevine.job.Outcome;
import io.grapevine.job.Receipt;
import io.grapevine.job.Usage;
import io.grapevine.libp2p.peer.PeerId;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Creates the outcomes of batches. They are for clients and are not published, because the outcomes
 * of the shares are. So the receipt names the requester itself and is not signed.
 */
final class BatchOutcomes {
  private BatchOutcomes() {}

  /**
   * Makes the outcome.
   *
   * @param failure absent if the batch succeeded
   * @param shares that were started
   * @param result the progress at the end
   */
  static Outcome outcome(
      JobSpec batch,
      PeerId self,
      JobStatus status,
      @Nullable Failure failure,
      int shares,
      Content result) {
    boolean succeeded = status == JobStatus.SUCCEEDED;
    @Nullable Receipt receipt =
        succeeded
            ? new Receipt(
                new AttemptId(batch.id(), 1),
                self,
                self,
                result.digest(),
                new Usage(Duration.ZERO, batch.payload().size(), result.size()),
                Bytes.wrap(new byte[0]))
            : null;
    return new Outcome(
        batch.id(), batch.type(), status, self, succeeded ? self : null, shares, failure, receipt);
  }
}
