package io.grapevine.scheduler;

import static io.grapevine.job.StopSignal.INTERRUPT;
import static io.grapevine.job.StopSignal.KILL;
import static io.grapevine.job.StopSignal.TERMINATE;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.Delivery;
import io.grapevine.job.Failure;
import io.grapevine.job.JobSpec;
import io.grapevine.job.JobStatus;
import io.grapevine.job.StopSignal;
import io.grapevine.testing.JobSamples;
import io.grapevine.testing.Settings;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Long-running work that is cancelled or expires still delivers what it has. */
class GracefulStopTest {
  private static final Failure STOPPED = Failure.ofResult("stopped");
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  @ParameterizedTest
  @EnumSource
  void cancelledJobHasWhatItsWorkerDelivers(StopSignal signal) {
    JobFixture fixture = running().cancel(signal);
    assertThat(fixture.lines()).containsExactly("record StopRequested", signal + " #1");

    fixture.result(1, 1, STOPPED);

    assertThat(fixture.lines()).endsWith("conclude CANCELLED", "acknowledge #1");
    assertThat(fixture.outcome().hasResult()).isTrue();
    assertThat(fixture.result()).isNotNull();
  }

  @Test
  void expiredJobHasWhatItsWorkerDelivers() {
    JobFixture fixture = heardFor(running(), TIMEOUT);
    assertThat(fixture.story()).contains("TERMINATE #1");

    fixture.result(1, 1, STOPPED);

    assertThat(fixture.outcome().status()).isEqualTo(JobStatus.EXPIRED);
    assertThat(fixture.outcome().hasResult()).isTrue();
  }

  @Test
  void interruptedWorkMayGoOnAndSucceed() {
    JobFixture fixture = heardFor(running().cancel(INTERRUPT), Duration.ofMinutes(1));

    assertThat(fixture.result(1, 1).outcome().status()).isEqualTo(JobStatus.SUCCEEDED);
  }

  @Test
  void interruptedWorkIsTerminatedWhenItsTimeIsOver() {
    assertThat(heardFor(running().cancel(INTERRUPT), TIMEOUT).story()).contains("TERMINATE #1");
  }

  @Test
  void signalIsSentOnlyIfItIsStrongerThanTheLast() {
    JobFixture fixture = running().cancel(TERMINATE);

    assertThat(fixture.cancel(TERMINATE).lines()).isEmpty();
    assertThat(fixture.cancel(INTERRUPT).lines()).isEmpty();
    assertThat(fixture.cancel(KILL).lines()).contains("KILL #1");
  }

  @Test
  void cancellationWithoutASignalWaitsForNoWorker() {
    assertThat(running().cancel(TERMINATE).cancel().lines())
        .containsExactly("ended #1 CANCELLED", "conclude CANCELLED", "abandon #1");
  }

  @Test
  void jobThatHasNotBegunOrIsShortEndsAtOnce() {
    assertThat(waiting().award(1).cancel(INTERRUPT).lines()).contains("conclude CANCELLED");
    assertThat(JobFixture.running().cancel(INTERRUPT).lines()).contains("conclude CANCELLED");
  }

  @ParameterizedTest
  @EnumSource
  void signalledJobGoesToNoOtherWorker(StopSignal signal) {
    assertThat(running().cancel(signal).workFailed(1, true).outcome().status())
        .isEqualTo(JobStatus.CANCELLED);

    JobFixture lost = running().cancel(signal).connectionLost(1).during(Duration.ofSeconds(40));

    assertThat(lost.outcome().status()).isEqualTo(JobStatus.CANCELLED);
    assertThat(lost.outcome().hasResult()).isFalse();
  }

  @Test
  void workerThatComesBackGetsTheSignalInPlaceOfThePayload() {
    JobFixture fixture = running().connectionLost(1).cancel(TERMINATE).confirmed(1);

    assertThat(fixture.lines()).containsExactly("TERMINATE #1");
  }

  @Test
  void signalSurvivesARestartOfTheRequester() {
    JobFixture fixture = running().cancel(INTERRUPT).cancel(KILL).restarted(Duration.ofDays(1));

    assertThat(fixture.confirmed(1).lines()).containsExactly("KILL #1");
    assertThat(fixture.result(1, 1, STOPPED).outcome().status()).isEqualTo(JobStatus.CANCELLED);
  }

  @Test
  void workerThatOnlySendsHeartbeatsCannotKeepTheJobOpenForEver() {
    JobFixture fixture = heardFor(running().cancel(TERMINATE), Duration.ofMinutes(59));
    assertThat(fixture.attempts.isOver()).isFalse();

    assertThat(heardFor(fixture, Duration.ofMinutes(2)).outcome().status())
        .isEqualTo(JobStatus.CANCELLED);
  }

  private static JobFixture heardFor(JobFixture fixture, Duration time) {
    Instant end = fixture.now.plus(time);
    while (fixture.now.isBefore(end) && !fixture.attempts.isOver()) {
      fixture.after(Duration.ofSeconds(2)).heartbeat(1);
    }
    return fixture;
  }

  private static JobFixture running() {
    return waiting().award(1).confirmed(1);
  }

  private static JobFixture waiting() {
    JobSpec usual = JobSamples.spec(1, 3, Delivery.AT_LEAST_ONCE);
    return JobFixture.of(
        new JobSpec(
            usual.id(),
            Settings.LONG_RUNNING,
            usual.payload(),
            usual.options().toBuilder().timeout(TIMEOUT).build(),
            null,
            "ada"));
  }
}
