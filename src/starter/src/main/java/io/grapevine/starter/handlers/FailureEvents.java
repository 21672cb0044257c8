package io.grapevine.starter.handlers;

import io.grapevine.client.JobFailedEvent;
import io.grapevine.coordination.peer.PeerCoordination;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobStatus;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.ApplicationContext;

/** Publishes {@link JobFailedEvent}s on a dedicated thread, since listeners may block. */
public final class FailureEvents implements AutoCloseable {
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
  private final Runnable unwatch;

  public FailureEvents(PeerCoordination peer, ApplicationContext application) {
    unwatch =
        peer.watchAll(
                event -> {
                  if (event instanceof JobEvent.Concluded end
                      && end.outcome().status().isDead()
                      && end.outcome().status() != JobStatus.CANCELLED) {
                    thread.execute(() -> publish(end.job(), peer, application));
                  }
                })
            ::close;
  }

  private static void publish(JobId id, PeerCoordination peer, ApplicationContext application) {
    try {
      peer.store()
          .find(id)
          .ifPresent(
              job ->
                  application.publishEvent(new JobFailedEvent(ClientViews.job(job, peer.names()))));
    } catch (RuntimeException failed) {
      LOG.warn("The JobFailedEvent for job {} could not be delivered to all listeners", id, failed);
    }
  }

  @Override
  public void close() {
    unwatch.run();
    thread.shutdown();
  }
}
