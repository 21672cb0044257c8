package io.grapevine.work.runner;

import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What a handler keeps for the length of a run: see {@link io.grapevine.work.JobContext#shared}.
 */
final class SharedResources implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(SharedResources.class);

  private final SequencedMap<Class<?>, AutoCloseable> resources = new LinkedHashMap<>();

  synchronized <T extends AutoCloseable> T get(Class<T> kind, Supplier<T> factory) {
    // Not computeIfAbsent: a factory may ask for another resource.
    T resource = kind.cast(resources.get(kind));
    if (resource == null) {
      resource = factory.get();
      resources.put(kind, resource);
    }
    return resource;
  }

  /** Closes the resources, the newest first. The work is done, so a failure is only logged. */
  @Override
  public synchronized void close() {
    while (!resources.isEmpty()) {
      AutoCloseable resource = resources.pollLastEntry().getValue();
      try {
        resource.close();
      } catch (Exception e) {
        LOG.warn("A {} could not be closed", resource.getClass().getName(), e);
      }
    }
  }
}
