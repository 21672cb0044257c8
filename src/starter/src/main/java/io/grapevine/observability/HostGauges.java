package io.grapevine.observability;

import static io.grapevine.observability.GrapevineMeter.BUFFERS;
import static io.grapevine.observability.GrapevineMeter.BUFFERS_LIMIT;
import static io.grapevine.observability.GrapevineMeter.CONNECTIONS;
import static io.grapevine.observability.GrapevineMeter.DIALS;
import static io.grapevine.observability.GrapevineMeter.GOSSIP_QUEUED;
import static io.grapevine.observability.GrapevineMeter.GOSSIP_QUEUED_LIMIT;
import static io.grapevine.observability.GrapevineMeter.HANDSHAKES;
import static io.grapevine.observability.GrapevineMeter.STREAMS;
import static io.grapevine.observability.NetworkMeters.INBOUND;
import static io.grapevine.observability.NetworkMeters.OUTBOUND;

import io.grapevine.libp2p.host.Host;
import io.grapevine.libp2p.host.Swarm;
import io.grapevine.libp2p.resources.ResourceLimits;
import io.grapevine.libp2p.resources.ResourceSnapshot;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.util.function.Supplier;

/** Gauges of the libp2p host. */
public final class HostGauges {
  private HostGauges() {}

  /**
   * Returns all gauges for Grapevine's own libp2p stack, and only the connection gauges for another
   * stack.
   */
  public static MeterBinder of(Swarm host) {
    if (host instanceof Host own) {
      return of(own::resources, own.limits());
    }
    return registry -> {
      CONNECTIONS.gauge(registry, () -> connections(host, false), INBOUND);
      CONNECTIONS.gauge(registry, () -> connections(host, true), OUTBOUND);
    };
  }

  static MeterBinder of(Supplier<ResourceSnapshot> resources, ResourceLimits limits) {
    return registry -> {
      CONNECTIONS.gauge(registry, () -> resources.get().inboundConnections(), INBOUND);
      CONNECTIONS.gauge(registry, () -> resources.get().outboundConnections(), OUTBOUND);
      STREAMS.gauge(registry, () -> resources.get().inboundStreams(), INBOUND);
      STREAMS.gauge(registry, () -> resources.get().outboundStreams(), OUTBOUND);
      HANDSHAKES.gauge(registry, () -> resources.get().handshakes());
      DIALS.gauge(registry, () -> resources.get().dials());
      BUFFERS.gauge(registry, () -> resources.get().bufferedBytes());
      GOSSIP_QUEUED.gauge(registry, () -> resources.get().gossipBytes());
      BUFFERS_LIMIT.gauge(registry, () -> limits.memory().buffered());
      GOSSIP_QUEUED_LIMIT.gauge(registry, () -> limits.memory().gossip());
    };
  }

  private static long connections(Swarm host, boolean outbound) {
    return host.connections().stream().filter(one -> one.outbound() == outbound).count();
  }
}
