package io.grapevine.storage.sql;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.storage.sql.WriteQueue.Waiting;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
class WriteQueueTest {
  private final WriteQueue queue = new WriteQueue(1_000, 1 << 20);

  @Test
  void lazyWriteIsGroupedWithTheNextAwaitedWrite() throws Exception {
    Waiting first = behind();
    Waiting second = behind();
    Waiting third = awaited();
    offer(first, second, third);

    assertThat(queue.next(false)).containsExactly(first, second, third);
    assertThat(queue.size()).isZero();
  }

  @Test
  void awaitedWriteCompletesTheGroup() throws Exception {
    try (ExecutorService writer = Executors.newVirtualThreadPerTaskExecutor()) {
      for (int round = 0; round < 100; round++) {
        Waiting behind = behind();
        Waiting awaited = awaited();
        offer(behind);
        Future<List<Waiting>> group = writer.submit(() -> queue.next(false));
        offer(awaited);

        List<Waiting> taken = group.get(10, TimeUnit.SECONDS);
        if (taken.size() == 1) {
          assertThat(taken).containsExactly(behind);
          assertThat(queue.next(false)).containsExactly(awaited);
        } else {
          assertThat(taken).containsExactly(behind, awaited);
        }
      }
    }
  }

  @Test
  void lazyWriteIsFlushedAloneAfterItsDelay() throws Exception {
    Waiting alone = behind();
    offer(alone);

    assertThat(queue.next(false)).containsExactly(alone);
  }

  @Test
  void groupIsFlushedAfterTheShortestDelayOfItsWrites() throws Exception {
    Waiting before = new Waiting(_ -> {}, 1, Duration.ofDays(1), new CompletableFuture<>());
    Waiting lazy = behind();
    Waiting after = new Waiting(_ -> {}, 1, Duration.ofDays(1), new CompletableFuture<>());
    offer(before, lazy, after);

    assertThat(queue.next(false)).containsExactly(before, lazy, after);
  }

  @Test
  void urgentWriteOvertakesAFullQueueAndGoesAlone() throws Exception {
    Waiting huge = new Waiting(_ -> {}, 1 << 20, Duration.ZERO, new CompletableFuture<>());
    Waiting urgent = awaited();
    offer(huge);
    assertThat(queue.offer(urgent, 1)).isFalse();

    assertThat(queue.offerUrgent(urgent)).isTrue();

    assertThat(queue.next(false)).containsExactly(urgent);
    assertThat(queue.next(false)).containsExactly(huge);
    queue.close();
    assertThat(queue.offerUrgent(urgent)).isFalse();
  }

  @Test
  void lagIsHowLongTheOldestWriteHasWaitedBeyondItsDelay() {
    assertThat(queue.lag()).isZero();
    long since = System.nanoTime() - Duration.ofDays(3).toNanos();

    offer(new Waiting(_ -> {}, 1, Duration.ofDays(1), new CompletableFuture<>(), since), awaited());

    assertThat(queue.lag()).hasDays(2);
  }

  @Test
  void closedQueueReturnsLazyWritesAtOnce() throws Exception {
    Waiting alone = behind();
    offer(alone);
    queue.close();

    assertThat(queue.next(false)).containsExactly(alone);
    assertThat(queue.next(false)).isEmpty();
  }

  private void offer(Waiting... all) {
    for (Waiting each : all) {
      assertThat(queue.offer(each, 1)).isTrue();
    }
  }

  private static Waiting awaited() {
    return new Waiting(_ -> {}, 1, Duration.ZERO, new CompletableFuture<>());
  }

  private static Waiting behind() {
    return new Waiting(_ -> {}, 1, GroupWriter.LAZY, new CompletableFuture<>());
  }
}
