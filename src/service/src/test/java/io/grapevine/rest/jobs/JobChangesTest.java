package io.grapevine.rest.jobs;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.Job;
import io.grapevine.testing.FakeCoordinationService;
import io.grapevine.testing.JobStories;
import java.util.Map;
import org.junit.jupiter.api.Test;

class JobChangesTest {
  private final FakeCoordinationService service = new FakeCoordinationService();
  private final JobChanges changes = new JobChanges(service, service);

  @Test
  void changesOfOneJobCountAsItsLatest() {
    Job first = service.given("echo", "1", Map.of());
    Job second = service.given("echo", "2", Map.of());

    JobStories.start(service, first);
    JobStories.fail(service, second);
    JobStories.failOver(service, first);

    long all = changes.count();
    assertThat(changes.after(0))
        .containsExactly(Map.entry(second.id(), all - 3), Map.entry(first.id(), all));
    assertThat(changes.after(all - 3)).containsOnlyKeys(first.id());
    assertThat(changes.after(all)).isEmpty();
  }

  @Test
  void droppedChangesAreReported() {
    Job job = service.given("echo", "1", Map.of());

    for (int i = 0; i <= JobChanges.KEPT; i++) {
      JobStories.fail(service, job);
    }

    assertThat(changes.after(0)).isNull();
    assertThat(changes.after(1)).containsOnlyKeys(job.id());
  }

  @Test
  void eventIdOfAnotherRunIsUnknown() {
    JobStories.fail(service, service.given("echo", "1", Map.of()));

    assertThat(changes.changeOf(changes.eventId(1))).isEqualTo(1);
    assertThat(changes.changeOf(changes.eventId(2))).as("not yet").isEqualTo(-1);
    assertThat(changes.changeOf(new JobChanges(service, service).eventId(1))).isEqualTo(-1);
    assertThat(changes.changeOf("1")).isEqualTo(-1);
    assertThat(changes.changeOf(null)).isEqualTo(-1);
  }
}
