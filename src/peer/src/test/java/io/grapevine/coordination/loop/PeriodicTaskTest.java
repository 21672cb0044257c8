package io.grapevine.coordination.loop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grapevine.coordination.StoreAccessException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class PeriodicTaskTest {
  private static final Duration LONG = Duration.ofDays(1);
  private final AtomicInteger passes = new AtomicInteger();

  @Test
  void taskSurvivesAnOutOfMemoryError() {
    Runnable work =
        () -> {
          if (passes.incrementAndGet() == 1) {
            throw new OutOfMemoryError("on purpose");
          }
        };
    try (PeriodicTask task = PeriodicTask.every(Duration.ofMillis(1), "survivor", work)) {
      task.start();
      await().until(() -> passes.get() > 2);
      assertThat(PeriodicTask.broken()).doesNotContain("survivor");
    }
  }

  @Test
  void taskThatThrowsOnlyErrorsIsBrokenUntilAPassSucceeds() {
    AtomicBoolean isBroken = new AtomicBoolean(true);
    Runnable work =
        () -> {
          if (isBroken.get()) {
            throw new NoClassDefFoundError("on purpose");
          }
        };
    try (PeriodicTask task = PeriodicTask.every(Duration.ofMillis(5), "hopeless", work)) {
      task.start();
      await().until(() -> PeriodicTask.broken().contains("hopeless"));
      isBroken.set(false);
      await().until(() -> !PeriodicTask.broken().contains("hopeless"));
    }
  }

  @Test
  void outageOfTheStoreDoesNotBreakATask() {
    Runnable work =
        () -> {
          passes.incrementAndGet();
          throw new StoreAccessException("away");
        };
    try (PeriodicTask task = PeriodicTask.every(Duration.ofMillis(1), "patient", work)) {
      task.start();
      await().until(() -> passes.get() > 2 * PeriodicTask.MAX_ERRORS);
      assertThat(PeriodicTask.broken()).doesNotContain("patient");
    }
  }

  @Test
  void wakeEndsThePause() {
    try (PeriodicTask task = PeriodicTask.every(LONG, "sleeper", passes::incrementAndGet)) {
      task.start();
      await().until(() -> passes.get() == 1);
      task.wake();
      await().until(() -> passes.get() == 2);
    }
  }
}
