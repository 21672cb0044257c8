package io.grapevine.starter.handlers;

import io.grapevine.client.JobFailedEvent;
import io.grapevine.coordination.monitoring.CoordinationListener;
import io.grapevine.coordination.peer.PeerCoordination;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobStatus;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.SmartLifecycle;

/**
 * Publishes {@link JobFailedEvent}s on a dedicated thread, since listeners may block. A job can
 * fail as soon as the peer exists, so events wait until the application's listeners are registered.
 */
public final class FailureEvents implements CoordinationListener, SmartLifecycle, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(FailureEvents.class);
  private static final int MAX_WAITING = 10_000;

  private final ThreadPoolExecutor thread =
      new ThreadPoolExecutor(
          0,
          1,
          1,
          TimeUnit.MINUTES,
          new LinkedBlockingQueue<>(MAX_WAITING),
          Thread.ofPlatform().daemon().name("grapevine-events").factory(),
          (_, _) -> LOG.warn("A JobFailedEvent was dropped because its listeners are too slow"));
  private final CountDownLatch started = new CountDownLatch(1);
  private final Supplier<PeerCoordination> peer;
  private final ApplicationEventPublisher application;
  private volatile boolean isRunning;

  /**
   * @param peer supplies the peer, which is created after its listeners
   */
  public FailureEvents(Supplier<PeerCoordination> peer, ApplicationEventPublisher application) {
    this.peer = peer;
    this.application = application;
  }

  @Override
  public void jobEvent(JobEvent event) {
    if (event instanceof JobEvent.Concluded end
        && end.outcome().status().isDead()
        && end.outcome().status() != JobStatus.CANCELLED) {
      thread.execute(() -> publish(end.job()));
    }
  }

  private void publish(JobId id) {
    try {
      started.await();
      peer.get()
          .store()
          .find(id)
          .map(job -> new JobFailedEvent(ClientViews.job(job, peer.get().names())))
          .ifPresent(application::publishEvent);
    } catch (RuntimeException | InterruptedException failed) {
      LOG.warn("The JobFailedEvent for job {} could not be delivered to all listeners", id, failed);
    }
  }

  @Override
  public void start() {
    isRunning = true;
    started.countDown();
  }

  /** Lets Spring wait for the queued events, up to its timeout for a shutdown phase. */
  @Override
  public void stop(Runnable whenDelivered) {
    stop();
    thread.execute(whenDelivered);
  }

  @Override
  public void stop() {
    isRunning = false;
  }

  @Override
  public boolean isRunning() {
    return isRunning;
  }

  /** Stops after the peer has ended its last job, and before the beans that listeners use. */
  @Override
  public int getPhase() {
    return DEFAULT_PHASE - 3;
  }

  @Override
  public boolean isPauseable() {
    return false;
  }

  @Override
  public void close() {
    if (!thread.shutdownNow().isEmpty()) {
      LOG.warn("The application stopped before all JobFailedEvents were delivered");
    }
  }
}
