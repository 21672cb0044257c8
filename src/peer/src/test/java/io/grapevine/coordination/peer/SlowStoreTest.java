package io.grapevine.coordination.peer;

import static io.grapevine.testing.CoordinationSamples.request;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grapevine.coordination.BulkSubmission;
import io.grapevine.coordination.StoreFault;
import io.grapevine.coordination.Submission;
import io.grapevine.coordination.store.JobStore;
import io.grapevine.job.JobId;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A peer gives a slow store no more work than it must. */
@Tag("slow")
class SlowStoreTest {
  private static final int WAITERS = 20;

  private final AtomicInteger reads = new AtomicInteger();
  private final AtomicInteger pollsForAll = new AtomicInteger();
  private volatile boolean isBehind;
  private volatile boolean hasLostItsJobs;
  private final PeerFixture bench =
      new PeerFixture(PeerFixture.bounds(1_000, Duration.ZERO), setup -> setup.store(store()));

  @AfterEach
  void stop() {
    bench.close();
  }

  @Test
  void storeThatIsBehindGetsNoNewJobsButStillAnswersRepeatedRequests() {
    bench.submit(request("x", "key"));
    Submission slow = Submitter.unavailable(StoreFault.SLOW);

    isBehind = true;
    assertThat(bench.peer.submit(request("x"))).isEqualTo(slow);
    assertThat(bench.peer.submitAll(List.of(request("x"))))
        .isEqualTo(new BulkSubmission.Refused(0, slow));
    assertThat(bench.peer.submit(request("x", "key"))).isInstanceOf(Submission.Repeated.class);

    isBehind = false;
    assertThat(bench.peer.submit(request("x"))).isInstanceOf(Submission.Accepted.class);
  }

  @Test
  void waitersShareOnePollWhichNoticesAChangeWithoutANotification() {
    List<JobId> jobs = Stream.generate(() -> bench.submit("x").id()).limit(WAITERS).toList();
    reads.set(0);
    var clients = Executors.newVirtualThreadPerTaskExecutor();
    var answers =
        jobs.stream()
            .map(id -> clients.submit(() -> bench.peer.await(id, Duration.ofHours(1))))
            .toList();
    clients.shutdown();

    await().until(() -> pollsForAll.get() >= 3);
    assertThat(reads).hasValue(WAITERS);

    hasLostItsJobs = true;
    await().until(clients::isTerminated);
    assertThat(answers).allMatch(answer -> answer.resultNow().isEmpty());
  }

  private JobStore store() {
    JobStore real = new HeldStore();
    return (JobStore)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {JobStore.class},
            (_, method, arguments) ->
                switch (method.getName()) {
                  case "isBehind" -> isBehind;
                  case "find" -> {
                    reads.incrementAndGet();
                    yield hasLostItsJobs ? Optional.empty() : method.invoke(real, arguments);
                  }
                  case "unfinishedAmong" -> {
                    if (((List<?>) arguments[0]).size() == WAITERS) {
                      pollsForAll.incrementAndGet();
                    }
                    yield hasLostItsJobs ? Set.of() : method.invoke(real, arguments);
                  }
                  default -> method.invoke(real, arguments);
                });
  }
}
