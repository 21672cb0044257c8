package io.grapevine.work.runner;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.AttemptId;
import io.grapevine.job.BatchItem;
import io.grapevine.job.Client;
import io.grapevine.job.Content;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.ShareFormat;
import io.grapevine.job.batch.ItemResult;
import io.grapevine.job.data.Bytes;
import io.grapevine.testing.ItemLines;
import io.grapevine.testing.PeerSettings;
import io.grapevine.testing.Runners;
import io.grapevine.work.Runs;
import io.grapevine.work.WorkException;
import io.grapevine.work.WorkResult;
import io.grapevine.worker.Assignment;
import io.grapevine.worker.WorkerEffect.StartRun;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ShareRunnerTest {
  private static final int MAX_RESULT_SIZE = 4_000;
  private static final Assignment SHARE = Runs.assignment(1);

  private final Runs heard = new Runs();
  private final AtomicReference<@Nullable HandlerRunner> made = new AtomicReference<>();

  @AfterEach
  void close() {
    HandlerRunner runner = made.get();
    if (runner != null) {
      runner.close();
    }
  }

  private HandlerRunner start(TestHandler handler, String... payloads) {
    return start(SHARE, handler, payloads);
  }

  private HandlerRunner start(Assignment share, TestHandler handler, String... payloads) {
    List<BatchItem> items = new ArrayList<>();
    for (String payload : payloads) {
      items.add(new BatchItem(items.size() + 5, 2, Bytes.wrap(payload.getBytes(UTF_8))));
    }
    return start(share, handler, ShareFormat.encode(items));
  }

  private HandlerRunner start(TestHandler handler, Content share) {
    return start(SHARE, handler, share);
  }

  private HandlerRunner start(Assignment share, TestHandler handler, Content payload) {
    HandlerRunner runner =
        Runners.of(
            new HandlerCatalog(List.of(handler)),
            Map.of(TestHandler.TYPE, 2),
            new RunnerConfig(
                PeerSettings.spool(),
                MAX_RESULT_SIZE,
                Duration.ofSeconds(2),
                Duration.ofNanos(1),
                2));
    made.set(runner);
    runner.start(
        new StartRun(
            share,
            TestHandler.TYPE,
            payload,
            Duration.ofMinutes(1),
            new Client("ada", share.requester()),
            share.attempt().number()),
        heard);
    return runner;
  }

  private List<String> lines() throws InterruptedException {
    Content result = heard.awaitDone().result();
    assertThat(result.mediaType()).isEqualTo(ShareFormat.RESULT_MEDIA_TYPE);
    return new String(result.bytes().array(), UTF_8).lines().map(ItemLines::bare).toList();
  }

  @Test
  void linesOfItemsThatRanEndWithTheirRunTime() throws Exception {
    start(TestHandler.of(job -> new WorkResult(job.payload())), "1");

    assertThat(heard.awaitDone().result().bytes().text())
        .matches("\\{\"item\":5,\"result\":1,\"runTime\":\"PT[0-9.]+S\"}\n");
  }

  @Test
  void eachItemHasALine() throws Exception {
    start(TestHandler.of(job -> new WorkResult(job.payload())), "{\"a\":1}", "[]", "\"x\"");
    assertThat(lines())
        .containsExactly(
            "{\"item\":5,\"result\":{\"a\":1}}",
            "{\"item\":6,\"result\":[]}",
            "{\"item\":7,\"result\":\"x\"}");
    assertThat(heard.progress()).last().hasToString("Progress[percent=100, message=3 of 3 items]");
  }

  @Test
  void failedItemDoesNotEndTheShare() throws Exception {
    start(
        TestHandler.of(
            job ->
                switch (job.payloadTree().asString()) {
                  case "bad" -> throw WorkException.badInput("it is bad");
                  case "later" -> throw WorkException.retryable("not now");
                  case "crash" -> throw new IllegalStateException("oh");
                  default -> new WorkResult(job.payload());
                }),
        "\"bad\"",
        "\"later\"",
        "\"crash\"",
        "\"good\"");
    List<String> lines = lines();
    assertThat(lines.get(0)).contains("INPUT_REJECTED", "\"retryable\":false", "it is bad");
    assertThat(lines.get(1)).contains("WORK_FAILED", "\"retryable\":true", "not now");
    assertThat(lines.get(2)).contains("IllegalStateException", "\"retryable\":true");
    assertThat(lines.get(3)).isEqualTo("{\"item\":8,\"result\":\"good\"}");
  }

  @Test
  void itemSeesTheSubmitterOfItsShare() throws Exception {
    start(TestHandler.of(job -> WorkResult.json(job.submitter().orElseThrow().name())), "1");
    assertThat(lines()).containsExactly("{\"item\":5,\"result\":\"ada\"}");
  }

  @Test
  void eachItemIsCheckedByTheSchema() throws Exception {
    start(TestHandler.withSchema("{\"type\":\"number\"}", "1"), "1", "\"x\"", "2");
    List<String> lines = lines();
    assertThat(lines.get(0)).isEqualTo("{\"item\":5,\"result\":1}");
    assertThat(lines.get(1)).contains("INPUT_REJECTED", "schema of test");
    assertThat(lines.get(2)).isEqualTo("{\"item\":7,\"result\":2}");
  }

  @Test
  void eachItemHasAJobIdOfItsOwn() throws Exception {
    Set<AttemptId> names = ConcurrentHashMap.newKeySet();
    start(
        TestHandler.of(
            job -> {
              names.add(job.attempt());
              return new WorkResult(job.payload());
            }),
        "1",
        "2",
        "3");
    assertThat(lines()).hasSize(3);
    assertThat(names).hasSize(3).allMatch(name -> name.number() == 2);
  }

  @Test
  void attemptOfTheShareCountsForEachItem() throws Exception {
    Set<AttemptId> names = ConcurrentHashMap.newKeySet();
    TestHandler handler =
        TestHandler.of(
            job -> {
              names.add(job.attempt());
              return new WorkResult(job.payload());
            });
    start(Runs.assignment(1), handler, "1");
    lines();
    close();
    start(Runs.assignment(2), handler, "1");
    lines();
    assertThat(names).extracting(AttemptId::number).containsExactlyInAnyOrder(2, 3);
    assertThat(names).extracting(AttemptId::job).containsOnly(names.iterator().next().job());
  }

  @Test
  void itemsThatDoNotFitHaveNoLine() throws Exception {
    String tenth = "\"" + "x".repeat(MAX_RESULT_SIZE / 10) + "\"";
    start(TestHandler.of(job -> new WorkResult(job.payload())), tenth, tenth, tenth);
    List<String> lines = lines();
    assertThat(lines.get(0)).contains("\"result\":");
    assertThat(lines.get(1)).contains("\"result\":");
    assertThat(lines).hasSize(2);
  }

  @Test
  void itemThatHasToWaitDoesNotHoldTheOthersUp() throws Exception {
    start(
        TestHandler.of(
            job -> {
              if (job.payloadTree().asInt() == 1) {
                job.pause(Duration.ofMinutes(5));
              }
              return new WorkResult(job.payload());
            }),
        "1",
        "2");
    assertThat(lines())
        .containsExactly("{\"item\":5,\"deferred\":\"PT300S\"}", "{\"item\":6,\"result\":2}");
  }

  @Test
  void resultMayTakeMostOfTheRoomOfAShare() throws Exception {
    start(TestHandler.of(job -> WorkResult.json("x".repeat(job.payloadTree().asInt()))), "3200");
    assertThat(lines().getFirst()).contains("\"result\"");
  }

  @Test
  void itemThatHangsIsStoppedAndTheOthersAreGivenBack() throws Exception {
    start(
        TestHandler.of(
            job -> {
              if (job.payloadTree().asInt() == 2) {
                new CountDownLatch(1).await();
              }
              return new WorkResult(job.payload());
            }),
        "2",
        "3");

    assertThat(lines())
        .satisfiesExactly(line -> assertThat(line).contains("\"item\":5", "DEADLINE_EXCEEDED"));
  }

  @Test
  void limitForAllEndsTheShareAndIsItsLastLine() throws Exception {
    start(
        TestHandler.of(
            job -> {
              if (job.payloadTree().asInt() > 1) {
                throw WorkException.throttled("slow down").after(Duration.ofSeconds(3));
              }
              return new WorkResult(job.payload());
            }),
        "1",
        "2",
        "3");

    Content result = heard.awaitDone().result();

    assertThat(ItemResult.throttling(result))
        .contains(new Failure(FailureCode.THROTTLED, "slow down", true, Duration.ofSeconds(3)));
    assertThat(ItemResult.begun(result)).isEqualTo(1);
    assertThat(ShareFormat.lines(result)).hasSize(2);
  }

  @Test
  void itemWithATooLargeResultFails() throws Exception {
    start(
        TestHandler.of(job -> WorkResult.of("text/plain", new byte[MAX_RESULT_SIZE * 3 / 4])),
        "1",
        "2");
    assertThat(lines()).allMatch(line -> line.contains("\"retryable\":false"));
  }

  @Test
  void stopEndsTheCurrentItem() throws Exception {
    CountDownLatch entered = new CountDownLatch(1);
    HandlerRunner runner =
        start(
            TestHandler.of(
                job -> {
                  entered.countDown();
                  new CountDownLatch(1).await();
                  return new WorkResult(job.payload());
                }),
            "1",
            "2");
    entered.await();
    runner.stop(SHARE);
    assertThat(heard.awaitFailure().code()).isEqualTo(FailureCode.CANCELLED);
  }

  @Test
  void malformedShareIsRefused() throws Exception {
    start(
        TestHandler.of(job -> new WorkResult(job.payload())),
        Content.of(ShareFormat.MEDIA_TYPE, "hello".getBytes(UTF_8)));
    Failure failure = heard.awaitFailure();
    assertThat(failure.code()).isEqualTo(FailureCode.INPUT_REJECTED);
    assertThat(failure.retryable()).isFalse();
  }
}
