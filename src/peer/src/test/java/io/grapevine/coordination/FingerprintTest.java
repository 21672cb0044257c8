package io.grapevine.coordination;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.BackoffPolicy;
import io.grapevine.job.Concurrency;
import io.grapevine.job.Content;
import io.grapevine.job.Delivery;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobOptionsBuilder;
import io.grapevine.job.Priority;
import io.grapevine.job.data.Digest;
import io.grapevine.job.selection.Comparison;
import io.grapevine.job.selection.Requirement;
import io.grapevine.job.selection.Requirements;
import io.grapevine.testing.JobSamples;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * Fingerprints are stored, so a change of these digests would answer identical retries with a
 * conflict after an upgrade.
 */
class FingerprintTest {
  private static final Content PAYLOAD = Content.of(Content.JSON, "1".getBytes(UTF_8));

  @Test
  void fingerprintHasOnlyThePresentOptionsByName() {
    String json =
        "[\"echo\",\"application/json\",\"%s\",{\"maxAttempts\":2,\"timeout\":\"PT1M\"}]"
            .formatted(PAYLOAD.digest().hex());

    assertThat(of(JobOptions.builder().timeout(Duration.ofMinutes(1)).maxAttempts(2)))
        .isEqualTo(Digest.of(json.getBytes(UTF_8)));
  }

  @Test
  void fingerprintOfTheOptionsOfTheFirstReleaseNeverChanges() {
    Duration minute = Duration.ofMinutes(1);
    JobOptionsBuilder all =
        JobOptions.builder()
            .timeout(minute)
            .labels(Map.of("a", "b"))
            .maxAttempts(2)
            .delivery(Delivery.AT_MOST_ONCE)
            .requirements(
                new Requirements(
                    List.of(new Requirement("gpu", Comparison.EQUALS, "yes")), List.of()))
            .priority(Priority.HIGH)
            .attemptTimeout(minute)
            .workers(Set.of(JobSamples.peer(5), JobSamples.peer(6)))
            .callback("https://example.com/")
            .runAt(Instant.EPOCH)
            .delay(minute)
            .backoff(new BackoffPolicy(minute, minute))
            .concurrency(new Concurrency("k", 2))
            .after(List.of(JobId.at(1, 2, 3)))
            .afterAny(List.of(JobId.at(4, 5, 6)))
            .uniqueKey("u")
            .payloadFrom(JobId.at(7, 8, 9));

    assertThat(of(all).hex())
        .isEqualTo("d9d69c29e30aeb2a2c58172d978daabfbe57d5350aff5033eaa393217f7fdb34");
  }

  @Test
  void fingerprintDistinguishesAnAbsentOptionFromTheStringNull() {
    assertThat(of(JobOptions.builder().uniqueKey("null"))).isNotEqualTo(of(JobOptions.builder()));
  }

  private static Digest of(JobOptionsBuilder options) {
    return new JobRequest(JobSamples.ECHO, PAYLOAD, options.build(), "ada", "key").fingerprint();
  }
}
