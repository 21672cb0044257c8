package io.grapevine.storage.jobs;

import io.grapevine.coordination.ScheduledJobs;
import io.grapevine.job.WorkType;
import java.sql.ResultSet;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.core.simple.JdbcClient;

/**
 * The numbers of scheduled jobs, for quotas and meters. Counting a million rows takes a noticeable
 * time, so the store is counted only after a change and not too often. In between, the submissions
 * to this requester are added. Safe for use by many threads.
 */
final class ScheduledCounts {
  private static final Duration INTERVAL_MIN = Duration.ofSeconds(1);

  /** The interval between counts, as a multiple of the time that the last count took. */
  private static final int PAUSE_FACTOR = 50;

  private final JdbcClient reads;
  private final AtomicBoolean isStale = new AtomicBoolean(true);
  private final AtomicBoolean isCounting = new AtomicBoolean();
  private volatile long countAt = System.nanoTime();

  // Guarded by this.
  private Map<String, Long> byClient = new HashMap<>();
  private Map<WorkType, Long> dueByType = Map.of();
  private long total;

  ScheduledCounts(JdbcClient reads) {
    this.reads = reads;
  }

  synchronized void add(String client) {
    byClient.merge(client, 1L, Long::sum);
    total++;
    changed();
  }

  void changed() {
    isStale.set(true);
  }

  /** Counts again if that is due, in the background, so that no release waits for it. */
  void refresh() {
    if (System.nanoTime() - countAt >= 0
        && isStale.get()
        && isCounting.compareAndSet(false, true)) {
      Thread.ofPlatform().name("store-counter").daemon().start(this::countOnce);
    }
  }

  private void countOnce() {
    try {
      count();
    } catch (DataAccessException unavailable) {
      changed();
    } finally {
      isCounting.set(false);
    }
  }

  private void count() {
    long begin = System.nanoTime();
    isStale.set(false);
    Map<String, Long> clients = new HashMap<>();
    Map<WorkType, Long> due = new HashMap<>();
    reads
        .sql(
            "SELECT client, type, waits_for, count(*) FROM jobs WHERE waits_for IS NOT NULL"
                + " GROUP BY client, type, waits_for")
        .query(
            (ResultSet row) -> {
              clients.merge(row.getString(1), row.getLong(4), Long::sum);
              if (row.getString(3).equals(ScheduledJobs.Reason.ROOM.name())) {
                due.merge(new WorkType(row.getString(2)), row.getLong(4), Long::sum);
              }
            });
    countAt = begin + Math.max(INTERVAL_MIN.toNanos(), PAUSE_FACTOR * (System.nanoTime() - begin));
    synchronized (this) {
      byClient = clients;
      dueByType = Map.copyOf(due);
      total = clients.values().stream().mapToLong(Long::longValue).sum();
    }
    // Keep recounting, because other requesters release jobs without sending a notification.
    if (!clients.isEmpty()) {
      changed();
    }
  }

  synchronized long total() {
    return total;
  }

  synchronized long of(String client) {
    return byClient.getOrDefault(client, 0L);
  }

  synchronized Map<WorkType, Long> dueByType() {
    return dueByType;
  }
}
