package io.grapevine.starter.transactions;

import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.Submission;
import io.grapevine.coordination.peer.PeerCoordination;
import java.util.List;

/**
 * For an application without a primary {@code DataSource}. Jobs can join none of its transactions,
 * so every call in one is refused.
 */
public final class WithoutDatabase extends JobTransactions {
  public WithoutDatabase(PeerCoordination peer) {
    super(null, peer);
  }

  @Override
  Submission submitInTransaction(JobRequest request) {
    throw new IllegalStateException(CANNOT_JOIN);
  }

  @Override
  void committed(List<Added> jobs) {}
}
