package io.grapevine.llm;

import io.grapevine.work.http.ExchangeTimeoutException;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Follows what one model server offers. It looks only when {@link #state} is called, and in the
 * background: there is no thread to stop, and no call waits. Thread-safe.
 */
final class ServerWatch {
  /** Between two looks. */
  static final Duration INTERVAL = Duration.ofSeconds(5);

  /** Between two looks at a server that may be starting again, for which requests wait. */
  static final Duration STARTING_INTERVAL = Duration.ofSeconds(1);

  /** Between two looks at a program that is no model server; it may log each of them. */
  static final Duration OTHER_INTERVAL = Duration.ofMinutes(1);

  /** A server may be busy, so it hangs only after some looks in a row without an answer. */
  static final int MAX_SILENCES = 3;

  private static final Logger LOG = LoggerFactory.getLogger(ServerWatch.class);

  private final String server;
  private final Probe probe;
  private final Runnable hangs;
  private final Executor executor;
  private final LongSupplier nanoTime;
  private final AtomicInteger silences = new AtomicInteger();
  private @Nullable ServerState state;
  private boolean isLooking;
  private volatile boolean wasThere;
  private long nextLook;

  /** Looks at a server. */
  @FunctionalInterface
  interface Probe {
    /**
     * Asks the server.
     *
     * @param before what the server offered at the previous probe, or null if it was not there
     * @return what the server offers now, or null if the program at that address is not a model
     *     server
     */
    @Nullable ServerState look(@Nullable ServerState before)
        throws IOException, InterruptedException;
  }

  /**
   * @param server the address of the server, for the log
   * @param hangs a callback that runs when the server takes connections, but has long been silent
   */
  ServerWatch(
      String server, Probe probe, Runnable hangs, Executor executor, LongSupplier nanoTime) {
    this.server = server;
    this.probe = probe;
    this.hangs = hangs;
    this.executor = executor;
    this.nanoTime = nanoTime;
    this.nextLook = nanoTime.getAsLong();
  }

  /** What the server offers; empty if it is not there. */
  synchronized Optional<ServerState> state() {
    if (!isLooking && nanoTime.getAsLong() - nextLook >= 0) {
      isLooking = true;
      ServerState before = state;
      executor.execute(() -> look(before));
    }
    return Optional.ofNullable(state);
  }

  private void look(@Nullable ServerState before) {
    ServerState found = null;
    Duration interval = INTERVAL;
    try {
      found = probe.look(before);
      interval = found == null && !wasThere ? OTHER_INTERVAL : INTERVAL;
      silences.set(0);
    } catch (ExchangeTimeoutException | SocketTimeoutException silent) {
      if (silences.incrementAndGet() >= MAX_SILENCES) {
        hangs.run();
      }
    } catch (IOException fault) {
      // A server that has closed its port may still finish its requests.
      interval = wasThere ? STARTING_INTERVAL : INTERVAL;
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
    } finally {
      looked(found, interval);
    }
  }

  private synchronized void looked(@Nullable ServerState next, Duration interval) {
    isLooking = false;
    nextLook = nanoTime.getAsLong() + interval.toNanos();
    if (next != null && state == null) {
      LOG.info("Found a model server at {} with {}", server, next.models().keySet());
    } else if (next == null && state != null) {
      LOG.info("The model server at {} is gone", server);
    }
    state = next;
    wasThere |= next != null;
  }

  /** A request failed, so the server may have changed. */
  synchronized void failed() {
    nextLook = nanoTime.getAsLong();
  }
}
