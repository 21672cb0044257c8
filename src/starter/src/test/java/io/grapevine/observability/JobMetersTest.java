package io.grapevine.observability;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.coordination.monitoring.CoordinationListener.Dropped;
import io.grapevine.job.AttemptEnd;
import io.grapevine.job.AttemptId;
import io.grapevine.job.Content;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.ListTypes;
import io.grapevine.job.Outcome;
import io.grapevine.job.WorkType;
import io.grapevine.job.selection.ReservationId;
import io.grapevine.testing.FakeCoordinationService;
import io.grapevine.testing.FakeCoordinationService.Peers;
import io.grapevine.testing.JobSamples;
import io.grapevine.testing.JobStories;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class JobMetersTest {
  private final MeterRegistry registry = new SimpleMeterRegistry();
  private final JobMeters meters =
      new JobMeters(registry, Peers.SELF, "store", Set.of(new WorkType("echo")));
  private final FakeCoordinationService service = new FakeCoordinationService();

  @Test
  void eachPhaseOfAJobIsTimed() {
    Story story = new Story("echo");
    story.awarded(1, 60);
    story.started(1, 100);
    story.ended(1, AttemptEnd.SUCCEEDED, 600);
    story.succeeded(1, 601);

    assertThat(phase("award")).isEqualTo(60);
    assertThat(phase("start")).isEqualTo(40);
    assertThat(phase("result")).isEqualTo(500);
    assertThat(
            registry
                .get("grapevine.job.duration")
                .tag("outcome", "succeeded")
                .timer()
                .totalTime(TimeUnit.MILLISECONDS))
        .isEqualTo(601);
    assertThat(count("grapevine.jobs.finished", "outcome", "succeeded")).isEqualTo(1);
    assertThat(count("grapevine.attempts", "end", "succeeded")).isEqualTo(1);
  }

  @Test
  void failOversAreCountedByCause() {
    Story story = new Story("echo");
    story.awarded(1, 30);
    story.started(1, 40);
    story.ended(1, AttemptEnd.CONNECTION_LOST, 50);
    story.awarded(2, 60);
    story.ended(2, AttemptEnd.DIAL_FAILED, 70);

    assertThat(count("grapevine.failovers", "after", "connection_lost")).isEqualTo(1);
    assertThat(count("grapevine.failovers", "after", "dial_failed")).isZero();
    assertThat(count("grapevine.attempts", "end", "dial_failed")).isEqualTo(1);
    assertThat(registry.get("grapevine.job.phase").tag("phase", "award").timer().count())
        .as("only the first choice")
        .isEqualTo(1);
  }

  @Test
  void resumedJobIsTimedFromItsSubmission() {
    Job job = service.given("echo", "1", Map.of());
    JobStories.succeed(service, job, "application/json", "{}");
    List<JobEvent> history = service.store().history(job.id());
    meters.jobResumed(history.subList(0, 1));
    history.subList(1, history.size()).forEach(meters::jobEvent);

    assertThat(registry.get("grapevine.job.duration").timer().count()).isEqualTo(1);
    assertThat(registry.find("grapevine.job.phase").tag("phase", "award").timer()).isNull();
  }

  @Test
  void refusalsOutcomesAndLossesAreCountedByKind() {
    Job job = service.given("echo", "1", Map.of());
    JobStories.refuse(service, job);
    service.store().history(job.id()).forEach(meters::jobEvent);
    meters.eventDropped(Dropped.GOSSIP);
    meters.invariantBroken("something");
    meters.outcomesHeard(
        List.of(((JobEvent.Concluded) service.store().history(job.id()).getLast()).outcome()));

    assertThat(count("grapevine.refusals", "reason", "unsuitable")).isEqualTo(1);
    assertThat(count("grapevine.events.dropped", "kind", "gossip")).isEqualTo(1);
    assertThat(registry.get("grapevine.invariants.broken").counter().count()).isEqualTo(1);
    assertThat(count("grapevine.outcomes.heard", "outcome", "refused")).isEqualTo(1);
  }

  @Test
  void batchesAndChildrenAreCountedApartFromSingleJobs() {
    new Story("echo");
    JobSpec single = service.given("echo", "1", Map.of()).spec();
    JobSpec batch = ofBatch(single, single.id());
    JobSpec child = ofBatch(service.given("echo", "1", Map.of()).spec(), batch.id());
    for (JobSpec spec : List.of(batch, child, child)) {
      meters.jobEvent(new JobEvent.Submitted(spec.id(), JobStories.NOW, spec, Peers.SELF));
    }

    assertThat(count("grapevine.jobs.submitted", "kind", "single")).isEqualTo(1);
    assertThat(count("grapevine.jobs.submitted", "kind", "batch")).isEqualTo(1);
    assertThat(count("grapevine.jobs.submitted", "kind", "child")).isEqualTo(2);
  }

  private static JobSpec ofBatch(JobSpec spec, JobId batch) {
    return batch.equals(spec.id())
        ? spec.withPayload(Content.of(ListTypes.ITEMS, new byte[] {'1'}))
        : new JobSpec(spec.id(), spec.type(), spec.payload(), spec.options(), batch, "ada");
  }

  @Test
  void failuresOfAWorkTypeAreAtZeroFromItsFirstJob() {
    new Story("new");

    assertThat(
            registry
                .get("grapevine.jobs.finished")
                .tags("type", "new", "kind", "single", "outcome", "failed")
                .counter()
                .count())
        .isZero();
  }

  @Test
  void typesBeyondTheLimitAreCountedTogether() {
    for (int i = 0; i < JobMeters.MAX_OTHER_TYPES + 2; i++) {
      new Story("made-up-" + i);
    }
    new Story("made-up-0");
    new Story("echo");

    assertThat(count("grapevine.jobs.submitted", "type", "made-up-0")).isEqualTo(2);
    assertThat(count("grapevine.jobs.submitted", "type", "other")).isEqualTo(2);
    assertThat(count("grapevine.jobs.submitted", "type", "echo")).isEqualTo(1);
  }

  @Test
  void jobWithAnUnknownStartIsCountedButNotTimed() {
    Job job = service.given("echo", "1", Map.of());
    JobStories.succeed(service, job, "application/json", "{}");
    List<JobEvent> history = service.store().history(job.id());
    history.subList(1, history.size()).forEach(meters::jobEvent);

    assertThat(count("grapevine.jobs.finished", "outcome", "succeeded")).isEqualTo(1);
    assertThat(registry.find("grapevine.job.duration").timer()).isNull();
  }

  @Test
  void phaseTimersHaveBucketsUpToADay() {
    new Story("echo").awarded(1, 7);

    var timer = registry.get("grapevine.job.phase").tag("phase", "award").timer();
    assertThat(timer.takeSnapshot().histogramCounts())
        .anyMatch(it -> it.bucket(TimeUnit.DAYS) == 1);
  }

  private double phase(String name) {
    return registry
        .get("grapevine.job.phase")
        .tag("phase", name)
        .timer()
        .totalTime(TimeUnit.MILLISECONDS);
  }

  private double count(String meter, String tag, String value) {
    return registry.get(meter).tag(tag, value).counters().stream()
        .mapToDouble(Counter::count)
        .sum();
  }

  /** One job; times are milliseconds since its submission. */
  private final class Story {
    private final Job job;

    Story(String type) {
      job = service.given(type, "1", Map.of());
      meters.jobEvent(service.store().history(job.id()).getFirst());
    }

    private Instant at(long millis) {
      return job.submittedAt().plusMillis(millis);
    }

    void awarded(int number, long millis) {
      JobId id = job.id();
      meters.jobEvent(
          new JobEvent.Awarded(
              id,
              at(millis),
              new AttemptId(id, number),
              Peers.numbered(number),
              ReservationId.NONE,
              JobSamples.TOKEN,
              JobSamples.SLOT_ORIGIN,
              List.of(),
              false,
              null));
    }

    void started(int number, long millis) {
      meters.jobEvent(
          new JobEvent.AttemptStarted(job.id(), at(millis), new AttemptId(job.id(), number), true));
    }

    void ended(int number, AttemptEnd end, long millis) {
      meters.jobEvent(
          new JobEvent.AttemptEnded(
              job.id(), at(millis), new AttemptId(job.id(), number), end, "", null));
    }

    void succeeded(int number, long millis) {
      Outcome outcome =
          JobStories.succeeded(job, new AttemptId(job.id(), number), number, job.spec().payload());
      meters.jobEvent(new JobEvent.Concluded(job.id(), at(millis), outcome));
    }
  }

  @Test
  void attemptsAreCountedByTypeAndBadInputIsNoFailureOfAMachine() {
    var _ = meters.machineTag(Peers.numbered(1), "attic");
    var _ = meters.machineTag(Peers.numbered(2), "cellar");
    Story story = new Story("mail");
    story.awarded(1, 10);
    story.ended(1, AttemptEnd.WORK_FAILED, 20);
    story.awarded(2, 30);
    Failure badInput = Failure.permanent(FailureCode.INPUT_REJECTED, "That is no address.");
    JobId id = story.job.id();
    meters.jobEvent(
        new JobEvent.AttemptEnded(
            id, story.at(40), new AttemptId(id, 2), AttemptEnd.WORK_FAILED, "", badInput));

    assertThat(count("grapevine.attempts", "type", "mail")).isEqualTo(2);
    assertThat(count("grapevine.machine.attempts", "outcome", "failed")).isEqualTo(1);
    assertThat(count("grapevine.machine.attempts", "machine", "cellar")).isZero();
  }
}
