package io.grapevine.network;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.coordination.BatchResults;
import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.Submission;
import io.grapevine.job.Content;
import io.grapevine.job.Delivery;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.job.ShareFormat;
import io.grapevine.job.WorkType;
import io.grapevine.job.batch.BatchProgress;
import io.grapevine.job.batch.ItemResult;
import io.grapevine.testing.ItemLines;
import io.grapevine.testing.Runners;
import io.grapevine.testing.Settings;
import io.grapevine.work.WorkHandler;
import io.grapevine.work.runner.HandlerCatalog;
import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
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
                Content.of(ShareFormat.ITEMS_MEDIA_TYPE, items.getBytes(UTF_8)),
                options.toBuilder().timeout(timeout).delivery(delivery).build(),
                "test",
                null));
    assertThat(answer).isInstanceOf(Submission.Accepted.class);
    return ((Submission.Accepted) answer).job().id();
  }

  BatchProgress progress(JobId batch) {
    return requester.coordination.batches().progress(batch).orElseThrow();
  }

  /** The batch once it is over. */
  Job finished(JobId batch) throws InterruptedException {
    Job job = requester.coordination.await(batch, PATIENCE).orElseThrow();
    assertThat(job.status().isFinal()).as("%s after %s", progress(batch), PATIENCE).isTrue();
    return job;
  }

  /** All lines by their items, of which none has two. */
  Map<Integer, String> results(JobId batch) throws InterruptedException {
    return results(batch, 0);
  }

  /** The lines after that of an item, in their order. */
  Map<Integer, String> results(JobId batch, int after) throws InterruptedException {
    Map<Integer, String> byItem = new LinkedHashMap<>();
    BatchResults lines = requester.coordination.batches().results(batch, after).orElseThrow();
    lines.await(PATIENCE);
    Optional<byte[]> block = lines.next();
    while (block.isPresent()) {
      for (String line : new String(block.get(), UTF_8).lines().toList()) {
        String before =
            byItem.put(ItemResult.parse(line.getBytes(UTF_8)).item(), ItemLines.bare(line));
        assertThat(before).as("an earlier line of the same item").isNull();
      }
      lines.await(PATIENCE);
      block = lines.next();
    }
    return byItem;
  }
}
