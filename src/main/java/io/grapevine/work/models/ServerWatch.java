package io.grapevine.work.models;

import java.io.IOException;
import java.net.ConnectException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Executor;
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
  static final Duration PAUSE = Duration.ofSeconds(5);

  /** Between two looks at a server that loads its model, for which requests may wait. */
  static final Duration STARTING_PAUSE = Duration.ofSeconds(1);

  /** Between two looks at a program that is no model server; it may log each of them. */
  static final Duration OTHER_PAUSE = Duration.ofMinutes(1);

  /** A server may be busy or start again, so it counts as gone after some failures in a row. */
  static final int FAILURES_MAX = 3;

  private static final Logger LOG = LoggerFactory.getLogger(ServerWatch.class);

  private final String server;
  private final Probe probe;
  private final Executor executor;
  private final LongSupplier nanoTime;
  private @Nullable ServerState state;
  private boolean isLooking;
  private int failures;
  private long nextLook;

  /** Looks at a server. */
  @FunctionalInterface
  interface Probe {
    /**
     * Asks the server.
     *
     * @param before what the server offered at the last look; null if it was not there
     * @return null if the program there is no model server
     */
    @Nullable ServerState look(@Nullable ServerState before)
        throws IOException, InterruptedException;
  }

  /**
   * @param server its address, for the log
   */
  ServerWatch(String server, Probe probe, Executor executor, LongSupplier nanoTime) {
    this.server = server;
    this.probe = probe;
    this.executor = executor;
    this.nanoTime = nanoTime;
    this.nextLook = nanoTime.getAsLong();
  }

  /** What the server offers; empty if it is not there. */
  synchronized Optional<ServerState> state() {
    if (!isLooking && nanoTime.getAsLong() - nextLook >= 0) {
      isLooking = true;
      ServerState before = state;
      int failedBefore = failures;
      executor.execute(() -> look(before, failedBefore));
    }
    return Optional.ofNullable(state);
  }

  private void look(@Nullable ServerState before, int failedBefore) {
    ServerState found = null;
    Duration pause = PAUSE;
    int failed = 0;
    try {
      found = probe.look(before);
      pause = found == null && before == null ? OTHER_PAUSE : PAUSE;
    } catch (StartingException loading) {
      found = after(loading, before);
      pause = found == null ? PAUSE : STARTING_PAUSE;
    } catch (IOException fault) {
      failed = failedBefore + 1;
      found = failed < FAILURES_MAX ? after(fault, before) : null;
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
    } finally {
      looked(found, failed, pause);
    }
  }

  private static @Nullable ServerState after(IOException fault, @Nullable ServerState before) {
    boolean isStarting = fault instanceof StartingException || fault instanceof ConnectException;
    return before != null && isStarting ? before.starting() : before;
  }

  private synchronized void looked(@Nullable ServerState next, int failed, Duration pause) {
    failures = failed;
    isLooking = false;
    nextLook = nanoTime.getAsLong() + pause.toNanos();
    if (next != null && state == null) {
      LOG.info("Found a model server at {} with {}", server, next.models().keySet());
    } else if (next == null && state != null) {
      LOG.info("The model server at {} is gone", server);
    }
    state = next;
  }

  /** A request has brought a model into memory. */
  synchronized void loaded(String model) {
    state = state == null ? null : state.withLoaded(model);
  }

  /** A request failed, so the server may have changed. */
  synchronized void failed(IOException fault) {
    state = after(fault, state);
    nextLook = nanoTime.getAsLong();
  }
}
