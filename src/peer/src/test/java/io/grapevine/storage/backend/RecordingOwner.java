package io.grapevine.storage.backend;

import io.grapevine.coordination.store.JobStore;
import io.grapevine.scheduler.SchedulerEvent;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;
import org.awaitility.Awaitility;

/** Stands in for a scheduler, and only remembers what the store tells it. */
final class RecordingOwner implements JobStore.Ownership {
  private final List<SchedulerEvent> events = new CopyOnWriteArrayList<>();

  /** Waits for an event, and returns the first that matches. */
  <T extends SchedulerEvent> T await(Class<T> kind, Predicate<T> which) {
    return Awaitility.await()
        .alias(kind.getSimpleName())
        .atMost(Duration.ofSeconds(30))
        .pollInterval(Duration.ofMillis(5))
        .until(
            () ->
                events.stream().filter(kind::isInstance).map(kind::cast).filter(which).findFirst(),
            Optional::isPresent)
        .orElseThrow();
  }

  @Override
  public boolean mayClaim() {
    return true;
  }

  @Override
  public void report(SchedulerEvent news) {
    events.add(news);
  }

  @Override
  public void lost() {}

  @Override
  public void regained() {}
}
