package io.grapevine.starter.settings;

import io.grapevine.coordination.machine.MachinePause;
import io.grapevine.job.WorkType;
import io.grapevine.job.selection.Attributes;
import io.grapevine.work.runner.Availability;
import io.grapevine.worker.AllowedRequester;
import io.grapevine.worker.WorkerConfig;
import java.time.Clock;
import java.time.Duration;
import java.time.ZoneId;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.DoubleSupplier;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.util.unit.DataSize;

/**
 * Limits and rules of this peer as a worker.
 *
 * @param processors processors for jobs; 0 means all of this machine
 * @param slots jobs at once, for all handlers together that have no concurrency of their own; 0
 *     lets the worker find the number. In an application the default is the size of its connection
 *     pool minus four, from 1 to 16
 * @param workTypes the only work types that this worker does; empty means all that it knows, except
 *     for the built-in ones that are not enabled
 * @param maxPayloadSize largest payload that this worker accepts, including its files
 * @param resultRetention how long a result is kept that its requester has not fetched
 * @param maxResultsDisk disk space for results that were not fetched, not counting their files; the
 *     oldest are removed first; 0 means that they do not survive a restart
 * @param allowedRequesters the only peers that may send work here, each as its id, or as {@code
 *     client@id} for one of its clients; empty means all
 * @param hours time of the day in which this machine accepts jobs, such as 22:00-07:00; without it,
 *     the whole day
 * @param onlyWhenIdle whether this machine accepts jobs only while no other program uses more than
 *     a quarter of its processors
 * @param attributes what jobs can require of this worker, such as region=eu; name, cpus, memory-mb,
 *     gpus, gpu-model, os and arch are known by themselves, and code-version names the version of
 *     its code
 */
@ConfigurationProperties("grapevine.worker")
public record WorkerProperties(
    @Bounds(min = 0) @DefaultValue("0") int processors,
    @Bounds(min = 0, max = 1_000) @DefaultValue("0") int slots,
    @DefaultValue Set<WorkType> workTypes,
    @Bounds(min = 1) @DefaultValue("1TB") DataSize maxPayloadSize,
    @Bounds(min = 1) @DefaultValue("7d") Duration resultRetention,
    @Bounds(min = 0) @DefaultValue("1GB") DataSize maxResultsDisk,
    @DefaultValue Set<AllowedRequester> allowedRequesters,
    @Matches(
            regexp = "|([01]\\d|2[0-3]):[0-5]\\d-(([01]\\d|2[0-3]):[0-5]\\d|24:00)",
            message = "must be a time of the day such as 22:00-07:00")
        @Nullable String hours,
    @DefaultValue("false") boolean onlyWhenIdle,
    @DefaultValue Map<String, String> attributes) {
  /** How long a slot is reserved for a requester that does not use it. */
  private static final Duration RESERVATION = Duration.ofSeconds(3);

  private static final int MAX_RESULTS = 1_000;

  /**
   * The times at which this machine accepts jobs.
   *
   * @param loadByOthers share of the processors that other processes use now, 0 to 1
   */
  public Availability availability(MachinePause pause, DoubleSupplier loadByOthers) {
    return new Availability(
        pause,
        hours == null || hours.isEmpty() ? null : Availability.Hours.of(hours),
        onlyWhenIdle,
        Clock.system(ZoneId.systemDefault()),
        loadByOthers);
  }

  /**
   * The configuration of the worker.
   *
   * @param name of the peer
   * @param known work types with their concurrency; empty if the peer is no worker
   * @throws StartupException if a work type is unknown, or an attribute is malformed
   */
  public WorkerConfig toConfig(String name, SortedMap<WorkType, Integer> known) {
    int used = processors == 0 ? Runtime.getRuntime().availableProcessors() : processors;
    return new WorkerConfig(
        used,
        slots,
        chosen(known),
        RESERVATION,
        maxPayloadSize.toBytes(),
        resultRetention,
        MAX_RESULTS,
        allowedRequesters,
        attributes(name, used),
        maxResultsDisk.toBytes());
  }

  private SortedMap<WorkType, Integer> chosen(SortedMap<WorkType, Integer> known) {
    if (known.isEmpty() || workTypes.isEmpty()) {
      return known;
    }
    for (WorkType type : workTypes) {
      if (!known.containsKey(type)) {
        throw new StartupException(
            "grapevine.worker.work-types has %s, which this peer does not know. It knows %s."
                .formatted(type, known.keySet()));
      }
    }
    SortedMap<WorkType, Integer> chosen = new TreeMap<>(known);
    chosen.keySet().retainAll(workTypes);
    return chosen;
  }

  private Attributes attributes(String name, int used) {
    try {
      return LocalMachine.attributes(attributes, name, used);
    } catch (IllegalArgumentException wrong) {
      throw new StartupException(
          "grapevine.worker.attributes are invalid: " + wrong.getMessage(), wrong);
    }
  }
}
