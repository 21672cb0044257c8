package io.grapevine.starter;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.context.event.EventListener;

/**
 * Stops this peer if an older one runs with the same identity, since each would receive bids and
 * jobs that are meant for the other. Only Grapevine's own libp2p stack detects this.
 */
public final class DuplicatePeerShutdown {
  private static final Logger LOG = LoggerFactory.getLogger(DuplicatePeerShutdown.class);

  private final Peer peer;
  private final Runnable stop;

  /**
   * @param stop a callback that runs on its own thread, so it may block while the peer drains
   */
  public DuplicatePeerShutdown(Peer peer, Runnable stop) {
    this.peer = peer;
    this.stop = stop;
  }

  @EventListener(ApplicationReadyEvent.class)
  void ready() {
    var _ = peer.ownHost().map(host -> host.duplicate().thenAccept(this::stop));
  }

  private void stop(String where) {
    LOG.error(
        "This peer is stopping because an older peer with the same identity {} is running, {}. The"
            + " data directory was probably copied; start this peer with an empty data directory.",
        peer.peerId(),
        where);
    Thread.ofPlatform().name("grapevine-duplicate-stop").start(stop);
  }
}
