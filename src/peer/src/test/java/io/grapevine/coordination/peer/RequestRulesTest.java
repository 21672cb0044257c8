package io.grapevine.coordination.peer;

import static io.grapevine.testing.CoordinationSamples.SELF;
import static io.grapevine.testing.CoordinationSamples.T0;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.coordination.CoordinationConfig;
import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.Submission;
import io.grapevine.coordination.queue.Queues;
import io.grapevine.job.BackoffPolicy;
import io.grapevine.job.Content;
import io.grapevine.job.Declaration;
import io.grapevine.job.Delivery;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobOptionsBuilder;
import io.grapevine.job.JobSpec;
import io.grapevine.job.ListTypes;
import io.grapevine.job.OptionRules;
import io.grapevine.job.WorkType;
import io.grapevine.job.selection.Comparison;
import io.grapevine.job.selection.Requirement;
import io.grapevine.job.selection.Requirements;
import io.grapevine.testing.CoordinationSamples;
import io.grapevine.testing.JobSamples;
import io.grapevine.testing.PeerSettings;
import io.grapevine.work.DeclaredOptions;
import io.grapevine.work.PayloadInspector;
import io.grapevine.work.WorkContext;
import io.grapevine.work.WorkHandler;
import io.grapevine.work.WorkResult;
import io.grapevine.work.runner.HandlerCatalog;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.json.JsonMapper;

class RequestRulesTest {
  private static final Duration MINUTE = Duration.ofMinutes(1);
  private static final Declaration REMOTE =
      new Declaration(4, BackoffPolicy.of(Duration.ofSeconds(5), null), Duration.ofHours(2), true);
  private static final String ITEM = "{\"model\":\"%s\"}\n";
  private static final Requirement TINY = new Requirement("model", Comparison.EQUALS, "tiny");
  private static final Requirement NEAR = new Requirement("region", Comparison.EQUALS, "eu");

  private static final CoordinationConfig CONFIG = PeerSettings.coordination();

  private final RequestRules admission =
      new RequestRules(
          CONFIG, new HandlerCatalog(List.of(new ModelHandler())), InstantSource.system());

  /** Derives a requirement from its payload. */
  private static final class ModelHandler implements PayloadInspector {
    static final WorkType TYPE = new WorkType("chat");

    @Override
    public WorkType type() {
      return TYPE;
    }

    @Override
    public String description() {
      return "Needs the model that its payload names.";
    }

    @Override
    public String payloadSchema() {
      return "{}";
    }

    @Override
    public String example() {
      return "{}";
    }

    @Override
    public Requirements requirements(Content payload) {
      String model = JsonMapper.shared().readTree(payload.bytes().array()).path("model").asString();
      return new Requirements(
          List.of(new Requirement("model", Comparison.EQUALS, model)), List.of());
    }

    @Override
    public WorkResult run(WorkContext job) {
      return new WorkResult(job.payload());
    }
  }

  private Submission submit(String mediaType, String payload, Requirement... own) {
    return admit(
        new JobRequest(
            ModelHandler.TYPE,
            Content.of(mediaType, payload.getBytes(UTF_8)),
            JobOptions.builder().requirements(new Requirements(List.of(own), List.of())).build(),
            "",
            null));
  }

  private static List<Requirement> hard(Submission answer) {
    assertThat(answer).isInstanceOf(Submission.Accepted.class);
    return ((Submission.Accepted) answer).job().spec().options().requirements().hard();
  }

  @Test
  void modelInPayloadIsRequiredOfTheWorker() {
    String item = ITEM.formatted("tiny");
    assertThat(hard(submit(Content.JSON, item))).containsExactly(TINY);
  }

  @Test
  void requirementsOfTheClientStay() {
    String item = ITEM.formatted("large");
    assertThat(hard(submit(ListTypes.ITEMS, item, TINY))).containsExactly(TINY);
    assertThat(hard(submit(Content.JSON, ITEM.formatted("tiny"), NEAR)))
        .containsExactly(NEAR, TINY);
    Requirement[] all =
        IntStream.range(0, Requirements.MAX_COUNT).mapToObj(_ -> NEAR).toArray(Requirement[]::new);
    assertThat(submit(Content.JSON, item, all))
        .isInstanceOfSatisfying(
            Submission.OutOfRange.class,
            refusal -> assertThat(refusal.field()).isEqualTo("requirements"));
  }

  @Test
  void batchLeavesTheRequirementsOfPayloadsToItsItems() {
    String items = ITEM.formatted("tiny") + ITEM.formatted("tiny") + ITEM.formatted("large");
    assertThat(hard(submit(ListTypes.ITEMS, items))).isEmpty();
    assertThat(hard(submit(ListTypes.ITEMS, items, TINY))).containsExactly(TINY);
  }

