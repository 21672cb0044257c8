package io.grapevine.observability;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.coordination.monitoring.CoordinationSnapshot;
import io.grapevine.job.AttemptId;
import io.grapevine.job.JobId;
import io.grapevine.job.RefusalReason;
import io.grapevine.job.message.DeclineReason;
import io.grapevine.job.selection.ReservationId;
import io.grapevine.ledger.LedgerStats;
import io.grapevine.libp2p.gossip.GossipCounter;
import io.grapevine.libp2p.host.HostRefusal;
import io.grapevine.libp2p.resources.ResourceLimits;
import io.grapevine.libp2p.resources.ResourceSnapshot;
import io.grapevine.testing.FakeCoordinationService.Peers;
import io.grapevine.worker.Assignment;
import io.grapevine.worker.WorkerReport;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.Set;
import org.junit.jupiter.api.Test;

class OtherMetersTest {
  private final MeterRegistry registry = new SimpleMeterRegistry();

  @Test
  void reportsOfTheWorkerAreCounted() {
    JobMeters meters = new JobMeters(registry, Peers.SELF, "store", Set.of());
    long offer = 1;
    Assignment assignment =
        new Assignment(Peers.SELF, new AttemptId(JobId.at(1, 2, 3), 1), ReservationId.NONE);
    meters.workerReport(new WorkerReport.Reserved(offer, 3));
    meters.workerReport(new WorkerReport.Unused(2));
    meters.workerReport(new WorkerReport.Refused(offer, RefusalReason.BUSY));
    meters.workerReport(new WorkerReport.Skipped(offer, WorkerReport.SkipReason.NOT_SAMPLED));
    meters.workerReport(new WorkerReport.Declined(assignment, DeclineReason.NO_BID));
    meters.workerReport(new WorkerReport.RunEnded(assignment, true));
    meters.workerReport(new WorkerReport.RunEnded(assignment, false));
    meters.workerReport(new WorkerReport.ResultExpired(assignment));

    assertThat(count("grapevine.worker.reservations")).isEqualTo(3);
    assertThat(count("grapevine.worker.releases")).isEqualTo(2);
    assertThat(count("grapevine.worker.refusals", "reason", "busy")).isEqualTo(1);
    assertThat(count("grapevine.worker.skips", "reason", "not_sampled")).isEqualTo(1);
    assertThat(count("grapevine.worker.declines", "reason", "no_bid")).isEqualTo(1);
    assertThat(count("grapevine.worker.runs", "end", "succeeded")).isEqualTo(1);
    assertThat(count("grapevine.worker.runs", "end", "failed")).isEqualTo(1);
    assertThat(count("grapevine.worker.results.expired")).isEqualTo(1);
  }

  @Test
  void dialsOfAnnouncedPeersAreCounted() {
    NetworkMeters meters = new NetworkMeters(registry);
    meters.peerDialled(true);
    meters.peerDialled(true);
    meters.peerDialled(false);

    assertThat(count("grapevine.discovery.dials", "end", "reached")).isEqualTo(2);
    assertThat(count("grapevine.discovery.dials", "end", "failed")).isEqualTo(1);
  }

  @Test
  void connectionsStreamsAndBytesAreCounted() {
    NetworkMeters meters = new NetworkMeters(registry);
    meters.connectionOpened(true);
    meters.connectionOpened(false);
    meters.streamOpened("/grapevine/1/bid", true);
    meters.streamOpened("/grapevine/1/bid", true);
    meters.bytesIn(10);
    meters.bytesIn(5);
    meters.bytesOut(7);
    meters.refused(HostRefusal.GATED);

    assertThat(count("grapevine.connections.opened", "direction", "outbound")).isEqualTo(1);
    assertThat(count("grapevine.streams.opened", "protocol", "/grapevine/1/bid")).isEqualTo(2);
    assertThat(functionCount("grapevine.network", "direction", "inbound")).isEqualTo(15);
    assertThat(functionCount("grapevine.network", "direction", "outbound")).isEqualTo(7);
    assertThat(count("grapevine.network.refusals", "reason", "gated", "kind", "policy"))
        .isEqualTo(1);
  }

