package io.grapevine.testing;

import io.grapevine.job.WorkType;
import io.grapevine.job.selection.Attributes;
import io.grapevine.worker.WorkerConfig;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;

/** Settings of a worker, of which a test changes some. */
public final class WorkerSettings {
  private final Map<WorkType, Integer> concurrency;
  private int processors = 2;
  private int sharedSlots;
  private Duration reservation = Duration.ofSeconds(3);
  private long maxPayloadSize = 8L << 20;
  private Duration resultRetention = Duration.ofMinutes(10);
  private int maxResults = 1_000;
  private Attributes attributes = Attributes.NONE;
  private long maxResultsDisk;

  WorkerSettings(Map<WorkType, Integer> concurrency) {
    this.concurrency = concurrency;
  }

  public WorkerSettings processors(int count) {
    processors = count;
    return this;
  }

  public WorkerSettings sharedSlots(int count) {
    sharedSlots = count;
    return this;
  }

  public WorkerSettings reservation(Duration time) {
    reservation = time;
    return this;
  }

  public WorkerSettings maxPayloadSize(long bytes) {
    maxPayloadSize = bytes;
    return this;
  }

  public WorkerSettings resultRetention(Duration time) {
    resultRetention = time;
    return this;
  }

  public WorkerSettings maxResults(int results) {
    maxResults = results;
    return this;
  }

  public WorkerSettings attributes(Attributes named) {
    attributes = named;
    return this;
  }

  public WorkerSettings maxResultsDisk(long bytes) {
    maxResultsDisk = bytes;
    return this;
  }

  public WorkerConfig config() {
    return new WorkerConfig(
        processors,
        sharedSlots,
        new TreeMap<>(concurrency),
        reservation,
        maxPayloadSize,
        resultRetention,
        maxResults,
        attributes,
        maxResultsDisk,
        Map.of());
  }
}
