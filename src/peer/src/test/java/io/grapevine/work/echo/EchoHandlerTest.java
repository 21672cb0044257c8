package io.grapevine.work.echo;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.coordination.directory.PayloadError;
import io.grapevine.job.AttemptId;
import io.grapevine.job.Content;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.JobId;
import io.grapevine.job.WorkType;
import io.grapevine.job.data.DurationText;
import io.grapevine.testing.Runners;
import io.grapevine.work.Runs;
import io.grapevine.work.runner.HandlerCatalog;
import io.grapevine.work.runner.HandlerRunner;
import io.grapevine.worker.WorkerEffect.StartRun;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class EchoHandlerTest {
  private static final WorkType ECHO = new WorkType("echo");

  private final HandlerCatalog catalog = new HandlerCatalog(List.of(new EchoHandler(8)));
  private final HandlerRunner runner = Runners.of(catalog, Map.of(ECHO, 8));
  private final Runs heard = new Runs();

  @AfterEach
  void close() {
    runner.close();
  }

  private void start(Content payload, Duration limit) {
    runner.start(
        new StartRun(Runs.assignment(1), ECHO, payload, limit, null, 1, Map.of(), List.of(), false),
        heard);
  }

  private Failure failureOf(String payload, Duration limit) throws InterruptedException {
    start(Runs.json(payload), limit);
    return heard.awaitFailure();
  }

  private Failure failureOf(String payload) throws InterruptedException {
    return failureOf(payload, Duration.ofMinutes(1));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{ \"b\" : 1.50 ,\n\"a\":[] }",
        "7",
        "null",
        "\"text\"",
        "[1,2]",
        "{\"failure\":\"crash\",\"failureRate\":0}",
        "{\"message\": \"hello\", \"delay\": \"PT0.05S\"}"
      })
  void payloadIsReturnedUnchanged(String payload) throws Exception {
    start(Runs.json(payload), Duration.ofMinutes(1));
    assertThat(heard.awaitDone().result()).isEqualTo(Runs.json(payload));
  }

  @Test
  void delayReportsProgress() throws Exception {
    start(Runs.json("{\"delay\": \"PT0.6S\"}"), Duration.ofMinutes(1));
    assertThat(heard.awaitDone().usage().runTime()).isGreaterThanOrEqualTo(Duration.ofMillis(600));
    assertThat(heard.progress()).hasSizeGreaterThan(1);
    assertThat(heard.progress().getLast().percent()).isBetween(1, 99);
  }

  @Test
  void failureIsTheRequestedOne() throws Exception {
    assertThat(failureOf("{\"failure\": \"retryable\"}").retryable()).isTrue();
    assertThat(failureOf("{\"failure\": \"permanent\"}").retryable()).isFalse();
    assertThat(failureOf("{\"failure\": \"crash\"}").detail()).contains("IllegalStateException");
    assertThat(failureOf("{\"failure\": \"hang\"}", Duration.ofMillis(50)).code())
        .isEqualTo(FailureCode.DEADLINE_EXCEEDED);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "5m",
        "300s",
        "300000ms",
        "PT0S",
        "PT5M",
        "PT300S",
        "PT4M59.999S",
        "PT299.5S",
        "PT1M",
        "PT0.000000001S"
      })
  void delayOfUpToFiveMinutesIsValid(String delay) {
    assertThat(DurationText.parse(delay)).isBetween(Duration.ZERO, Duration.ofMinutes(5));
    assertThat(check("{\"delay\": \"" + delay + "\"}")).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "6m",
        "301s",
        "300001ms",
        "1s\\n",
        "PT5M1S",
        "PT301S",
        "PT300.1S",
        "PT1H",
        "P1D",
        "-PT1S",
        "PT",
        "5",
        "",
        "PT1S\\n"
      })
  void invalidDelayIsRefusedByTheSchema(String delay) {
    assertThat(check("{\"delay\": \"" + delay + "\"}"))
        .containsExactly(
            new PayloadError(
                "/delay", "must be an ISO 8601 duration or a time such as 30s, at most 5m"));
  }

  @Test
  void invalidFailureIsRefusedByTheSchema() {
    assertThat(check("{\"failure\": \"odd\"}"))
        .extracting(PayloadError::pointer)
        .containsExactly("/failure");
    assertThat(check("{\"failureRate\": 1.1}"))
        .extracting(PayloadError::pointer)
        .containsExactly("/failureRate");
  }

  private List<PayloadError> check(String payload) {
    return catalog.check(ECHO, Runs.json(payload));
  }

  @ParameterizedTest
  @ValueSource(strings = {"2", "2.0", "2e0"})
  void failFirstFailsOnlyTheGivenNumberOfAttempts(String count) {
    JobId job = JobId.at(1, 2, 3);

    assertThat(
            IntStream.rangeClosed(1, 5)
                .filter(n -> EchoHandler.fails(new AttemptId(job, n), Map.of("failFirst", count))))
        .containsExactly(1, 2);
  }

  @Test
  void failFirstAloneIsARetryableFailure() throws Exception {
    assertThat(failureOf("{\"failFirst\": 1}").retryable()).isTrue();
  }

  @Test
  void failureRateHoldsOverManyAttempts() {
    JobId job = JobId.at(1, 2, 3);
    long unlucky =
        IntStream.rangeClosed(1, 10_000)
            .filter(number -> EchoHandler.isUnlucky(new AttemptId(job, number), 0.3))
            .count();
    assertThat(unlucky).isBetween(2_700L, 3_300L);
    assertThat(EchoHandler.isUnlucky(new AttemptId(job, 1), 0)).isFalse();
    assertThat(EchoHandler.isUnlucky(new AttemptId(job, 1), 1)).isTrue();
  }
}
