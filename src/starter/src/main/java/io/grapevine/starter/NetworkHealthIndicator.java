package io.grapevine.starter;

import io.grapevine.coordination.NetworkSnapshot;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.function.Supplier;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;

/**
 * Part of readiness. A peer without neighbours accepts and keeps jobs, so it is up, and the details
 * say that it is alone. Only at the start does it wait for them for a moment: until then it cannot
 * answer for their jobs.
 */
public final class NetworkHealthIndicator implements HealthIndicator {
  /** Longest wait for the first neighbour. */
  static final Duration JOIN_LIMIT = Duration.ofSeconds(15);

  private final Supplier<NetworkSnapshot> network;
  private final InstantSource clock;
  private final Instant joinEnd;
  private volatile boolean isJoining;

  /**
   * @param hasBootstrap whether the peer was given addresses of others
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
              ? "no peer is connected; if another one is on, run grapevine doctor"
              : "peers are connected and none of them gossips with this one yet");
    }
    return health.build();
  }
}
