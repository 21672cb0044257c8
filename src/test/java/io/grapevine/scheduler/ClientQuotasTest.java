package io.grapevine.scheduler;

import static io.grapevine.testing.JobSamples.START;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.scheduler.ClientQuotas.Answer;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;

class ClientQuotasTest {
  private static final int OPEN = 5;

  private final ClientQuotas quotas = new ClientQuotas(new ClientLimits(OPEN, 10, 3, 2));

  @Test
  void burstIsAllowedAndThenTheRate() {
    for (int i = 0; i < 3; i++) {
      assertThat(enter("a", START)).isEqualTo(new Answer.Entered("a"));
    }
    assertThat(enter("a", START)).isEqualTo(new Answer.TooFast(Duration.ofMillis(100)));
    assertThat(enter("a", START.plusMillis(99))).isInstanceOf(Answer.TooFast.class);
    assertThat(enter("a", START.plusMillis(100))).isInstanceOf(Answer.Entered.class);
    assertThat(enter("a", START.plusMillis(100))).isInstanceOf(Answer.TooFast.class);
  }

  @Test
  void longPauseAllowsNoMoreThanTheBurst() {
    Instant later = START.plusSeconds(1_000);
    enter("a", START);
    for (int i = 0; i < 3; i++) {
      assertThat(enter("a", later)).isInstanceOf(Answer.Entered.class);
    }
    assertThat(enter("a", later)).isInstanceOf(Answer.TooFast.class);
  }

  @Test
  void openJobsOfAClientAreLimited() {
    for (int i = 0; i < OPEN; i++) {
      assertThat(enter("a", START.plusSeconds(i))).isInstanceOf(Answer.Entered.class);
    }
    Instant later = START.plusSeconds(60);
    assertThat(enter("a", later)).isEqualTo(new Answer.TooManyOpen());
    assertThat(enter("b", later)).as("another one").isInstanceOf(Answer.Entered.class);
    quotas.leave("a");
    assertThat(enter("a", later)).isInstanceOf(Answer.Entered.class);
  }

  @Test
  void clientWithoutOpenJobsIsForgotten() {
    enter("a", START);
    enter("b", START);
    quotas.leave("b");
    Instant later = START.plusSeconds(1);
    assertThat(enter("c", later)).isEqualTo(new Answer.Entered("c"));
    assertThat(quotas.size()).isEqualTo(2);
    assertThat(enter("a", later)).as("a still has a job open").isEqualTo(new Answer.Entered("a"));
  }

  @Test
  void clientsAboveTheLimitShareOneAccount() {
    enter("a", START);
    enter("b", START);
    assertThat(enter("c", START)).isEqualTo(new Answer.Entered(""));
    assertThat(enter("d", START)).isEqualTo(new Answer.Entered(""));
    assertThat(enter("e", START)).isEqualTo(new Answer.Entered(""));
    assertThat(enter("f", START)).isInstanceOf(Answer.TooFast.class);
    assertThat(quotas.size()).isEqualTo(3);
  }

  @Test
  void unknownAccountIsIgnored() {
    quotas.leave("unknown");
    assertThat(quotas.size()).isZero();
  }

  private Answer enter(String client, Instant now) {
    return quotas.enter(client, now);
  }
}
