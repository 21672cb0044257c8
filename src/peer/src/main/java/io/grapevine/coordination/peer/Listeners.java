package io.grapevine.coordination.peer;

import io.grapevine.coordination.monitoring.CoordinationListener;
import io.grapevine.coordination.monitoring.CoordinationListener.Dropped;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notifies all listeners, even if one of them throws. Exceptions are counted, and the first one is
 * logged.
 */
final class Listeners {
  private static final Logger LOG = LoggerFactory.getLogger(Listeners.class);

  private final List<CoordinationListener> all;
  private final AtomicLong failures = new AtomicLong();

  Listeners(List<CoordinationListener> all) {
    this.all = List.copyOf(all);
  }

  /** The number of listener calls that have thrown an exception. */
  long failures() {
    return failures.get();
  }

  void eventDropped(Dropped kind) {
    notifyEach(listener -> listener.eventDropped(kind));
  }

  void invariantBroken(String description) {
    notifyEach(listener -> listener.invariantBroken(description));
  }

  void notifyEach(Consumer<CoordinationListener> notice) {
    for (CoordinationListener listener : all) {
      try {
        notice.accept(listener);
      } catch (RuntimeException failure) {
        if (failures.getAndIncrement() == 0) {
          LOG.warn("A listener failed. Further failures are only counted.", failure);
        }
      }
    }
  }
}
