package io.grapevine.observability;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.coordination.Submission;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.testing.FakeCoordinationService;
import io.grapevine.testing.FakeCoordinationService.Peers;
import io.grapevine.testing.JobStories;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class RequestMetersTest {
  private final SimpleMeterRegistry registry = new SimpleMeterRegistry();
  private final JobMeters meters = new JobMeters(registry, Peers.SELF, "store", Set.of());
  private final FakeCoordinationService service = new FakeCoordinationService();

  @Test
  void refusedRequestsAreCountedByReason() {
    Job job = service.given("echo", "1", Map.of());
    meters.requestAnswered(new Submission.Accepted(job));
    meters.requestAnswered(new Submission.QueueFull(Duration.ofSeconds(1)));
    meters.requestAnswered(new Submission.OverQuota("too many", Duration.ofSeconds(1)));
    meters.requestAnswered(new Submission.OverQuota("too fast", Duration.ofSeconds(1)));

    assertThat(count("grapevine.requests.refused", "reason", "queue_full")).isEqualTo(1);
    assertThat(count("grapevine.requests.refused", "reason", "over_quota")).isEqualTo(2);
    assertThat(count("grapevine.requests.refused")).isEqualTo(3);
  }

  @Test
  void resumedJobsAreCountedByTheirFormerRequester() {
    Job job = service.given("echo", "1", Map.of());
    List<JobEvent> history = new ArrayList<>(service.store().history(job.id()));
    meters.jobResumed(history);
    history.add(new JobEvent.Resumed(job.id(), JobStories.NOW, Peers.numbered(7)));
    meters.jobResumed(history);

    assertThat(count("grapevine.jobs.resumed", "owner", "own")).isEqualTo(1);
    assertThat(count("grapevine.jobs.resumed", "owner", "other")).isEqualTo(1);
  }

  private double count(String name, String... tags) {
    return registry.get(name).tags(tags).counters().stream().mapToDouble(Counter::count).sum();
  }
}
