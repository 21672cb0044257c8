package io.grapevine.job;

import static io.grapevine.job.JobOptions.DEFAULTS;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.selection.Comparison;
import io.grapevine.job.selection.Requirement;
import io.grapevine.job.selection.Requirements;
import io.grapevine.testing.JobSamples;
import java.lang.reflect.RecordComponent;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class OptionRulesTest {
  private static final Duration MINUTE = Duration.ofMinutes(1);
  private static final JobId JOB = JobId.at(1, 2, 3);
  private static final JobOptions ALL =
      JobOptions.builder()
          .timeout(MINUTE)
          .labels(Map.of("a", "b"))
          .maxAttempts(2)
          .delivery(Delivery.AT_MOST_ONCE)
          .requirements(
              new Requirements(
                  List.of(new Requirement("gpu", Comparison.EQUALS, "yes")), List.of()))
          .priority(Priority.HIGH)
          .attemptTimeout(MINUTE)
          .workers(Set.of(JobSamples.peer(5)))
          .callback("https://example.com/")
          .runAt(Instant.EPOCH)
          .delay(MINUTE)
          .backoff(new BackoffPolicy(MINUTE, MINUTE))
          .concurrency(new Concurrency("k", 2))
          .after(List.of(JOB))
          .afterAny(List.of(JobId.at(4, 5, 6)))
          .uniqueKey("u")
          .payloadFrom(JobId.at(7, 8, 9))
          .trace(
              TraceParent.parse("00-" + "1".repeat(32) + "-" + "2".repeat(16) + "-01")
                  .orElseThrow())
          .retryOf(JOB)
          .overrides(JobOptions.builder().maxAttempts(2).build())
          .ownDelivery(true)
          .declarable(Set.of(Declaration.Change.BACKOFF))
          .build();

  @Test
  void everyOptionHasARuleForChildrenAndRetries() throws Exception {
    JobOptions merged = OptionRules.withDefaults(DEFAULTS, ALL);

    assertThat(differences(merged, DEFAULTS))
        .as("Each option needs a line in OptionRules, and a value in ALL.")
        .containsAll(
            Stream.of(JobOptions.class.getRecordComponents())
                .map(RecordComponent::getName)
                .toList());
    assertThat(merged).isEqualTo(ALL);
  }

  @Test
  void explicitOptionsOverrideDefaults() throws Exception {
    JobOptions own = JobOptions.builder().maxAttempts(9).build();

    assertThat(differences(OptionRules.withDefaults(own, ALL), ALL)).containsExactly("maxAttempts");
  }

  @Test
  void childInheritsPriorityAndAllowedWorkersButNotAttemptsOrRequirements() throws Exception {
    assertThat(inherited(Content.JSON))
        .contains("labels", "priority", "workers", "trace", "overrides")
        .doesNotContain("maxAttempts", "requirements", "callback", "after", "concurrency");
  }

  @Test
  void batchItemInheritsExecutionOptionsButNotSchedulingOptions() throws Exception {
    assertThat(inherited(ListTypes.ITEMS))
        .contains(
            "workers", "maxAttempts", "attemptTimeout", "delivery", "requirements", "overrides")
        .doesNotContain("timeout", "runAt", "callback", "after", "concurrency", "trace");
  }

  @Test
  void retryTakesOnlyTimeAndAttemptsFromItsChanges() throws Exception {
    assertThat(differences(OptionRules.forRetry(DEFAULTS, ALL), DEFAULTS))
        .containsExactlyInAnyOrder(
            "timeout", "attemptTimeout", "maxAttempts", "backoff", "overrides");
    assertThat(differences(OptionRules.forRetry(ALL, DEFAULTS), ALL))
        .containsExactlyInAnyOrder("delay", "uniqueKey", "trace", "retryOf");
  }

  private static List<String> inherited(String mediaType) throws Exception {
    var parent =
        new JobSpec(
            JOB, new WorkType("echo"), Content.of(mediaType, new byte[] {'1'}), ALL, null, "ada");
    return differences(OptionRules.forChild(DEFAULTS, parent), DEFAULTS);
  }

  private static List<String> differences(JobOptions one, JobOptions other) throws Exception {
    List<String> names = new ArrayList<>();
    for (RecordComponent option : JobOptions.class.getRecordComponents()) {
      if (!Objects.equals(option.getAccessor().invoke(one), option.getAccessor().invoke(other))) {
        names.add(option.getName());
      }
    }
    return names;
  }
}
