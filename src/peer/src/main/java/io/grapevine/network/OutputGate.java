package io.grapevine.network;

import java.io.IOException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Lets a handler write output no faster than the other side reads it, and leaves room in the queue
 * of the channel for other messages.
 */
final class OutputGate {
  private static final int WAITING_MAX = AttemptExchange.QUEUE_MAX / 2;

  private final Semaphore room = new Semaphore(WAITING_MAX);

  /**
   * Waits until the queue has room for another piece.
   *
   * @param isOver whether the channel has ended, so that nothing leaves the queue any more
   * @return the message, which makes room again when it leaves the queue
   */
  Supplier<AttemptExchange.Outbound> enter(
      AttemptExchange.Outbound outbound, BooleanSupplier isOver)
      throws IOException, InterruptedException {
    boolean entered = false;
    while (!entered) {
      if (isOver.getAsBoolean()) {
        throw new IOException("the requester does not read the output any more");
      }
      entered = room.tryAcquire(100, TimeUnit.MILLISECONDS);
    }
    return () -> {
      room.release();
      return outbound;
    };
  }
}
