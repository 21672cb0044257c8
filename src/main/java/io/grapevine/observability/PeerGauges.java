package io.grapevine.observability;

import static io.grapevine.observability.GrapevineMeter.BUFFERS;
import static io.grapevine.observability.GrapevineMeter.BUFFERS_LIMIT;
import static io.grapevine.observability.GrapevineMeter.CONNECTIONS;
import static io.grapevine.observability.GrapevineMeter.DIALS;
import static io.grapevine.observability.GrapevineMeter.EVENTS_WAITING;
import static io.grapevine.observability.GrapevineMeter.GOSSIP_QUEUED;
import static io.grapevine.observability.GrapevineMeter.GOSSIP_QUEUED_LIMIT;
import static io.grapevine.observability.GrapevineMeter.HANDSHAKES;
import static io.grapevine.observability.GrapevineMeter.JOBS_ACTIVE;
import static io.grapevine.observability.GrapevineMeter.JOBS_ACTIVE_LIMIT;
import static io.grapevine.observability.GrapevineMeter.JOBS_WAITING;
import static io.grapevine.observability.GrapevineMeter.LISTENER_FAILURES;
import static io.grapevine.observability.GrapevineMeter.OUTCOMES_CONFLICTING;
import static io.grapevine.observability.GrapevineMeter.OUTCOMES_DROPPED;
import static io.grapevine.observability.GrapevineMeter.OUTCOMES_KEPT;
import static io.grapevine.observability.GrapevineMeter.PEERS_KNOWN;
import static io.grapevine.observability.GrapevineMeter.STREAMS;
import static io.grapevine.observability.GrapevineMeter.WATCHES;
import static io.grapevine.observability.GrapevineMeter.WORKER_RESERVED;
import static io.grapevine.observability.GrapevineMeter.WORKER_RUNNING;
import static io.grapevine.observability.GrapevineMeter.WORKER_SLOTS;
import static io.grapevine.observability.GrapevineMeter.tag;
import static io.grapevine.observability.NetworkMeters.INBOUND;
import static io.grapevine.observability.NetworkMeters.OUTBOUND;

import io.grapevine.coordination.CoordinationSnapshot;
import io.grapevine.job.Priority;
import io.grapevine.libp2p.resources.ResourceLimits;
import io.grapevine.libp2p.resources.ResourceSnapshot;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;

/** Gauges of a peer and of its libp2p host. */
public final class PeerGauges implements MeterBinder {
  private final Supplier<CoordinationSnapshot> snapshots;
  private final Supplier<ResourceSnapshot> resources;
  private final ResourceLimits limits;

  /**
   * @param resources that the host holds
   * @param limits of these resources
   */
  public PeerGauges(
      Supplier<CoordinationSnapshot> snapshots,
      Supplier<ResourceSnapshot> resources,
      ResourceLimits limits) {
    this.snapshots = snapshots;
    this.resources = resources;
    this.limits = limits;
  }

  @Override
  public void bindTo(MeterRegistry registry) {
    gauge(registry, JOBS_ACTIVE, CoordinationSnapshot::activeJobs);
    gauge(registry, JOBS_ACTIVE_LIMIT, CoordinationSnapshot::activeJobsMax);
    for (Priority priority : Priority.values()) {
      JOBS_WAITING.gauge(
          registry, () -> snapshots.get().waitingJobs().getOrDefault(priority, 0), tag(priority));
    }
    gauge(registry, EVENTS_WAITING, CoordinationSnapshot::waitingEvents);
    OUTCOMES_KEPT.gauge(registry, () -> snapshots.get().ledger().entries());
    OUTCOMES_CONFLICTING.counts(registry, snapshots, source -> source.get().ledger().conflicting());
    OUTCOMES_DROPPED.counts(registry, snapshots, source -> source.get().ledger().dropped());
    gauge(registry, PEERS_KNOWN, CoordinationSnapshot::knownPeers);
    gauge(registry, WATCHES, CoordinationSnapshot::watches);
    gauge(registry, WORKER_RESERVED, CoordinationSnapshot::reserved);
    gauge(registry, WORKER_RUNNING, CoordinationSnapshot::running);
    gauge(registry, WORKER_SLOTS, CoordinationSnapshot::slots);
    LISTENER_FAILURES.counts(registry, snapshots, source -> source.get().listenerFailures());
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
  }

  private void gauge(
      MeterRegistry registry, GrapevineMeter meter, ToIntFunction<CoordinationSnapshot> figure) {
    meter.gauge(registry, () -> figure.applyAsInt(snapshots.get()));
  }
}
