package io.grapevine.ledger;

import io.grapevine.job.JobStatus;
import io.grapevine.job.WorkType;
import io.grapevine.libp2p.peer.PeerId;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * A query for outcomes. A filter that is null matches everything.
 *
 * @param before the exclusive upper bound of the sequence numbers; {@code Long.MAX_VALUE} for the
 *     newest
 * @param limit the maximum number of outcomes in the page, 1 to 1 000
 * @param since the earliest arrival time that matches
 */
public record OutcomeQuery(
    long before,
    int limit,
    @Nullable JobStatus status,
    @Nullable PeerId requester,
    @Nullable PeerId worker,
    @Nullable WorkType type,
    @Nullable Instant since) {
  /** The maximum page size. */
  public static final int MAX_LIMIT = 1_000;

  /** Creates a query without filters. */
  public OutcomeQuery(long before, int limit) {
    this(before, limit, null, null, null, null, null);
  }
}
