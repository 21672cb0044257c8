package io.grapevine.worker;

import static io.grapevine.testing.JobSamples.ECHO;
import static io.grapevine.testing.JobSamples.START;
import static io.grapevine.worker.WorkerFixture.SCRAPE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.grapevine.job.WorkType;
import java.time.Instant;
import java.util.Map;
import org.junit.jupiter.api.Test;

class CapacityTest {
  private static final int PROCESSORS = 4;

  @Test
  void typesWithFixedLimitsDoNotShareSlots() {
    Capacity capacity = new Capacity(PROCESSORS, 0, Map.of(ECHO, 3, SCRAPE, 1));
    take(capacity, SCRAPE, 1);
    assertThat(capacity.freeSlots(SCRAPE)).isZero();
    assertThat(capacity.freeSlots(ECHO)).isEqualTo(3);
    assertThat(capacity.areShared(ECHO, SCRAPE)).isFalse();
    assertThatIllegalStateException().isThrownBy(() -> capacity.take(SCRAPE));
    capacity.free(SCRAPE);
    assertThat(capacity.freeSlots(SCRAPE)).isEqualTo(1);
  }

  @Test
  void typesWithAdaptiveLimitsShareTheMachine() {
    Capacity capacity = new Capacity(PROCESSORS, 0, Map.of(ECHO, 0, SCRAPE, 0));
    assertThat(capacity.freeSlots(ECHO)).isEqualTo(PROCESSORS);
    take(capacity, ECHO, 3);
    assertThat(capacity.freeSlots(SCRAPE)).isEqualTo(1);
    take(capacity, SCRAPE, 1);
    assertThat(capacity.freeSlots(ECHO)).isZero();
  }

  @Test
  void typeWithAFixedLimitLeavesTheMachineToOthers() {
    Capacity capacity = new Capacity(PROCESSORS, 0, Map.of(ECHO, 0, SCRAPE, 9));
    take(capacity, SCRAPE, 9);
    assertThat(capacity.freeSlots(ECHO)).isEqualTo(PROCESSORS);
  }

  @Test
  void slotOfATypeThatMostlyWaitsIsASmallPartOfTheMachine() {
    Capacity capacity = new Capacity(PROCESSORS, 0, Map.of(ECHO, 0, SCRAPE, 0));
    Instant now = START;
    while (capacity.limit(SCRAPE) < 4 * PROCESSORS) {
      take(capacity, SCRAPE, capacity.freeSlots(SCRAPE));
      Instant startedAt = now;
      now = now.plusSeconds(1);
      for (int left = capacity.used(SCRAPE); left > 0; left--) {
        Instant end = now;
        capacity.adapt(
            SCRAPE,
            limit -> {
              limit.waiting(1_000, end);
              limit.succeeded(startedAt, 1, capacity.used(SCRAPE), true, end);
            });
      }
    }
    while (capacity.used(SCRAPE) > PROCESSORS) {
      capacity.free(SCRAPE);
    }
    assertThat(capacity.freeSlots(ECHO)).as("a quarter is in use").isEqualTo(3);
  }

  @Test
  void slotThatIsNotUsedCannotBeFreed() {
    Capacity capacity = new Capacity(PROCESSORS, 0, Map.of(ECHO, 3));
    assertThatIllegalStateException().isThrownBy(() -> capacity.free(ECHO));
  }

  @Test
  void unknownTypeHasNoSlots() {
    Capacity capacity = new Capacity(PROCESSORS, 0, Map.of(ECHO, 0));
    assertThat(capacity.freeSlots(new WorkType("other"))).isZero();
  }

  @Test
  void sharedSlotsServeAllTypesWithoutALimitOfTheirOwn() {
    WorkType own = new WorkType("own");
    Capacity capacity = new Capacity(PROCESSORS, 7, Map.of(ECHO, 0, SCRAPE, 0, own, 2));
    take(capacity, ECHO, 5);
    assertThat(capacity.freeSlots(SCRAPE)).isEqualTo(2);
    take(capacity, SCRAPE, 2);
    assertThat(capacity.freeSlots(ECHO)).isZero();
    assertThat(capacity.freeSlots(own)).isEqualTo(2);
  }

  private static void take(Capacity capacity, WorkType type, int slots) {
    for (int slot = 0; slot < slots; slot++) {
      capacity.take(type);
    }
  }
}
