package io.grapevine.starter;

import io.grapevine.coordination.NetworkSnapshot;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.function.Supplier;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;

/**
 * The network's contribution to readiness. A peer without neighbours can still accept and store
 * jobs, so it is reported as up, with a health detail that marks it as isolated. The exception is a
 * short period after startup, because the peer cannot answer queries about other peers' jobs until
 * it has joined them.
 */
public final class NetworkHealthIndicator implements HealthIndicator {
  /** Maximum time to wait for the first neighbour before reporting the peer as up. */
  static final Duration JOIN_LIMIT = Duration.ofSeconds(15);

  private final Supplier<NetworkSnapshot> network;
  private final InstantSource clock;
  private final Instant joinEnd;
  private volatile boolean isJoining;

  /**
   * @param hasBootstrap whether the peer has bootstrap addresses
   */
  public NetworkHealthIndicator(
      Supplier<NetworkSnapshot> network, boolean hasBootstrap, InstantSource clock) {
    this.network = network;
    this.clock = clock;
    this.joinEnd = clock.instant().plus(JOIN_LIMIT);
    this.isJoining = hasBootstrap;
  }

  @Override
  public Health health() {
    NetworkSnapshot view = network.get();
    long meshes = view.topics().stream().filter(topic -> !topic.mesh().isEmpty()).count();
    if (meshes > 0 || !clock.instant().isBefore(joinEnd)) {
      isJoining = false;
    }
    Health.Builder health = isJoining ? Health.outOfService() : Health.up();
    health
        .withDetail("connections", view.connections().size())
        .withDetail("topicsWithMesh", meshes);
    if (meshes == 0) {
      health.withDetail(
          "advice",
          view.connections().isEmpty()
              ? "no peer is connected; if another peer is running, run grapevine doctor"
              : "peers are connected, but none has joined a gossip mesh with this peer yet");
    }
    return health.build();
  }
}
