package io.grapevine.network.requesters;

import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Paces a background thread: a tick each second, and one in ten seconds after half a minute with
 * nothing to do. Any thread may {@link #wake} it; the other methods are for that thread.
 */
final class Ticks {
  static final Duration INTERVAL = Duration.ofSeconds(1);

  private static final Duration IDLE_INTERVAL = Duration.ofSeconds(10);
  private static final int TICKS_UNTIL_IDLE = 30;

  private final Semaphore wakeUps = new Semaphore(0);
  private int idleTicks;

  /** Makes the next tick come at once. */
  void wake() {
    wakeUps.release();
  }

  /** Notes that this tick has found work, which may have to be repeated. */
  void noteBusy() {
    idleTicks = 0;
  }

  /** Waits for the next tick. */
  void await() throws InterruptedException {
    Duration pause = idleTicks < TICKS_UNTIL_IDLE ? INTERVAL : IDLE_INTERVAL;
    boolean isWoken = wakeUps.tryAcquire(pause.toNanos(), TimeUnit.NANOSECONDS);
    idleTicks = isWoken ? 0 : Math.min(idleTicks + 1, TICKS_UNTIL_IDLE);
    wakeUps.drainPermits();
  }
}
