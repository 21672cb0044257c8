package io.grapevine.rest.jobs;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.coordination.store.JobQuery;
import io.grapevine.coordination.store.JobReader;
import io.grapevine.job.Job;
import io.grapevine.job.WorkType;
import io.grapevine.rest.RestTest;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;

class ChangeRendererTest extends RestTest {
  @Autowired JobViews views;

  @Test
  void changeIsReadAndRenderedOnceForAllStreams() {
    Job job = service.given("echo", "1", Map.of());
    List<Object> reads = new ArrayList<>();
    var store =
        (JobReader)
            Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {JobReader.class},
                (_, _, arguments) -> {
                  reads.add(arguments[0]);
                  return Optional.of(job);
                });
    ChangeRenderer renderer = new ChangeRenderer(store, views, JSON);
    JobQuery all = JobQuery.builder(1).build();

    assertThat(
            renderer.render(
                1, job.id(), JobQuery.builder(1).type(new WorkType("other")).build(), "/"))
        .isEmpty();
    String text = renderer.render(1, job.id(), all, "/").orElseThrow();
    assertThat(renderer.render(1, job.id(), all, "/")).containsSame(text);
    assertThat(reads).hasSize(1);

    assertThat(renderer.render(2, job.id(), all, "/")).contains(text);
    assertThat(reads).hasSize(2);
  }
}
