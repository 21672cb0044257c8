package io.grapevine.coordination.peer;

import io.grapevine.coordination.CoordinationService.Watch;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import java.util.List;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tracks the subscribers to job events. Thread-safe. */
final class JobWatches {
  private static final Logger LOG = LoggerFactory.getLogger(JobWatches.class);

  /** Maximum number of concurrent watches. Each one belongs to an open client connection. */
  static final int MAX_WATCHES = 10_000;

  private final ConcurrentMap<JobId, List<Entry>> byJob = new ConcurrentHashMap<>();
  private final List<Entry> forAll = new CopyOnWriteArrayList<>();
  private final AtomicInteger open = new AtomicInteger();

  /**
   * Adds a watch.
   *
   * @throws IllegalStateException if too many watches are open
   */
  Watch add(JobId job, Consumer<JobEvent> consumer) {
    if (open.incrementAndGet() > MAX_WATCHES) {
      open.decrementAndGet();
      throw new IllegalStateException("more than " + MAX_WATCHES + " watches are open");
    }
    Entry entry = new Entry(consumer);
    byJob.compute(
        job,
        (_, entries) -> {
          List<Entry> all = entries == null ? new CopyOnWriteArrayList<>() : entries;
          all.add(entry);
          return all;
        });
    return () -> remove(job, entry);
  }

  /** Adds a watch for all jobs. No limit applies, because only internal components use this. */
  Watch addForAll(Consumer<JobEvent> consumer) {
    Entry entry = new Entry(consumer);
    forAll.add(entry);
    return () -> forAll.remove(entry);
  }

  /** Whether a watch is open for this specific job. */
  boolean has(JobId job) {
    return byJob.containsKey(job);
  }

  /**
   * Notifies the job's watches and the watches for all jobs. A consumer that throws is
   * unsubscribed.
   */
  void notify(JobEvent event) {
    notifyOfJob(event);
    for (Entry entry : forAll) {
      notify(entry, event, () -> forAll.remove(entry));
    }
  }

  /** Notifies only the watches of this job. */
  void notifyOfJob(JobEvent event) {
    for (Entry entry : byJob.getOrDefault(event.job(), List.of())) {
      notify(entry, event, () -> remove(event.job(), entry));
    }
  }

  private static void notify(Entry entry, JobEvent event, Runnable close) {
    try {
      entry.consumer.accept(event);
    } catch (RuntimeException failure) {
      LOG.debug("A watch on job {} threw an exception and was closed", event.job(), failure);
      close.run();
    }
  }

  /** The number of open watches. */
  int count() {
    return open.get();
  }

  private void remove(JobId job, Entry entry) {
    byJob.computeIfPresent(
        job,
        (_, entries) -> {
          if (entries.remove(entry)) {
            open.decrementAndGet();
          }
          return entries.isEmpty() ? null : entries;
        });
  }

  /** A watch. Compared by identity, because one consumer may have several. */
  private static final class Entry {
    private final Consumer<JobEvent> consumer;

    Entry(Consumer<JobEvent> consumer) {
      this.consumer = consumer;
    }
  }
}
