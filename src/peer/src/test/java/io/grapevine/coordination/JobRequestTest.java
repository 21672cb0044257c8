package io.grapevine.coordination;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.grapevine.job.Delivery;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobOptionsBuilder;
import io.grapevine.job.Priority;
import io.grapevine.job.selection.Comparison;
import io.grapevine.job.selection.Requirement;
import io.grapevine.job.selection.Requirements;
import io.grapevine.testing.CoordinationSamples;
import io.grapevine.testing.JobSamples;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class JobRequestTest {
  private static final List<Requirement> NEAR =
      List.of(new Requirement("region", Comparison.EQUALS, "eu"));

  @Test
  void keyDependsOnThePayload() {
    assertThat(CoordinationSamples.request("x").key()).isEmpty();
    assertThat(CoordinationSamples.request("x", "k").key())
        .isEqualTo(CoordinationSamples.request("x", "k").key())
        .isNotEqualTo(CoordinationSamples.request("y", "k").key());
  }

  @Test
  void keyOfAnotherClientIsAnotherKey() {
    JobOptions none = JobOptions.DEFAULTS;

    assertThat(key(none, "a", "k")).isNotEqualTo(key(none, "b", "k"));
    assertThat(key(none, "a b", "k")).isNotEqualTo(key(none, "a", "b k"));
  }

  @Test
  void keyDependsOnEachOption() {
    Stream<JobOptionsBuilder> all =
        Stream.of(
            JobOptions.builder(),
            JobOptions.builder().timeout(Duration.ofSeconds(1)),
            JobOptions.builder().labels(Map.of("a", "b")),
            JobOptions.builder().maxAttempts(1),
            JobOptions.builder().uniqueKey("u"),
            JobOptions.builder().after(List.of(JobSamples.job(1))),
            JobOptions.builder().afterAny(List.of(JobSamples.job(1))),
            JobOptions.builder().delivery(Delivery.AT_MOST_ONCE),
            JobOptions.builder().requirements(new Requirements(NEAR, List.of())),
            JobOptions.builder().requirements(new Requirements(List.of(), NEAR)),
            JobOptions.builder().priority(Priority.HIGH),
            JobOptions.builder().attemptTimeout(Duration.ofSeconds(1)),
            JobOptions.builder().workers(Set.of(JobSamples.peer(1))));

    assertThat(all.map(options -> key(options.build(), "c", "k"))).doesNotHaveDuplicates();
  }

  @Test
  void optionsWithoutTimeOrAttemptsAreRefused() {
    assertThatIllegalArgumentException()
        .isThrownBy(JobOptions.builder().timeout(Duration.ZERO)::build);
    assertThatIllegalArgumentException().isThrownBy(JobOptions.builder().maxAttempts(0)::build);
  }

  private static JobRequest.Key key(JobOptions options, String client, String key) {
    return new JobRequest(JobSamples.ECHO, JobSamples.content("x"), options, client, key)
        .key()
        .orElseThrow();
  }
}