  @Test
  void missingOptionsGetTheirDefaults() {
    JobSpec spec = admission.spec(CoordinationSamples.request("x"), JobSamples.job(1));

    assertThat(spec.timeout()).isEqualTo(JobOptions.MAX_TIMEOUT);
    assertThat(spec.maxAttempts()).isEqualTo(CONFIG.defaultAttempts());
  }

  private record Declaring(WorkType type, DeclaredOptions options) implements WorkHandler {
    @Override
    public WorkResult run(WorkContext job) {
      return new WorkResult(job.payload());
    }
  }

  private static JobRequest withDefaults(
      JobOptionsBuilder own, JobOptionsBuilder declared, Queues.Defaults queue) {
    JobRequest request = CoordinationSamples.request("x").withOptions(own.build());
    var handler = new Declaring(request.type(), new DeclaredOptions(declared.build(), List.of()));
    return new RequestRules(CONFIG, new HandlerCatalog(List.of(handler)), InstantSource.system())
        .withDefaults(request, queue);
  }

  @Test
  void optionComesFromTheJobThenFromTheHandlerThenFromTheQueue() {
    BackoffPolicy backoff = new BackoffPolicy(Duration.ofSeconds(3), Duration.ofSeconds(3));

    JobRequest request =
        withDefaults(
            JobOptions.builder().maxAttempts(1),
            JobOptions.builder().maxAttempts(2).attemptTimeout(Duration.ofSeconds(2)),
            new Queues.Defaults(Duration.ofSeconds(3), 3, backoff));

    assertThat(request.options())
        .extracting(JobOptions::maxAttempts, JobOptions::attemptTimeout, JobOptions::backoff)
        .containsExactly(1, Duration.ofSeconds(2), backoff);
  }

  @Test
  void remoteDeclarationReplacesGeneralDefaultsIncludingTheClients() {
    JobOptions general =
        JobOptions.builder().maxAttempts(10).backoff(BackoffPolicy.of(MINUTE, null)).build();
    var request =
        new JobRequest(
            JobSamples.ECHO, JobSamples.content("x"), JobOptions.DEFAULTS, "", null, general);

    assertThat(Declaration.of(underRemote(request))).isEqualTo(REMOTE);
  }

  @Test
  void remoteDeclarationYieldsToTheOptionsOfTheJob() {
    JobOptionsBuilder own =
        JobOptions.withDelivery(Delivery.AT_LEAST_ONCE)
            .maxAttempts(9)
            .attemptTimeout(MINUTE)
            .backoff(BackoffPolicy.of(MINUTE, null));

    JobRequest request =
        withDefaults(
            own, JobOptions.builder().delivery(Delivery.AT_MOST_ONCE), Queues.Defaults.NONE);

    assertThat(Declaration.of(underRemote(request))).isEqualTo(Declaration.of(own.build()));
  }

  @ParameterizedTest
  @CsvSource({"2, 2", "9, 4"})
  void remoteDeclarationYieldsToTheQueueExceptForFewerAttemptsAndAtMostOnce(
      int ofQueue, int expected) {
    var queue = new Queues.Defaults(MINUTE, ofQueue, BackoffPolicy.of(MINUTE, null));

    assertThat(
            Declaration.of(
                underRemote(withDefaults(JobOptions.builder(), JobOptions.builder(), queue))))
        .isEqualTo(new Declaration(expected, queue.backoff(), MINUTE, true));
  }

  @Test
  void remoteDeclarationHoldsForItemsAndRetriesUnlessARetryChangesTheOption() {
    Content items = Content.of(ListTypes.ITEMS, "1\n".getBytes(UTF_8));
    JobSpec batch =
        admission.spec(
            new JobRequest(JobSamples.ECHO, items, JobOptions.DEFAULTS, "", null),
            JobSamples.job(1));
    JobOptions item = OptionRules.forChild(JobOptions.DEFAULTS, batch);
    JobOptions retry = OptionRules.forRetry(item, JobOptions.builder().maxAttempts(9).build());

    assertThat(Declaration.of(underRemote(CoordinationSamples.request("x").withOptions(item))))
        .isEqualTo(REMOTE);
    assertThat(Declaration.of(underRemote(CoordinationSamples.request("x").withOptions(retry))))
        .isEqualTo(new Declaration(9, REMOTE.backoff(), REMOTE.attemptTimeout(), true));
  }

  @Test
  void localDeclarationOfAtMostOnceHoldsFromTheSubmission() {
    JobRequest request =
        withDefaults(
            JobOptions.builder(),
            JobOptions.builder().delivery(Delivery.AT_MOST_ONCE),
            Queues.Defaults.NONE);

    assertThat(request.options().delivery()).isEqualTo(Delivery.AT_MOST_ONCE);
  }

