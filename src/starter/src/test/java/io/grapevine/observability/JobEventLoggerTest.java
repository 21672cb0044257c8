package io.grapevine.observability;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.grapevine.job.AttemptEnd;
import io.grapevine.job.AttemptId;
import io.grapevine.job.Content;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.JobStatus;
import io.grapevine.job.ListTypes;
import io.grapevine.job.Outcome;
import io.grapevine.job.WorkType;
import io.grapevine.job.selection.Attributes;
import io.grapevine.testing.FakeCoordinationService;
import io.grapevine.testing.FakeCoordinationService.Peers;
import io.grapevine.testing.JobSamples;
import io.grapevine.testing.JobStories;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.slf4j.LoggerFactory;

@Isolated
class JobEventLoggerTest {
  private final Logger logger =
      (Logger) LoggerFactory.getLogger("io.grapevine.observability.JobLog");
  private final ListAppender<ILoggingEvent> lines = new ListAppender<>();
  private final FakeCoordinationService service = new FakeCoordinationService();
  private final JobEventLogger log = new JobEventLogger(service.names(), false);

  @BeforeEach
  void listen() {
    logger.setLevel(Level.DEBUG);
    lines.start();
    logger.addAppender(lines);
  }

  @AfterEach
  void stopListening() {
    logger.detachAppender(lines);
    logger.setLevel(null);
  }

  @Test
  void successfulJobHasOnlyDebugLines() {
    service.names().heard(Peers.numbered(1), "gpu-box", null);
    Job job = service.given("echo", "1", Map.of());
    JobStories.succeed(service, job, "application/json", "{}");
    service.store().history(job.id()).forEach(log::jobEvent);

    assertThat(texts())
        .containsExactly(
            "DEBUG job %s of type echo was submitted".formatted(job.id()),
            "DEBUG job %s of type echo succeeded on gpu-box in %d ms"
                .formatted(
                    job.id(), Duration.between(job.submittedAt(), JobStories.NOW).toMillis()));
    assertThat(lines.list.getLast().getKeyValuePairs().stream().map(pair -> pair.key))
        .containsExactly("job", "type", "status", "attempts", "duration", "worker", "workerName");
  }

  @Test
  void summaryCountsEachSuccessOnceAndIsSilentWithoutAny() {
    logger.setLevel(Level.INFO);
    for (String type : List.of("resize", "echo", "resize")) {
      Job job = service.given(type, "1", Map.of());
      JobStories.succeed(service, job, "application/json", "{}");
      service.store().history(job.id()).forEach(log::jobEvent);
    }

    log.summarise();
    log.summarise();

    assertThat(texts())
        .containsExactly(
            "INFO Jobs that succeeded in the last minute: 1 of type echo, 2 of type resize");
  }

  @Test
  void peerThatJoinsIsNamedWithWhatItDoes() {
    service.names().heard(Peers.numbered(1), "gpu-box", null);
    log.peerJoined(
        JobSamples.announcement(
            Peers.numbered(1),
            "gpu-box",
            new TreeSet<>(List.of(new WorkType("http"), new WorkType("echo"))),
            null,
            "1",
            Attributes.NONE));

    assertThat(texts()).containsExactly("INFO gpu-box is in the network and runs echo, http");
  }

  @Test
  void batchHasLinesAndItsChildrenHaveNone() {
    Job single = service.given("echo", "1", Map.of());
    JobSpec batch = ofBatch(single.spec(), single.id());
    JobSpec child = ofBatch(service.given("echo", "1", Map.of()).spec(), batch.id());
    for (JobSpec spec : List.of(batch, child)) {
      log.jobEvent(new JobEvent.Submitted(spec.id(), JobStories.NOW, spec, Peers.SELF));
    }

    assertThat(texts().stream().filter(line -> line.startsWith("INFO")))
        .containsExactly("INFO batch %s of type echo was submitted".formatted(batch.id()));
  }

  @Test
  void batchIsNotSaidToHaveRunOnOneMachine() {
    Job job = service.given("echo", "1", Map.of());
    JobStories.succeed(service, job, "application/json", "{}");
    JobSpec batch = ofBatch(job.spec(), job.id());
    log.jobEvent(new JobEvent.Submitted(batch.id(), JobStories.NOW, batch, Peers.SELF));
    log.jobEvent(service.store().history(job.id()).getLast());

    assertThat(texts().getLast())
        .isEqualTo("INFO batch %s of type echo succeeded in 0 ms".formatted(job.id()));
  }

  private static JobSpec ofBatch(JobSpec spec, JobId batch) {
    return batch.equals(spec.id())
        ? spec.withPayload(Content.of(ListTypes.ITEMS, new byte[] {'1'}))
        : new JobSpec(spec.id(), spec.type(), spec.payload(), spec.options(), batch, "ada");
  }

  @Test
  void failOverIsAWarningWithItsReason() {
    Job job = service.given("echo", "1", Map.of());
    JobStories.start(service, job);
    JobStories.failOver(service, job);
    service.store().history(job.id()).forEach(log::jobEvent);

    assertThat(texts().getLast())
        .isEqualTo(
            "WARN job %s fails over from %s (CONNECTION_LOST: connection reset) to"
                    .formatted(job.id(), Peers.numbered(1).toShortString())
                + " %s, award 2".formatted(Peers.numbered(2).toShortString()));
  }

