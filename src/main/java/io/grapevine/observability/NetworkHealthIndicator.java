package io.grapevine.observability;

import io.grapevine.coordination.NetworkSnapshot;
import java.util.function.Supplier;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;

/** Up if a topic has a mesh, or if the peer needs no others. Part of readiness. */
public final class NetworkHealthIndicator implements HealthIndicator {
  private final Supplier<NetworkSnapshot> network;
  private final boolean alone;

  /**
   * @param alone whether the peer is of use without others
   */
  public NetworkHealthIndicator(Supplier<NetworkSnapshot> network, boolean alone) {
    this.network = network;
    this.alone = alone;
  }

  @Override
  public Health health() {
    NetworkSnapshot view = network.get();
    long meshes = view.topics().stream().filter(topic -> !topic.mesh().isEmpty()).count();
    Health.Builder health = alone || meshes > 0 ? Health.up() : Health.outOfService();
    health
        .withDetail("connections", view.connections().size())
        .withDetail("topicsWithMesh", meshes)
        .withDetail("alone", alone);
    if (!alone && meshes == 0) {
      health.withDetail(
          "advice",
          view.connections().isEmpty()
              ? "no peer is connected; check the bootstrap addresses and that one of them is up"
              : "peers are connected and none of them gossips with this one yet");
    }
    return health.build();
  }
}
