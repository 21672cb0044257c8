package io.grapevine.config;

import static io.grapevine.observability.GrapevineMeter.STORE_COMMITS;
import static io.grapevine.observability.GrapevineMeter.STORE_WRITES;
import static io.grapevine.observability.GrapevineMeter.STORE_WRITES_FAILED;
import static io.grapevine.observability.GrapevineMeter.STORE_WRITES_WAITING;

import io.grapevine.coordination.CoordinationListener;
import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.JobJournal;
import io.grapevine.coordination.JobTracing;
import io.grapevine.coordination.MonotonicClock;
import io.grapevine.coordination.PeerNames;
import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.observability.HostGauges;
import io.grapevine.observability.JobLog;
import io.grapevine.observability.JobMeters;
import io.grapevine.observability.JobTraces;
import io.grapevine.observability.NetworkHealthIndicator;
import io.grapevine.observability.NetworkMeters;
import io.grapevine.observability.PeerGauges;
import io.grapevine.observability.Spans;
import io.grapevine.observability.UsageMeters;
import io.grapevine.storage.sql.GroupWriter;
import io.grapevine.work.runner.HandlerCatalog;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.tracing.Tracer;
import io.micrometer.tracing.propagation.Propagator;
import java.util.List;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Meters, traces, log lines and health of the peer of this process. */
@Configuration(proxyBeanMethods = false)
class ObservabilityConfiguration {

  @Bean
  PeerObservers peerObservers(
      MeterRegistry registry,
      HandlerCatalog catalog,
      KeyPair identity,
      PeerNames names,
      ObjectProvider<Tracer> tracer,
      ObjectProvider<Propagator> propagator) {
    CoordinationListener jobs = new JobLog(names);
    JobTracing tracing = JobTracing.NONE;
    Tracer exporting = tracer.getIfAvailable();
    if (exporting != null) {
      Spans spans = new Spans(exporting, propagator.getObject());
      JobTraces traces = new JobTraces(spans, jobs);
      tracing = traces;
      jobs = traces;
    }
    return new PeerObservers(
        new NetworkMeters(registry),
        List.of(new JobMeters(registry, identity.peerId(), catalog.concurrency().keySet()), jobs),
        tracing);
  }

  @Bean
  UsageMeters usageMeters(MeterRegistry registry, InferenceProperties models) {
    return new UsageMeters(registry, models.metersByKey());
  }

  @Bean
  PeerGauges peerGauges(Peer peer) {
    return new PeerGauges(peer.coordination()::snapshot);
  }

  @Bean
  MeterBinder hostGauges(Peer peer) {
    return HostGauges.of(peer.host());
  }

  @Bean
  MeterBinder storeMeters(Store store) {
    return registry -> {
      GroupWriter writer = store.database().writer();
      STORE_COMMITS.times(
          registry, writer, it -> it.stats().groups(), it -> it.stats().commitNanos());
      STORE_WRITES.counts(registry, writer, it -> it.stats().writes());
      STORE_WRITES_FAILED.counts(registry, writer, it -> it.stats().failed());
      STORE_WRITES_WAITING.gauge(registry, () -> writer.stats().queued());
    };
  }

  /** Named {@code network} in the readiness group. */
  @Bean("network")
  NetworkHealthIndicator networkHealth(
      CoordinationService coordination, NetworkProperties network) {
    return new NetworkHealthIndicator(
        coordination::network, !network.bootstrap().isEmpty(), new MonotonicClock());
  }

  /**
   * Named {@code store} in the health of the peer. Not part of readiness: requesters that share a
   * database would all be taken out of service at once. Now they answer with 503 and {@code
   * Retry-After}, and with whatever needs no store.
   */
  @Bean("store")
  HealthIndicator storeHealth(Peer peer) {
    return () -> {
      JobJournal.Health store = peer.journal().health();
      return store.works()
          ? Health.up().build()
          : Health.outOfService().withDetail("advice", store.detail()).build();
    };
  }
}
