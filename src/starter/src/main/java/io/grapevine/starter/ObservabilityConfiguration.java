package io.grapevine.starter;

import static io.grapevine.observability.GrapevineMeter.JOBS_DEAD_DELETED_EARLY;
import static io.grapevine.observability.GrapevineMeter.STORE_COMMITS;
import static io.grapevine.observability.GrapevineMeter.STORE_WRITES;
import static io.grapevine.observability.GrapevineMeter.STORE_WRITES_FAILED;
import static io.grapevine.observability.GrapevineMeter.STORE_WRITES_WAITING;
import static io.grapevine.observability.GrapevineMeter.WORKER_STUCK;

import io.grapevine.coordination.directory.PeerNames;
import io.grapevine.coordination.loop.PeriodicTask;
import io.grapevine.coordination.monitoring.CoordinationListener;
import io.grapevine.coordination.monitoring.JobTracing;
import io.grapevine.coordination.queue.StoredQueue;
import io.grapevine.job.WorkType;
import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.network.NetworkObserver;
import io.grapevine.network.membership.Membership;
import io.grapevine.observability.GrapevineMeter;
import io.grapevine.observability.HostGauges;
import io.grapevine.observability.JobEventLogger;
import io.grapevine.observability.JobMeters;
import io.grapevine.observability.JobTraces;
import io.grapevine.observability.NetworkMeters;
import io.grapevine.observability.PeerGauges;
import io.grapevine.observability.RequesterGauges;
import io.grapevine.observability.Spans;
import io.grapevine.observability.TraceRelay;
import io.grapevine.starter.handlers.FailureEvents;
import io.grapevine.starter.settings.PeerProperties;
import io.grapevine.starter.settings.Role;
import io.grapevine.storage.sql.GroupWriter;
import io.grapevine.work.runner.HandlerCatalog;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.core.instrument.composite.CompositeMeterRegistry;
import io.micrometer.tracing.Tracer;
import io.micrometer.tracing.propagation.Propagator;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;

/** Configures meters, traces and log messages for this process's peer. */
@Configuration(proxyBeanMethods = false)
class ObservabilityConfiguration {

  @Bean
  JobEventLogger grapevineJobLog(PeerNames names, @Nullable EmbeddedDefaults embedded) {
    return new JobEventLogger(names, embedded != null);
  }

  @Bean(initMethod = "start")
  PeriodicTask grapevineJobSummary(JobEventLogger log) {
    return PeriodicTask.every(Duration.ofMinutes(1), "grapevine-job-summary", log::summarise);
  }

  @Bean
  PeerObservers grapevinePeerObservers(
      JobEventLogger log,
      @Nullable Meters meters,
      ObjectProvider<Spans> tracer,
      @Nullable TraceRelay relay,
      @Nullable FailureEvents failures) {
    List<CoordinationListener> listeners = new ArrayList<>(List.of(log));
    JobTracing tracing = JobTracing.NONE;
    Spans spans = tracer.getIfAvailable();
    if (spans != null) {
      JobTraces traces = new JobTraces(spans, log);
      tracing = traces;
      listeners.set(0, traces);
    } else if (relay != null) {
      tracing = relay;
      listeners.add(relay);
    }
    if (meters != null) {
      listeners.addFirst(meters.jobs());
    }
    if (failures != null) {
      listeners.add(failures);
    }
    return new PeerObservers(
        meters == null ? NetworkObserver.NONE : meters.network(), listeners, tracing);
  }

  record Meters(NetworkObserver network, CoordinationListener jobs) {}

  /** Meters need Micrometer, which an application may not have. */
  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(MeterRegistry.class)
  static class MeterConfiguration {
    @Bean
    Meters grapevineMeters(
        ObjectProvider<MeterRegistry> registries,
        HandlerCatalog catalog,
        KeyPair identity,
        Persistence persistence,
        PeerProperties own) {
      Set<WorkType> known = new HashSet<>(own.meteredTypes());
      known.addAll(catalog.concurrency().keySet());
      // An empty composite registry discards all measurements.
      MeterRegistry registry = registries.getIfUnique(CompositeMeterRegistry::new);
      return new Meters(
          new NetworkMeters(registry),
          new JobMeters(registry, identity.peerId(), persistence.network().storeId(), known));
    }

