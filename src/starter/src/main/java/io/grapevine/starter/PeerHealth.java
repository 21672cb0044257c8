package io.grapevine.starter;

import io.grapevine.coordination.loop.PeriodicTask;
import io.grapevine.coordination.machine.MonotonicClock;
import io.grapevine.coordination.store.JobFiles;
import io.grapevine.coordination.store.JobStore;
import io.grapevine.starter.settings.NetworkProperties;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;

/** The health indicators of a peer. */
public final class PeerHealth {
  private PeerHealth() {}

  public static HealthIndicator network(Peer peer, NetworkProperties properties) {
    return new NetworkHealthIndicator(
        peer.coordination()::network, !properties.bootstrap().isEmpty(), new MonotonicClock());
  }

  /** Down if the event loop or a periodic task has failed in a way that only a restart can fix. */
  public static HealthIndicator loop(Peer peer) {
    return () -> {
      List<String> broken = new ArrayList<>(PeriodicTask.broken());
      if (peer.coordination().isLoopBroken()) {
        broken.add("event loop");
      }
      return broken.isEmpty()
          ? Health.up().build()
          : Health.down().withDetail("broken", broken).build();
    };
  }

  public static HealthIndicator store(Peer peer) {
    return () -> {
      JobStore.Health store = peer.store().health();
      if (store.works()
          && peer.coordination().snapshot().maxActiveJobs() > 0
          && peer.store().diskSpace().forNewJobs() <= 0) {
        return Health.outOfService()
            .withDetail(
                "advice",
                "The store's disk is nearly full, so new jobs are refused. Free some space, or"
                    + " delete finished jobs.")
            .build();
      }
      Optional<String> advice =
          store.works()
              ? peer.store().files().outage().map(JobFiles.Outage::detail)
              : Optional.of(store.detail());
      return advice
          .map(it -> Health.outOfService().withDetail("advice", it))
          .orElseGet(Health::up)
          .build();
    };
  }

  /** Out of service while the worker cannot run one of its work types, with the reason for each. */
  public static HealthIndicator worker(Peer peer) {
    return () -> {
      Health.Builder health = Health.up();
      peer.coordination()
          .obstacles()
          .forEach((type, reason) -> health.outOfService().withDetail(type.name(), reason));
      return health.build();
    };
  }
}
