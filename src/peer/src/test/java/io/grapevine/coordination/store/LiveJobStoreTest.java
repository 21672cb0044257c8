package io.grapevine.coordination.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.coordination.Caller;
import io.grapevine.coordination.JobPage;
import io.grapevine.coordination.JobQuery;
import io.grapevine.coordination.JobStore;
import io.grapevine.job.Content;
import io.grapevine.job.Delivery;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.Outcome;
import io.grapevine.testing.CoordinationSamples;
import io.grapevine.testing.JobSamples;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class LiveJobStoreTest {
  private final InMemoryJobStore lasting = new InMemoryJobStore();
  private LiveJobStore store = new LiveJobStore(lasting);

  private static JobQuery query(@Nullable JobId before) {
    return new JobQuery(
        Set.of(),
        null,
        null,
        Map.of(),
        null,
        null,
        null,
        before,
        2,
        new JobQuery.Scope.Jobs(),
        Caller.ADMINISTRATOR,
        null,
        null,
        null,
        null,
        null);
  }

  private JobId admit(int number, Delivery delivery) {
    JobSpec spec =
        new JobSpec(
            JobId.at(1_700_000_000_000L + number, number, number),
            JobSamples.ECHO,
            JobSamples.content("secret"),
            JobSamples.OPTIONS.toBuilder().delivery(delivery).build(),
            null,
            "ada");
    store
        .admit(
            new JobEvent.Submitted(spec.id(), JobSamples.START, spec, JobSamples.peer(1)),
            null,
            null)
        .join();
    return spec.id();
  }

  @Test
  void liveJobIsInNoOtherStore() {
    JobId live = admit(1, Delivery.LIVE);
    JobId other = admit(2, Delivery.AT_LEAST_ONCE);
    store.append(new JobEvent.Resumed(live, JobSamples.START, JobSamples.peer(2)), null).join();
    assertThat(store.history(live)).hasSize(2);
    assertThat(lasting.find(live)).isEmpty();
    assertThat(lasting.find(other)).isPresent();
  }

  @Test
  void liveJobThatFinishedFirstIsRemovedAndUnfinishedOnesStay() {
    JobId running = admit(0, Delivery.LIVE);
    JobId first = finish(1, 0);
    JobId second = finish(2, 0);
    for (int number = 3; number <= LiveJobStore.MAX_LIVE_JOBS + 1; number++) {
      finish(number, 0);
    }

    assertThat(store.find(first)).isEmpty();
    assertThat(store.find(second)).isPresent();
    assertThat(store.unfinished()).containsExactly(store.history(running));
  }

  @Test
  void liveJobAboveTheLimitOfBytesStaysUntilTheNextOneEnds() {
    JobId large = finish(1, LiveJobStore.MAX_LIVE_BYTES);
    assertThat(store.result(large)).isPresent();

    finish(2, 0);
    assertThat(store.find(large)).isEmpty();
  }

  private JobId finish(int number, int resultSize) {
    JobId id = admit(number, Delivery.LIVE);
    Content result = Content.of("text/plain", new byte[resultSize]);
    Outcome outcome = CoordinationSamples.succeeded(id, JobSamples.peer(2), result);
    store.append(CoordinationSamples.concluded(outcome), result).join();
    return id;
  }

  @Test
  void listHasBothKindsOfJobsByTime() {
    List<JobId> all = new ArrayList<>();
    for (int number = 1; number <= 9; number++) {
      all.addFirst(admit(number, number % 3 == 0 ? Delivery.LIVE : Delivery.AT_MOST_ONCE));
    }
    List<JobId> listed = new ArrayList<>();
    JobPage page = store.list(query(null));
    while (page.next() != null) {
      assertThat(page.jobs()).hasSize(2);
      page.jobs().stream().map(Job::id).forEach(listed::add);
      page = store.list(query(page.next()));
    }
    page.jobs().stream().map(Job::id).forEach(listed::add);
    assertThat(listed).isEqualTo(all);
  }

  /** A page of a database lacks jobs that have changed while it was read. */
  @Test
  void listSkipsNoJobBehindAShortPage() {
    JobId cursor = admit(2, Delivery.AT_LEAST_ONCE);
    JobStore changing =
        (JobStore)
            Proxy.newProxyInstance(
                JobStore.class.getClassLoader(),
                new Class<?>[] {JobStore.class},
                (_, _, _) -> new JobPage(List.of(), cursor));
    store = new LiveJobStore(changing);
    assertThat(store.list(query(null))).isEqualTo(new JobPage(List.of(), cursor));
    admit(1, Delivery.LIVE);
    JobId newer = admit(3, Delivery.LIVE);
    JobPage page = store.list(query(null));
    assertThat(page.jobs()).extracting(Job::id).containsExactly(newer);
    assertThat(page.next()).isEqualTo(cursor);
  }
}
