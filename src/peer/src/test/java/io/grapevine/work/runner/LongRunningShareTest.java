package io.grapevine.work.runner;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grapevine.coordination.JobRunner.RunListener;
import io.grapevine.job.BatchItem;
import io.grapevine.job.Content;
import io.grapevine.job.Failure;
import io.grapevine.job.Progress;
import io.grapevine.job.ShareFormat;
import io.grapevine.job.StopSignal;
import io.grapevine.job.Usage;
import io.grapevine.job.batch.ItemResult;
import io.grapevine.job.data.Bytes;
import io.grapevine.testing.PeerSettings;
import io.grapevine.testing.Runners;
import io.grapevine.work.JobContext;
import io.grapevine.work.Runs;
import io.grapevine.work.WorkException;
import io.grapevine.work.WorkResult;
import io.grapevine.worker.Assignment;
import io.grapevine.worker.WorkerEffect.StartRun;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A share with the items 1 to 3. On a loaded machine its time may be over before the second item,
 * so the tests either act on the first one, or begin with a log that says where the share is.
 */
class LongRunningShareTest {
  private static final Assignment SHARE = Runs.assignment(1);
  private static final Duration PATIENCE = Duration.ofMinutes(1);
  private static final StartRun START =
      new StartRun(
          SHARE,
          TestHandler.TYPE,
          ShareFormat.encode(IntStream.of(1, 2, 3).mapToObj(LongRunningShareTest::item).toList()),
          Duration.ofHours(1),
          null);

  private final Runs heard = new Runs();
  private final Requester requester = new Requester();
  private final List<HandlerRunner> runners = new ArrayList<>();
  private final List<String> calls = new CopyOnWriteArrayList<>();
  private final CountDownLatch end = new CountDownLatch(1);
  @TempDir private Path logs;

  @AfterEach
  void close() {
    runners.forEach(HandlerRunner::close);
  }

  @Test
  void longItemGoesOnAndTheItemsBehindItAreGivenBack() throws Exception {
    runner(this::waitForTheEnd).start(START, requester);

    awaitAhead("2 DEFERRED", "3 DEFERRED");
    end.countDown();

    assertThat(result()).containsExactly("2 DEFERRED", "3 DEFERRED", "1 SUCCEEDED");
    assertThat(calls).containsExactly("1");
  }

  @Test
  void linesAreSentAgainOnANewStream() {
    HandlerRunner runner = runner(this::waitForTheEnd);
    runner.start(START, requester);
    awaitAhead("2 DEFERRED", "3 DEFERRED");

    requester.ahead.setLength(0);
    runner.reconnected(SHARE);

    awaitAhead("2 DEFERRED", "3 DEFERRED");
  }

  @Test
  void signalLetsNoFurtherItemBegin() throws Exception {
    HandlerRunner runner = runner(this::waitForTheEnd);
    runner.start(START, requester);

    runner.signal(SHARE, StopSignal.INTERRUPT);
    end.countDown();

    assertThat(result()).contains("1 SUCCEEDED");
    assertThat(calls).containsExactly("1");
  }

  @Test
  void failureOfTheMachineCostsOnlyOneItemAnAttempt() throws Exception {
    runner(
            _ -> {
              throw WorkException.retryable("the disk is full");
            })
        .start(START, requester);

    assertThat(result()).filteredOn(line -> line.endsWith("RETRYABLE")).hasSize(1);
  }

  @Test
  void longItemIsResumedAfterARestartAndItsShareKeepsItsLines() throws Exception {
    HandlerRunner before = runner(this::waitForTheEnd);
    before.start(START, requester);
    awaitAhead("2 DEFERRED", "3 DEFERRED");
    await().atMost(PATIENCE).until(() -> !calls.isEmpty());
    before.close();
    end.countDown();

    runner(this::waitForTheEnd).resume(START, requester);

    assertThat(result()).containsExactly("2 DEFERRED", "3 DEFERRED", "1 SUCCEEDED");
    assertThat(calls).containsExactly("1", "1 resumed");
  }

  @Test
  void resumedShareRunsOnlyTheItemThatWasUnderWay() throws Exception {
    logFirstItem(true);
    end.countDown();

    runner(this::waitForTheEnd).resume(START, requester);

    assertThat(result()).contains("1 SUCCEEDED", "2 SUCCEEDED");
    assertThat(calls).containsExactly("2 resumed");
  }

  @Test
  void shareThatWasBetweenTwoItemsDeliversWhatItHas() throws Exception {
    logFirstItem(false);

    runner(this::waitForTheEnd).resume(START, requester);

    assertThat(result()).containsExactly("1 SUCCEEDED");
    assertThat(calls).isEmpty();
  }

  @Test
  void shareWhoseResultWasLostInACrashMakesItAgainFromItsLog() throws Exception {
    end.countDown();
    runner(this::waitForTheEnd).start(START, requester);
    List<String> lost = result();
    calls.clear();

    runner(this::waitForTheEnd).resume(START, requester);

    assertThat(result()).isEqualTo(lost);
    assertThat(calls).isEmpty();
  }

  @Test
  void logsOfSharesThatDoNotRunAreDeleted() {
    logFirstItem(true);

    ShareLog.deleteOthers(logs, Set.of(SHARE));
    assertThat(logs).isNotEmptyDirectory();
    ShareLog.deleteOthers(logs, Set.of());
    assertThat(logs).isEmptyDirectory();
  }

  private void logFirstItem(boolean hasSecondBegun) {
    ShareLog log = new ShareLog(logs, SHARE);
    log.add(ItemResult.succeeded(1, Runs.json("\"Å\"")));
    if (hasSecondBegun) {
      assertThat(log.begin()).isTrue();
    }
    log.close();
  }

  private WorkResult waitForTheEnd(JobContext job) throws InterruptedException {
    calls.add(job.payload().bytes().text() + (job.isResumed() ? " resumed" : ""));
    end.await();
    return new WorkResult(job.payload());
  }

  private HandlerRunner runner(TestHandler.Work work) {
    runners.add(
        Runners.of(
            new HandlerCatalog(List.of(TestHandler.longRunning(work))),
            Map.of(TestHandler.TYPE, 1),
            RunnerConfig.of(PeerSettings.spool(), logs)));
    return runners.getLast();
  }

  private static BatchItem item(int number) {
    return new BatchItem(number, 1, Bytes.wrap(Integer.toString(number).getBytes(UTF_8)));
  }

  private List<String> result() throws InterruptedException {
    return kinds(heard.awaitDone().result().bytes().text());
  }

  private void awaitAhead(String... lines) {
    await().atMost(PATIENCE).until(() -> kinds(requester.ahead.toString()).equals(List.of(lines)));
  }

  private static List<String> kinds(String lines) {
    return lines
        .lines()
        .map(line -> ItemResult.parse(line.getBytes(UTF_8)))
        .map(line -> line.item() + " " + line.kind())
        .toList();
  }

  private final class Requester implements RunListener {
    @SuppressWarnings("JdkObsolete") // two threads use it
    final StringBuffer ahead = new StringBuffer();

    @Override
    public void written(Assignment assignment, String mediaType, long position, Bytes piece) {
      if (position == ahead.length()) {
        ahead.append(piece.text());
      }
    }

    @Override
    public void progressed(Assignment assignment, Progress progress) {}

    @Override
    public void completed(
        Assignment assignment, Content result, Usage usage, @Nullable Failure failure) {
      heard.completed(assignment, result, usage, failure);
    }

    @Override
    public void failed(Assignment assignment, Failure failure) {
      heard.failed(assignment, failure);
    }
  }
}