  @Test
  void namingTheDefaultDeliveryDoesNotChangeTheFingerprint() {
    JobRequest plain = CoordinationSamples.request("x").withOptions(JobOptions.DEFAULTS);

    assertThat(
            plain
                .withOptions(JobOptions.withDelivery(Delivery.AT_LEAST_ONCE).build())
                .fingerprint())
        .isEqualTo(plain.fingerprint());
  }

  private JobOptions underRemote(JobRequest request) {
    return admission.spec(request, JobSamples.job(2)).under(REMOTE).options();
  }

  /** The items of a batch and the retry of a job inherit these options, and are checked again. */
  @Test
  void defaultsOfAHandlerStayWithinTheLimitsOfThePeer() {
    Duration tooLong = JobOptions.MAX_TIMEOUT.plusDays(1);
    JobOptionsBuilder declared =
        JobOptions.builder()
            .maxAttempts(CONFIG.maxAttempts() + 1)
            .attemptTimeout(tooLong)
            .backoff(BackoffPolicy.of(tooLong, null));

    JobRequest request = withDefaults(JobOptions.builder(), declared, Queues.Defaults.NONE);

    assertThat(request.options().maxAttempts()).isEqualTo(CONFIG.maxAttempts());
    assertThat(admission.checkOptions(request)).isEmpty();
  }

  @Test
  void attemptsHaveADefaultLimitOnlyIfTheJobHasNoTimeout() {
    assertThat(spec(JobOptions.builder()).options().attemptTimeout())
        .isEqualTo(Duration.ofMinutes(10));
    assertThat(spec(JobOptions.builder().timeout(Duration.ofHours(1))).options().attemptTimeout())
        .isNull();
  }

  @Test
  void defaultTimeoutIsTheLongestForABatch() {
    Content items = Content.of(ListTypes.ITEMS, "1\n".getBytes(UTF_8));
    JobRequest batch = new JobRequest(JobSamples.ECHO, items, JobOptions.DEFAULTS, "", null);
    assertThat(admission.spec(batch, JobSamples.job(1)).timeout())
        .isEqualTo(JobOptions.MAX_TIMEOUT);
  }

  @Test
  void uniqueKeyIsRefusedWithPredecessors() {
    JobId first = JobSamples.job(2);
    assertThat(
            List.of(
                JobOptions.builder().after(List.of(first)),
                JobOptions.builder().afterAny(List.of(first)),
                JobOptions.builder().payloadFrom(first)))
        .allSatisfy(
            options -> assertThat(error(options.uniqueKey("u"), 1)).startsWith("uniqueKey must "));
  }

  @Test
  void schedulingOptionsOutOfRangeAreRefusedByName() {
    Duration day = Duration.ofDays(1);
    assertThat(error(JobOptions.builder().delay(day).runAt(T0), 1)).startsWith("delay must ");
    assertThat(error(JobOptions.builder().runAt(Instant.MAX), 1)).startsWith("runAt must ");
    assertThat(error(JobOptions.builder().delay(day.multipliedBy(4_000)), 1))
        .startsWith("delay must ");
    Duration tooLong = JobOptions.MAX_TIMEOUT.plus(day);
    assertThat(error(JobOptions.builder().backoff(new BackoffPolicy(day, tooLong)), 1))
        .startsWith("backoff must ");
  }

  private JobSpec spec(JobOptionsBuilder options) {
    return admission.spec(
        CoordinationSamples.request("x").withOptions(options.build()), JobSamples.job(1));
  }

  @Test
  void valuesAtTheLimitAreAcceptedAndAboveItRefused() {
    Duration time = JobOptions.MAX_TIMEOUT;

    JobOptions most =
        JobOptions.builder()
            .timeout(time)
            .attemptTimeout(time)
            .maxAttempts(CONFIG.maxAttempts())
            .build();

    assertThat(error(most.toBuilder(), 1)).isEmpty();

    assertThat(error(most.toBuilder().timeout(time.plusNanos(1)), 1)).startsWith("timeout must ");
    assertThat(error(most.toBuilder().attemptTimeout(time.plusNanos(1)), 1))
        .startsWith("attemptTimeout must ");
    assertThat(error(most.toBuilder().maxAttempts(CONFIG.maxAttempts() + 1), 1))
        .startsWith("maxAttempts must ");
  }

  private String error(JobOptionsBuilder options, int size) {
    Content payload = Content.of("a/b", new byte[size]);
    Submission answer = admit(new JobRequest(JobSamples.ECHO, payload, options.build(), "", null));
    return answer instanceof Submission.OutOfRange(String field, String detail)
        ? field + " " + detail
        : "";
  }

  private Submission admit(JobRequest request) {
    JobId id = JobSamples.job(1);
    return admission
        .check(request)
        .orElseGet(
            () ->
                new Submission.Accepted(
                    Job.submitted(
                        new JobEvent.Submitted(id, T0, admission.spec(request, id), SELF))));
  }
}