  @Test
  void usedResourcesAreShownWithTheirLimits() {
    ResourceLimits limits =
        new ResourceLimits(
            ResourceLimits.Connections.DEFAULT,
            ResourceLimits.Streams.DEFAULT,
            new ResourceLimits.Memory(1 << 20, 1 << 20, 1 << 21));
    HostGauges.of(() -> new ResourceSnapshot(1, 2, 3, 4, 5, 6, 7, 8), limits).bindTo(registry);

    assertThat(gauge("grapevine.connections", "direction", "inbound")).isEqualTo(1);
    assertThat(gauge("grapevine.connections", "direction", "outbound")).isEqualTo(2);
    assertThat(gauge("grapevine.streams", "direction", "inbound")).isEqualTo(5);
    assertThat(gauge("grapevine.streams", "direction", "outbound")).isEqualTo(6);
    assertThat(gauge("grapevine.handshakes")).isEqualTo(3);
    assertThat(gauge("grapevine.dials")).isEqualTo(4);
    assertThat(gauge("grapevine.buffers")).isEqualTo(7);
    assertThat(gauge("grapevine.gossip.queued")).isEqualTo(8);
    assertThat(gauge("grapevine.buffers.limit")).isEqualTo(1 << 20);
    assertThat(gauge("grapevine.gossip.queued.limit")).isEqualTo(1 << 21);
  }

  @Test
  void messagesAreCountedByKindOfTopic() {
    NetworkMeters meters = new NetworkMeters(registry);
    meters.count(GossipCounter.RECEIVED, "/grapevine/1/offers/echo", 1);
    meters.count(GossipCounter.RECEIVED, "/grapevine/1/offers/made-up-by-a-client", 1);
    meters.count(GossipCounter.ACCEPTED, "/grapevine/1/outcomes", 1);
    meters.count(GossipCounter.DUPLICATE, "/grapevine/1/peers", 1);
    meters.count(GossipCounter.IGNORED, "", 1);
    meters.count(GossipCounter.REJECTED, "something else", 1);
    meters.count(GossipCounter.SENT, "/grapevine/1/offers/echo", 3);
    meters.count(GossipCounter.MAILBOX_FULL, "", 4);

    assertThat(count("grapevine.gossip", "kind", "received", "topic", "offers")).isEqualTo(2);
    assertThat(count("grapevine.gossip", "kind", "accepted", "topic", "outcomes")).isEqualTo(1);
    assertThat(count("grapevine.gossip", "kind", "duplicate", "topic", "peers")).isEqualTo(1);
    assertThat(count("grapevine.gossip", "kind", "ignored", "topic", "other")).isEqualTo(1);
    assertThat(count("grapevine.gossip", "kind", "rejected", "topic", "other")).isEqualTo(1);
    assertThat(count("grapevine.gossip", "kind", "sent", "topic", "offers")).isEqualTo(3);
    assertThat(count("grapevine.gossip", "kind", "mailbox_full")).isEqualTo(4);
  }

  @Test
  void meshesOfAKindAreSummedUp() {
    NetworkMeters meters = new NetworkMeters(registry);
    meters.meshSize("/grapevine/1/offers/echo", 3);
    meters.meshSize("/grapevine/1/offers/http", 4);
    meters.meshSize("/grapevine/1/offers/http", 2);
    meters.meshSize("/grapevine/1/outcomes", 6);
    meters.meshSize("/grapevine/1/outcomes", 0);

    assertThat(gauge("grapevine.gossip.mesh.size", "topic", "offers")).isEqualTo(5);
    assertThat(gauge("grapevine.gossip.mesh.size", "topic", "outcomes")).isZero();
  }

  @Test
  void gaugesShowTheStateOfThePeer() {
    // The registry does not keep them from being collected.
    PeerGauges gauges = gauges();
    gauges.bindTo(registry);

    assertThat(gauge("grapevine.jobs.active")).isEqualTo(1);
    assertThat(gauge("grapevine.jobs.active.limit")).isEqualTo(2);
    assertThat(gauge("grapevine.worker.reserved")).isEqualTo(3);
    assertThat(gauge("grapevine.worker.running")).isEqualTo(4);
    assertThat(gauge("grapevine.worker.slots")).isEqualTo(5);
    assertThat(gauge("grapevine.events.waiting")).isEqualTo(6);
    assertThat(gauge("grapevine.peers.known")).isEqualTo(7);
    assertThat(gauge("grapevine.outcomes.kept")).isEqualTo(8);
    assertThat(functionCount("grapevine.outcomes.conflicting")).isEqualTo(12);
    assertThat(functionCount("grapevine.outcomes.dropped")).isEqualTo(13);
    assertThat(gauge("grapevine.watches")).isEqualTo(9);
    assertThat(functionCount("grapevine.listener.failures")).isEqualTo(10);
  }

  private static PeerGauges gauges() {
    CoordinationSnapshot snapshot =
        new CoordinationSnapshot(1, 2, 11, 3, 4, 5, 6, 7, new LedgerStats(8, 12, 13), 9, 10);
    return new PeerGauges(() -> snapshot);
  }

  private double count(String meter, String... tags) {
    return registry.get(meter).tags(tags).counters().stream().mapToDouble(Counter::count).sum();
  }

  private double functionCount(String meter, String... tags) {
    return registry.get(meter).tags(tags).functionCounter().count();
  }

  private double gauge(String meter, String... tags) {
    return registry.get(meter).tags(tags).gauge().value();
  }
}
