package io.grapevine.jvmlibp2p;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Waits for the library's futures with a timeout. */
final class Futures {
  private Futures() {}

  /**
   * Waits for the future, and cancels it on timeout.
   *
   * @param purpose the action being waited for, worded to follow "cannot" in an error message
   */
  static <T> T await(CompletableFuture<T> promise, Duration limit, String purpose)
      throws IOException {
    try {
      return promise.get(limit.toNanos(), TimeUnit.NANOSECONDS);
    } catch (TimeoutException _) {
      promise.cancel(true);
      throw new SocketTimeoutException("cannot " + purpose + " within " + limit);
    } catch (ExecutionException | CancellationException failure) {
      Throwable cause = failure.getCause() == null ? failure : failure.getCause();
      throw new IOException("cannot " + purpose + ": " + cause, cause);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      InterruptedIOException translated = new InterruptedIOException("interrupted: " + purpose);
      translated.initCause(interrupted);
      throw translated;
    }
  }
}
