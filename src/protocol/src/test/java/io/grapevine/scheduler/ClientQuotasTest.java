package io.grapevine.scheduler;

import static io.grapevine.testing.JobSamples.START;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;

class ClientQuotasTest {
  private final ClientQuotas quotas = new ClientQuotas(new ClientLimits(5, 10, 3, 2));

  @Test
  void burstIsAllowedAndThenTheRate() {
    for (int i = 0; i < 3; i++) {
      assertThat(tryUse(START)).isTrue();
    }
    assertThat(quotas.of("a", START).rate.untilNext(START)).isEqualTo(Duration.ofMillis(100));
    assertThat(tryUse(START.plusMillis(99))).isFalse();
    assertThat(tryUse(START.plusMillis(100))).isTrue();
    assertThat(tryUse(START.plusMillis(100))).isFalse();
  }

  @Test
  void longPauseAllowsNoMoreThanTheBurst() {
    Instant later = START.plusSeconds(1_000);
    tryUse(START);
    for (int i = 0; i < 3; i++) {
      assertThat(tryUse(later)).isTrue();
    }
    assertThat(tryUse(later)).isFalse();
  }

  @Test
  void clientWithoutOpenJobsIsForgotten() {
    quotas.of("a", START).open++;
    quotas.of("b", START).open++;
    quotas.leave("b");
    assertThat(quotas.of("c", START).name).isEqualTo("c");
    assertThat(quotas.of("a", START).open).as("a still has a job open").isOne();
  }

  @Test
  void clientsAboveTheLimitShareOneAccount() {
    quotas.of("a", START).open++;
    quotas.of("b", START).open++;
    quotas.of("c", START).open++;
    assertThat(quotas.of("d", START).open).isOne();
  }

  private boolean tryUse(Instant now) {
    return quotas.of("a", now).rate.tryUse(now);
  }
}
