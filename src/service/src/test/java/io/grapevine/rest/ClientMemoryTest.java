package io.grapevine.rest;

import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.awaitility.Awaitility.await;

import io.grapevine.limits.HeapBudget.NoMemoryException;
import java.time.Duration;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class ClientMemoryTest {
  private static final int MB = 1 << 20;

  private final ClientMemory memory = new ClientMemory(12 * MB, Duration.ZERO);

  @Test
  void clientWithManyBodiesLeavesHalfToTheOthers() {
    for (int i = 0; i < 6; i++) {
      memory.await("mallory", MB);
    }

    assertThatExceptionOfType(NoMemoryException.class)
        .isThrownBy(() -> memory.await("mallory", MB));
    memory.await("ann", Long.MAX_VALUE).close();
  }

  @Test
  void unboundedBodyCountsAsHalfTheBudgetAndSmallBodiesAreAlwaysAccepted() {
    memory.open("mallory").growTo(Long.MAX_VALUE);
    memory.open("ann").growTo(Long.MAX_VALUE);

    assertThatExceptionOfType(NoMemoryException.class)
        .isThrownBy(() -> memory.open("bob").growTo(MB));
    memory.open("mallory").growTo(4_000).close();
  }

  @Test
  void bodyThatIsRefusedLeavesItsMemoryToTheOtherAtOnce() {
    ClientMemory.Body first = memory.open("ann").growTo(3 * MB);
    ClientMemory.Body second = memory.open("ann").growTo(3 * MB);

    assertThatExceptionOfType(NoMemoryException.class).isThrownBy(() -> first.growTo(4 * MB));

    assertThatNoException().isThrownBy(() -> second.growTo(14 * MB));
  }

  @Test
  void waitEndsWhenTheClientClosesItsOtherBody() throws Exception {
    ClientMemory patient = new ClientMemory(12 * MB, Duration.ofMinutes(1));
    ClientMemory.Body first = patient.await("ann", 6 * MB);
    var second = new FutureTask<>(() -> patient.await("ann", 6 * MB));
    Thread thread = Thread.ofPlatform().start(second);
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> thread.getState() == Thread.State.TIMED_WAITING);

    first.close();

    second.get(30, TimeUnit.SECONDS).close();
  }
}
