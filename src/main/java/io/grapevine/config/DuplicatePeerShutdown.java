package io.grapevine.config;

import io.grapevine.libp2p.host.Host;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.context.ApplicationContext;
import org.springframework.context.event.EventListener;

/**
 * Ends this process if another one runs with the same identity, since each would get bids and jobs
 * of the other.
 */
final class DuplicatePeerShutdown {
  private static final Logger LOG = LoggerFactory.getLogger(DuplicatePeerShutdown.class);

  private final Peer peer;

  DuplicatePeerShutdown(Peer peer) {
    this.peer = peer;
  }

  @EventListener
  void ready(ApplicationReadyEvent event) {
    if (!(peer.host() instanceof Host host)) {
      return; // Only the own stack detects a duplicate.
    }
    var _ =
        host.duplicate()
            .thenAccept(
                where ->
                    Thread.ofPlatform()
                        .name("grapevine-duplicate-stop")
                        .start(() -> stop(where, event.getApplicationContext())));
  }

  private void stop(String where, ApplicationContext context) {
    LOG.error(
        "This peer stops, since another one with the same identity {} has run for longer, {}. The"
            + " data directory was probably copied; start this peer with an empty one.",
        peer.peerId(),
        where);
    System.exit(SpringApplication.exit(context, () -> 1));
  }
}
