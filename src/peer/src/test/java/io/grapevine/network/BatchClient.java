package io.grapevine.network;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.Submission;
import io.grapevine.coordination.tree.JobTrees;
import io.grapevine.job.Content;
import io.grapevine.job.Delivery;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.job.ListTypes;
import io.grapevine.job.WorkType;
import io.grapevine.testing.Runners;
import io.grapevine.testing.Settings;
import io.grapevine.work.WorkHandler;
import io.grapevine.work.runner.HandlerCatalog;
import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Submits batches of {@code echo} items to a requester, and reads what becomes of them. */
record BatchClient(TestPeer requester) {
  static final Duration PATIENCE = Duration.ofMinutes(2);
  private static final WorkType ECHO = new WorkType("echo");

  /** A worker of its own that has so many slots for what the handler does. */
  static TestPeer worker(WorkHandler handler, int slots) throws IOException {
    SortedMap<WorkType, Integer> types = new TreeMap<>(Map.of(ECHO, slots));
    HandlerCatalog catalog = new HandlerCatalog(List.of(handler));
    return TestPeer.of(
        Networks.OWN,
        setup -> setup.worker(Settings.worker(types).config(), Runners.of(catalog, types)));
  }

  JobId submit(int count, Delivery delivery, IntFunction<String> item) {
    return submit(count, delivery, Duration.ofMinutes(1), JobOptions.DEFAULTS, item);
  }

  JobId submit(
      int count,
      Delivery delivery,
      Duration timeout,
      JobOptions options,
      IntFunction<String> item) {
    String items = IntStream.rangeClosed(1, count).mapToObj(item).collect(Collectors.joining("\n"));
    Submission answer =
        requester.coordination.submit(
            new JobRequest(
                ECHO,
                Content.of(ListTypes.ITEMS, items.getBytes(UTF_8)),
                options.toBuilder().timeout(timeout).delivery(delivery).build(),
                "test",
                null));
    assertThat(answer).isInstanceOf(Submission.Accepted.class);
    return ((Submission.Accepted) answer).job().id();
  }

  JobTrees.Counts progress(JobId batch) {
    return requester.counts(batch);
  }

  /** The batch once it is over. */
  Job finished(JobId batch) throws InterruptedException {
    Job job = requester.coordination.await(batch, PATIENCE).orElseThrow();
    assertThat(job.status().isFinal()).as("%s after %s", progress(batch), PATIENCE).isTrue();
    return job;
  }

  /** The result or failure of each item, once the batch is over. */
  Map<Integer, String> results(JobId batch) throws InterruptedException {
    return results(batch, 0);
  }

  /** The same after that of an item, in their order. */
  Map<Integer, String> results(JobId batch, int after) throws InterruptedException {
    Map<Integer, String> byItem = new LinkedHashMap<>();
    for (JobTrees.Ended item : requester.ended(finished(batch).id(), after)) {
      String text =
          item.failure() == null ? item.result().get().bytes().text() : item.failure().toString();
      assertThat(byItem.put(item.place(), text)).as("an earlier end of the same item").isNull();
    }
    return byItem;
  }
}