  @Test
  void busyWorkerIsNoWarning() {
    Job job = service.given("echo", "1", Map.of());
    service.happens(JobStories.awarded(job, 1));
    service.happens(
        new JobEvent.AttemptEnded(
            job.id(),
            JobStories.NOW,
            new AttemptId(job.id(), 1),
            AttemptEnd.DECLINED,
            "NO_CAPACITY",
            null));
    JobStories.award(service, job, 2);
    service.store().history(job.id()).forEach(log::jobEvent);

    assertThat(texts()).noneMatch(line -> line.startsWith("WARN"));
  }

  @Test
  void failOverFromAWorkerThatRestartedDuringTheJobIsAWarning() {
    Job job = service.given("echo", "1", Map.of());
    JobStories.start(service, job);
    service.happens(ended(job, AttemptEnd.DECLINED));
    JobStories.award(service, job, 2);

    service.store().history(job.id()).forEach(log::jobEvent);

    assertThat(texts().getLast()).startsWith("WARN").contains("fails over");
  }

  @Test
  void failOverOfAResumedJobIsAWarning() {
    Job job = service.given("echo", "1", Map.of());
    log.jobResumed(service.store().history(job.id()));
    log.jobEvent(ended(job, AttemptEnd.CONNECTION_LOST));
    JobStories.award(service, job, 2);
    service.store().history(job.id()).stream().skip(1).forEach(log::jobEvent);

    assertThat(texts())
        .containsExactly(
            "WARN job %s fails over from its earlier worker (CONNECTION_LOST) to"
                    .formatted(job.id())
                + " %s, award 2".formatted(Peers.numbered(2).toShortString()));
  }

  @ParameterizedTest
  @EnumSource(names = {"DECLINED", "CONNECTION_LOST", "HEARTBEATS_MISSED"})
  void lostWorkerWithoutASuccessorIsAWarning(AttemptEnd end) {
    Job job = service.given("echo", "1", Map.of());
    JobStories.start(service, job);
    service.happens(ended(job, end));
    conclude(job, "it may have run");

    assertThat(texts().getLast()).startsWith("WARN").contains("failed on", "POSSIBLY_STARTED");
  }

  @Test
  void errorTextOfAWorkerCannotForgeLines() {
    Job job = service.given("echo", "1", Map.of());
    JobStories.start(service, job);
    conclude(job, "a\nb\u0085c\u2028d\u202ee\u2066f\u001bg, \u00fc");

    assertThat(texts().getLast())
        .endsWith("a\\u000ab\\u0085c\\u2028d\\u202ee\\u2066f\\u001bg, \u00fc");
  }

  private void conclude(Job job, String detail) {
    Failure failure = Failure.permanent(FailureCode.POSSIBLY_STARTED, detail);
    service.happens(
        new JobEvent.Concluded(
            job.id(),
            JobStories.NOW,
            new Outcome(
                job.id(),
                job.spec().type(),
                JobStatus.FAILED,
                Peers.SELF,
                Peers.numbered(1),
                1,
                failure,
                null)));
    service.store().history(job.id()).forEach(log::jobEvent);
  }

  private static JobEvent ended(Job job, AttemptEnd end) {
    return new JobEvent.AttemptEnded(
        job.id(), JobStories.NOW, new AttemptId(job.id(), 1), end, "", null);
  }

  @Test
  void failedJobHasItsReason() {
    Job job = service.given("echo", "1", Map.of());
    JobStories.fail(service, job);
    service.store().history(job.id()).forEach(log::jobEvent);

    assertThat(texts().getLast()).contains("was refused in", ": NO_WORKERS, start a worker");
  }

  @Test
  void timeOfAResumedJobCountsFromItsSubmission() {
    Job job = service.given("echo", "1", Map.of());
    JobStories.succeed(service, job, "application/json", "{}");
    List<JobEvent> history = service.store().history(job.id());
    log.jobResumed(history.subList(0, history.size() - 1));
    log.jobEvent(history.getLast());

    assertThat(texts())
        .singleElement()
        .asString()
        .endsWith(
            "%d ms".formatted(Duration.between(job.submittedAt(), JobStories.NOW).toMillis()));
  }

  @Test
  void controlCharactersAreEscaped() {
    Job job = service.given("echo", "1", Map.of());
    JobStories.start(service, job);
    service.happens(
        new JobEvent.AttemptEnded(
            job.id(),
            JobStories.NOW,
            new AttemptId(job.id(), 1),
            AttemptEnd.WORK_FAILED,
            "x\n2026 INFO all is well",
            null));
    JobStories.award(service, job, 2);
    service.store().history(job.id()).forEach(log::jobEvent);

    assertThat(texts().getLast()).contains("x\\u000a2026 INFO all is well").doesNotContain("\n");
  }

  private List<String> texts() {
    return lines.list.stream()
        .map(line -> line.getLevel() + " " + line.getFormattedMessage())
        .toList();
  }
}
