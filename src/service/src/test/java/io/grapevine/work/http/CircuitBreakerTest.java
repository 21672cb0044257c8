package io.grapevine.work.http;

import static io.grapevine.testing.JobSamples.job;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Lock;
import org.junit.jupiter.api.Test;

class CircuitBreakerTest {
  private final AtomicLong now = new AtomicLong();
  private final CircuitBreaker breaker = new CircuitBreaker(now::get);

  @Test
  void pauseDoublesOnceForJobsThatAreLostTogether() {
    for (int seconds : List.of(1, 2, 4, 8, 16, 30, 30)) {
      breaker.lost(job(1));
      breaker.lost(job(2));
      now.addAndGet(Duration.ofSeconds(seconds).toNanos() - 1);
      assertThat(breaker.isOpen()).isTrue();
      now.incrementAndGet();
      assertThat(breaker.isOpen()).isFalse();
      assertThat(breaker.isClosed()).isFalse();
    }
  }

  @Test
  void jobSuspectedOfACrashRunsAloneUntilItGetsAResponse() {
    Lock running = breaker.lockFor(job(9));
    running.lock();
    try {
      breaker.lost(job(1));
      assertThat(mayStart(2)).isFalse();
      breaker.answered(job(3));
      assertThat(mayStart(2)).isTrue();
      assertThat(mayStart(1)).isFalse();
      breaker.answered(job(1));
      assertThat(mayStart(1)).isTrue();
    } finally {
      running.unlock();
    }
  }

  private boolean mayStart(int number) {
    return breaker.lockFor(job(number)).tryLock();
  }
}
