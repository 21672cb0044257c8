package io.grapevine.starter;

import io.grapevine.coordination.monitoring.CoordinationListener;
import io.grapevine.coordination.monitoring.JobTracing;
import io.grapevine.network.NetworkObserver;
import java.util.List;

/** The listeners of a peer, for metrics, logs, traces and application events. */
record PeerObservers(
    NetworkObserver network, List<CoordinationListener> coordination, JobTracing tracing)
    implements AutoCloseable {
  static final PeerObservers NONE =
      new PeerObservers(NetworkObserver.NONE, List.of(), JobTracing.NONE);

  /** Spring closes the observers after the peer, so no event arrives later. */
  @Override
  public void close() {
    tracing.close();
  }
}
