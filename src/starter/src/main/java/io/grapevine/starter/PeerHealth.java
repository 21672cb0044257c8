package io.grapevine.starter;

import io.grapevine.coordination.JobJournal;
import io.grapevine.coordination.machine.MonotonicClock;
import io.grapevine.starter.settings.NetworkProperties;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;

/** The health indicators of a peer. */
public final class PeerHealth {
  private PeerHealth() {}

  public static HealthIndicator network(Peer peer, NetworkProperties properties) {
    return new NetworkHealthIndicator(
        peer.coordination()::network, !properties.bootstrap().isEmpty(), new MonotonicClock());
  }

  public static HealthIndicator loop(Peer peer) {
    return () -> (peer.coordination().hasLoopDied() ? Health.down() : Health.up()).build();
  }

  public static HealthIndicator store(Peer peer) {
    return () -> {
      JobJournal.Health store = peer.journal().health();
      return store.works()
          ? Health.up().build()
          : Health.outOfService().withDetail("advice", store.detail()).build();
    };
  }
}
