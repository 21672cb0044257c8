package io.grapevine.observability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.coordination.monitoring.CoordinationSnapshot;
import io.grapevine.job.Job;
import io.grapevine.job.WorkType;
import io.grapevine.ledger.LedgerStats;
import io.grapevine.libp2p.resources.ResourceLimits;
import io.grapevine.libp2p.resources.ResourceSnapshot;
import io.grapevine.testing.FakeCoordinationService;
import io.grapevine.testing.FakeCoordinationService.Peers;
import io.grapevine.testing.JobStories;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.util.EnumSet;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class GrapevineMeterTest {

  @ParameterizedTest
  @EnumSource(GrapevineMeter.class)
  void metersAreDocumentedAndTheirTagsAreBounded(GrapevineMeter meter) {
    assertThat(meter.meterName()).matches("grapevine(\\.[a-z]+)+");
    assertThat(meter.description()).isNotBlank();
    assertThat(meter.tagNames())
        .isSubsetOf(
            "type",
            "outcome",
            "phase",
            "end",
            "after",
            "reason",
            "kind",
            "cause",
            "direction",
            "protocol",
            "topic",
            "priority",
            "state",
            "owner",
            "machine",
            "version",
            "code",
            "store");
  }

  @Test
  void everyCounterIsAtZeroBeforeItsFirstEvent() {
    MeterRegistry registry = new SimpleMeterRegistry();
    var _ =
        new JobMeters(registry, Peers.SELF, "store", Set.of()).knownTypeTag(new WorkType("echo"));
    var _ = new NetworkMeters(registry);
    // The tags of one are the names of machines. The others read a running total, and
    // exist as soon as they are bound to it.
    Set<GrapevineMeter> elsewhere =
        EnumSet.of(
            GrapevineMeter.MACHINE_ATTEMPTS,
            GrapevineMeter.CALLBACK_ATTEMPTS,
            GrapevineMeter.STORE_WRITES,
            GrapevineMeter.JOBS_DEAD_DELETED_EARLY,
            GrapevineMeter.JOBS_RESULTS_DELETED_EARLY,
            GrapevineMeter.FILES_EVICTED,
            GrapevineMeter.STORE_WRITES_FAILED,
            GrapevineMeter.OUTCOMES_CONFLICTING,
            GrapevineMeter.OUTCOMES_DROPPED,
            GrapevineMeter.LISTENER_FAILURES);

    for (GrapevineMeter meter : GrapevineMeter.values()) {
      if (meter.type() == Meter.Type.COUNTER && !elsewhere.contains(meter)) {
        assertThat(registry.find(meter.meterName()).meters())
            .as(meter.meterName())
            .isNotEmpty()
            .allMatch(series -> series.measure().iterator().next().getValue() == 0);
      }
    }
    assertThat(
            registry
                .get("grapevine.jobs.finished")
                .tags("type", "echo", "kind", "single")
                .counters())
        .hasSize(5);
  }

  @Test
  void undocumentedTagIsRefused() {
    assertThatThrownBy(() -> GrapevineMeter.ATTEMPTS.increment(new SimpleMeterRegistry()))
        .isInstanceOf(IllegalArgumentException.class);
  }

  @Test
  void exportedNamesBeginWithGrapevine() {
    PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    FakeCoordinationService service = new FakeCoordinationService();
    Job job = service.given("echo", "1", Map.of());
    JobStories.start(service, job);
    JobStories.failOver(service, job);
    JobStories.deliver(service, job, 2, "application/json", "{}");
    JobMeters meters = new JobMeters(registry, Peers.SELF, "store", Set.of());
    service.store().history(job.id()).forEach(meters::jobEvent);
    CoordinationSnapshot snapshot =
        new CoordinationSnapshot(1, 2, 11, 3, 4, 5, 6, 7, new LedgerStats(8, 12, 13), 9, 10);
    PeerGauges gauges = new PeerGauges(() -> snapshot);
    HostGauges.of(() -> new ResourceSnapshot(1, 2, 3, 4, 5, 6, 7, 8), ResourceLimits.DEFAULT)
        .bindTo(registry);
    gauges.bindTo(registry);
    NetworkMeters host = new NetworkMeters(registry);
    host.bytesIn(5);

    String text = registry.scrape();

    assertThat(text)
        .contains(
            "grapevine_jobs_finished_total{kind=\"single\",outcome=\"succeeded\",type=\"echo\"}"
                + " 1.0",
            "grapevine_failovers_total{after=\"connection_lost\"} 1.0",
            "grapevine_job_phase_seconds_bucket{phase=\"award\",type=\"echo\",le=\"0.001\"}",
            "grapevine_job_duration_seconds_count{kind=\"single\",outcome=\"succeeded\",type=\"echo\"}"
                + " 1",
            "grapevine_jobs_active 1.0",
            "grapevine_network_bytes_total{direction=\"inbound\"} 5.0")
        .doesNotContain(job.id().toString());
    // A peer's own id is one value of a tag, whereas the ids of other peers would be without bound.
    assertThat(text.replace("store=\"" + Peers.SELF + "\"", "")).doesNotContain("12D3KooW");
    assertThat(text.lines().filter(line -> !line.startsWith("#")))
        .allMatch(line -> line.startsWith("grapevine_"));
  }
}
