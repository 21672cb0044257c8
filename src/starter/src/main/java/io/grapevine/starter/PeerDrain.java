package io.grapevine.starter;

import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.SmartLifecycle;

/**
 * Drains this process's peers in parallel at shutdown. The default lifecycle phase is stopped
 * first, so the web server is still up, and clients can read and submit jobs during the drain.
 */
final class PeerDrain implements SmartLifecycle {
  private static final Logger LOG = LoggerFactory.getLogger(PeerDrain.class);

  private final List<Callable<Void>> drains;
  private volatile boolean running;

  /**
   * @param drains one drain action per peer, each bounded by that peer's drain limit
   */
  PeerDrain(List<Callable<Void>> drains) {
    this.drains = List.copyOf(drains);
  }

  @Override
  public void start() {
    running = true;
  }

  @Override
  public void stop() {
    LOG.info("The peer is stopping and is waiting for running jobs to finish");
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      threads.invokeAll(drains);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    } finally {
      running = false;
    }
  }

  @Override
  public boolean isRunning() {
    return running;
  }

  /** A drain is irreversible, so it must not run when Spring pauses a cached test context. */
  @Override
  public boolean isPauseable() {
    return false;
  }
}