    @Bean(initMethod = "start")
    @Lazy(false)
    @Nullable PeriodicTask grapevineRequesterGauges(
        Peer peer,
        Meters meters,
        PeerProperties own,
        Membership members,
        ObjectProvider<MeterRegistry> registries) {
      if (registries.getIfUnique() == null
          || !own.roles().contains(Role.REQUESTER)
          || !(meters.jobs() instanceof JobMeters jobs)) {
        return null;
      }
      var gauges =
          new RequesterGauges(jobs, peer.coordination(), peer.backend().queues()::all, members);
      return new PeriodicTask("grapevine-gauges", Duration.ofSeconds(10), gauges);
    }

    @Bean
    PeerGauges grapevinePeerGauges(Peer peer) {
      return new PeerGauges(peer.coordination()::snapshot);
    }

    @Bean
    MeterBinder grapevineStuckGauge(Peer peer) {
      return registry -> WORKER_STUCK.gauge(registry, peer.coordination()::stuckThreads);
    }

    @Bean
    MeterBinder grapevineHostGauges(Peer peer) {
      return HostGauges.of(peer.host());
    }

    @Bean
    MeterBinder grapevineStoreMeters(Persistence persistence, Peer peer) {
      return registry -> {
        GroupWriter writer = persistence.database().writer();
        STORE_COMMITS.times(
            registry, writer, it -> it.stats().groups(), it -> it.stats().commitNanos());
        STORE_WRITES.counts(registry, writer, it -> it.stats().writes());
        STORE_WRITES_FAILED.counts(
            registry,
            persistence.database(),
            it -> it.writer().stats().failed() + it.blobs().failedWrites());
        GrapevineMeter.BUCKET_FAILING.gauge(
            registry, () -> peer.store().files().outage().isPresent() ? 1 : 0);
        STORE_WRITES_WAITING.gauge(registry, () -> writer.stats().queued());
        var backend = peer.backend();
        String store = persistence.network().storeId();
        GrapevineMeter.FILES_STORED.gauge(registry, () -> backend.fileUsage().storedBytes(), store);
        GrapevineMeter.FILES_RESULTS.gauge(
            registry, () -> backend.fileUsage().resultBytes(), store);
        GrapevineMeter.FILES_RESULTS_LIMIT.gauge(
            registry, () -> backend.fileUsage().maxResultBytes(), store);
        GrapevineMeter.RESULTS_PROTECTED.gauge(
            registry, () -> backend.fileUsage().protectedBytes(), store);
        GrapevineMeter.RESULTS_PROTECTED_RATIO.gauge(
            registry, () -> backend.fileUsage().protectedRatio(), store);
        GrapevineMeter.FILES_EVICTED.counts(
            registry, backend, it -> it.fileUsage().lost(), "result");
        GrapevineMeter.FILES_EVICTED.counts(
            registry, backend, it -> it.fileUsage().disposed(), "disposable");
        JOBS_DEAD_DELETED_EARLY.counts(
            registry, peer.coordination().store().queue(), StoredQueue::deadJobsDeletedEarly);
        GrapevineMeter.JOBS_RESULTS_DELETED_EARLY.counts(
            registry, peer.coordination().store().queue(), StoredQueue::resultsDeletedEarly);
      };
    }
  }

  /** Traces need Micrometer Tracing, which an application may not have. */
  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(Tracer.class)
  static class TracingConfiguration {
    @Bean
    @Nullable Spans grapevineSpans(
        ObjectProvider<Tracer> tracers, ObjectProvider<Propagator> propagators) {
      Tracer tracer = tracers.getIfUnique();
      Propagator propagator = propagators.getIfUnique();
      return tracer == null || propagator == null ? null : new Spans(tracer, propagator);
    }
  }
}
