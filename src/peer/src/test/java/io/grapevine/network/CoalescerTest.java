package io.grapevine.network;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(20)
class CoalescerTest {
  private static final Duration LONG = Duration.ofHours(1);

  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private final BlockingQueue<List<Integer>> sent = new LinkedBlockingQueue<>();

  @AfterEach
  void stop() {
    threads.shutdownNow();
  }

  @Test
  void singleItemIsSentImmediately() throws InterruptedException {
    Coalescer<Integer> coalescer = new Coalescer<>(threads, _ -> LONG, sent::add);
    assertThat(coalescer.add(1)).isTrue();
    assertThat(sent.poll(10, TimeUnit.SECONDS)).containsExactly(1);
  }

  @Test
  void itemsDuringASendGoOutTogetherAndInOrder() throws InterruptedException {
    CountDownLatch sending = new CountDownLatch(1);
    CountDownLatch mayContinue = new CountDownLatch(1);
    Coalescer<Integer> coalescer =
        new Coalescer<>(
            threads,
            _ -> Duration.ZERO,
            batch -> {
              sent.add(batch);
              sending.countDown();
              awaitQuietly(mayContinue);
            });
    coalescer.add(0);
    sending.await();
    IntStream.range(1, 6).forEach(coalescer::add);
    mayContinue.countDown();
    assertThat(sent.poll(10, TimeUnit.SECONDS)).containsExactly(0);
    assertThat(sent.poll(10, TimeUnit.SECONDS)).containsExactly(1, 2, 3, 4, 5);
  }

  @Test
  void itemsAfterABatchWaitUntilTheNextIsFull() throws InterruptedException {
    Coalescer<Integer> coalescer = new Coalescer<>(threads, _ -> LONG, sent::add);
    coalescer.add(0);
    assertThat(sent.poll(10, TimeUnit.SECONDS)).containsExactly(0);
    List<Integer> crowd = IntStream.rangeClosed(1, Coalescer.MAX_BATCH).boxed().toList();
    crowd.forEach(coalescer::add);
    assertThat(sent.poll(10, TimeUnit.SECONDS)).isEqualTo(crowd);
  }

  @Test
  void itemAfterABatchIsSentAfterTheInterval() throws InterruptedException {
    Coalescer<Integer> coalescer = new Coalescer<>(threads, _ -> Duration.ofMillis(20), sent::add);
    coalescer.add(0);
    assertThat(sent.poll(10, TimeUnit.SECONDS)).containsExactly(0);
    coalescer.add(1);
    assertThat(sent.poll(10, TimeUnit.SECONDS)).containsExactly(1);
  }

  @Test
  void hurryEndsTheInterval() throws InterruptedException {
    Coalescer<Integer> coalescer = new Coalescer<>(threads, _ -> LONG, sent::add);
    coalescer.add(0);
    assertThat(sent.poll(10, TimeUnit.SECONDS)).containsExactly(0);
    coalescer.add(1);
    coalescer.disableDelay();
    assertThat(sent.poll(10, TimeUnit.SECONDS)).containsExactly(1);
  }

  @Test
  void intervalOfOutcomesGrowsWithTheLoadUpToALimit() {
    assertThat(IntStream.of(1, 20, 400).mapToObj(GossipPublisher::intervalAfter))
        .containsExactly(Duration.ofMillis(500), Duration.ofSeconds(1), Duration.ofSeconds(2));
  }

  @Test
  void queueHasALimit() {
    CountDownLatch never = new CountDownLatch(1);
    Coalescer<Integer> coalescer =
        new Coalescer<>(threads, _ -> Duration.ZERO, _ -> awaitQuietly(never));
    int taken = 0;
    while (taken <= 2 * Coalescer.MAX_WAITING && coalescer.add(taken)) {
      taken++;
    }
    assertThat(taken).isBetween(Coalescer.MAX_WAITING, Coalescer.MAX_WAITING + Coalescer.MAX_BATCH);
    never.countDown();
  }

  @Test
  void itemsOfManyThreadsAreSentOnce() throws InterruptedException {
    Coalescer<Integer> coalescer =
        new Coalescer<>(threads, _ -> Duration.ofNanos(100_000), sent::add);
    for (int i = 0; i < 8; i++) {
      int from = i * 100;
      threads.execute(() -> IntStream.range(from, from + 100).forEach(coalescer::add));
    }
    List<Integer> all = new ArrayList<>();
    while (all.size() < 800) {
      List<Integer> batch = sent.poll(10, TimeUnit.SECONDS);
      assertThat(batch).as("of %d", all.size()).isNotNull().hasSizeBetween(1, Coalescer.MAX_BATCH);
      all.addAll(batch == null ? List.of() : batch);
    }
    assertThat(all).containsExactlyInAnyOrderElementsOf(IntStream.range(0, 800).boxed().toList());
  }

  @Test
  void itemsAreRefusedAfterTheThreadsHaveEnded() {
    threads.shutdown();
    assertThat(new Coalescer<Integer>(threads, _ -> LONG, sent::add).add(1)).isFalse();
  }

  private static void awaitQuietly(CountDownLatch latch) {
    try {
      latch.await();
    } catch (InterruptedException over) {
      Thread.currentThread().interrupt();
    }
  }
}
