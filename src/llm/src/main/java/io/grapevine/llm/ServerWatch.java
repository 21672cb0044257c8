package io.grapevine.llm;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the state of one model server. Probes run in the background and are triggered by calls to
 * {@link #state}, so there is no polling thread to stop and callers never block. A failed probe
 * does not abort running requests, because some servers answer probes only between requests.
 * Thread-safe.
 */
final class ServerWatch {
  /** Default interval between probes. */
  static final Duration INTERVAL = Duration.ofSeconds(5);

  /**
   * Shorter probe interval for a server that may be restarting, because jobs are waiting for it.
   */
  static final Duration STARTING_INTERVAL = Duration.ofSeconds(1);

  /**
   * Longer probe interval for a program that is not a model server, because it may log every probe.
   */
  static final Duration OTHER_INTERVAL = Duration.ofMinutes(1);

  private static final Logger LOG = LoggerFactory.getLogger(ServerWatch.class);

  private final String server;
  private final Probe probe;
  private final Executor executor;
  private final LongSupplier nanoTime;
  private @Nullable ServerState state;
  private boolean isProbing;
  private volatile boolean wasAvailable;
  private long nextProbe;

  /** Queries a server's state. */
  @FunctionalInterface
  interface Probe {
    /**
     * Returns the server's current state.
     *
     * @param before the result of the previous probe, or null if the server was unavailable
     * @return the current state, or null if the program at that address is not a model server
     */
    @Nullable ServerState probe(@Nullable ServerState before)
        throws IOException, InterruptedException;
  }

  /**
   * @param server the address of the server, for the log
   */
  ServerWatch(String server, Probe probe, Executor executor, LongSupplier nanoTime) {
    this.server = server;
    this.probe = probe;
    this.executor = executor;
    this.nanoTime = nanoTime;
    this.nextProbe = nanoTime.getAsLong();
  }

  /**
   * Returns the last known state, or empty if the server is unavailable. Starts a probe if one is
   * due.
   */
  synchronized Optional<ServerState> state() {
    if (!isProbing && nanoTime.getAsLong() - nextProbe >= 0) {
      isProbing = true;
      ServerState before = state;
      executor.execute(() -> runProbe(before));
    }
    return Optional.ofNullable(state);
  }

  private void runProbe(@Nullable ServerState before) {
    ServerState found = null;
    Duration interval = INTERVAL;
    try {
      found = probe.probe(before);
      interval = found == null && !wasAvailable ? OTHER_INTERVAL : INTERVAL;
    } catch (IOException fault) {
      interval = wasAvailable ? STARTING_INTERVAL : INTERVAL;
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
    } finally {
      recordProbe(found, interval);
    }
  }

  private synchronized void recordProbe(@Nullable ServerState next, Duration interval) {
    isProbing = false;
    nextProbe = nanoTime.getAsLong() + interval.toNanos();
    if (next != null && state == null) {
      LOG.info("Found a model server at {} with {}", server, next.models().keySet());
    } else if (next == null && state != null) {
      LOG.info("The model server at {} is no longer available", server);
    }
    state = next;
    wasAvailable |= next != null;
  }

  /**
   * Makes the next probe due immediately, because a failed request suggests that the server's state
   * has changed.
   */
  synchronized void failed() {
    nextProbe = nanoTime.getAsLong();
  }
}
