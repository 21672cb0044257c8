package io.grapevine.observability;

import static io.micrometer.core.instrument.Meter.Type.COUNTER;
import static io.micrometer.core.instrument.Meter.Type.GAUGE;
import static io.micrometer.core.instrument.Meter.Type.TIMER;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.FunctionTimer;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.springframework.boot.convert.DurationStyle;

/**
 * All of Grapevine's meters. Names are derived from the constants: {@code JOBS_ACTIVE} is {@code
 * grapevine.jobs.active}, or {@code grapevine_jobs_active} in Prometheus. Tags have low
 * cardinality: they never contain a job id, and the numbers of work types and machines are capped.
 *
 * <p>Counters are {@linkplain #declare declared} up front at 0. Prometheus computes a rate from two
 * samples, so a series created by its first event would hide that event from {@code rate()} and
 * from alerts.
 */
public enum GrapevineMeter {
  JOBS_SUBMITTED(
      COUNTER,
      "Accepted jobs, including batches and children (distinguished by the kind label)",
      "type",
      "kind"),
  JOBS_FINISHED(COUNTER, "Finished jobs", "type", "kind", "outcome"),
  JOBS_ACTIVE(GAUGE, "Jobs currently running"),
  JOBS_ACTIVE_LIMIT(GAUGE, "Maximum number of jobs that run concurrently"),
  JOBS_WAITING(
      GAUGE,
      "Due jobs waiting for a worker. All requesters on a store report the same jobs, so take the"
          + " maximum per store before summing",
      "type",
      "store"),
  JOBS_WAITING_OLDEST_SECONDS(
      GAUGE,
      "How long the oldest stored job that is waiting for a worker has been due",
      "type",
      "store"),
  JOBS_RUNNING(GAUGE, "Jobs assigned to a worker or waiting for their children", "type", "store"),
  JOBS_DEAD(GAUGE, "Failed, expired or refused jobs that have not been retried", "type", "store"),
  JOBS_SCHEDULED(
      GAUGE,
      "Jobs in the store that are not due yet; all requesters on a store report the same value"),
  JOBS_DEAD_DELETED_EARLY(
      COUNTER,
      "Failed, expired or refused jobs that were deleted early, because the store had too many"),
  JOBS_RESULTS_DELETED_EARLY(
      COUNTER,
      "Jobs with unreleased results that were deleted after their protection but before kept-for,"
          + " because the store had too many"),
  QUEUE_PAUSED(GAUGE, "1 while the queue of a type is paused, and otherwise 0", "type", "store"),
  SCHEDULE_TURNS_SKIPPED(COUNTER, "Schedule ticks that were skipped without creating a job"),
  SCHEDULES_STUCK(
      GAUGE,
      "Schedules in the store that skipped their last two ticks, unless their previous job was"
          + " running",
      "store"),
  JOBS_RESUMED(
      COUNTER,
      "Jobs resumed from the store, previously owned by this requester (own) or by another (other)",
      "owner"),
  REQUESTS_REFUSED(COUNTER, "Submissions rejected with 429 or 503", "reason"),
  CALLBACKS_PENDING(
      GAUGE, "Callbacks for finished jobs that have not yet been delivered or abandoned"),
  CALLBACK_ATTEMPTS(
      COUNTER,
      "Callback delivery attempts, by resulting state: delivered, pending (failed and will be"
          + " retried) or given_up",
      "state"),
  STORE_COMMITS(TIMER, "Group commits and their duration"),
  STORE_WRITES(COUNTER, "Committed writes"),
  STORE_WRITES_FAILED(COUNTER, "Writes that failed to commit"),
  STORE_WRITES_WAITING(GAUGE, "Writes queued for the store"),
  JOB_DURATION(TIMER, "Time from submission to outcome", "type", "kind", "outcome"),
  JOB_PHASE(
      TIMER,
      "Duration of job phases: award (until the first worker is chosen), start (from each award"
          + " until the attempt starts), result (from that start until the attempt ends)",
      "type",
      "phase"),
  BIDS(COUNTER, "Bids that this peer sent as a worker, or received as a requester", "direction"),
  ATTEMPTS(COUNTER, "Finished attempts", "type", "end"),
  FAILOVERS(COUNTER, "Fail-overs, by how the previous attempt ended", "after"),
  REFUSALS(COUNTER, "Refusals received for jobs that found no worker", "reason"),
  OUTCOMES_HEARD(COUNTER, "Outcomes received from all requesters", "outcome"),
  OUTCOMES_KEPT(GAUGE, "Outcomes in the ledger"),
  OUTCOMES_CONFLICTING(
      COUNTER, "Outcomes that contradict an earlier one for the same requester and job"),
  OUTCOMES_READ(COUNTER, "Outcomes read from other peers' ledgers, including duplicates"),
  OUTCOMES_DROPPED(
      COUNTER, "Outcomes dropped because they arrived faster than the ledger could be written"),
  WORKERS(GAUGE, "Known workers that offer the type. Only requesters have this meter", "type"),
  MACHINES(
      GAUGE,
      "Workers by state: ready, blocked by a fault, or failing (quarantined"
          + " for a type that succeeds on other workers)",
      "machine",
      "state"),
  MACHINE_SLOTS(GAUGE, "Attempts that a machine or pool can run concurrently", "machine"),
  MACHINE_RUNNING(
      GAUGE, "Attempts running on a machine or pool, as of its latest announcement", "machine"),
  MACHINE_ATTEMPTS(
      COUNTER, "Attempts that succeeded or failed on a machine or pool", "machine", "outcome"),
  MACHINE_VERSIONS(
      GAUGE, "Workers by Grapevine version and code version", "machine", "version", "code"),
  BUCKET_FAILING(GAUGE, "1 while the bucket for files cannot be read or written, and otherwise 0"),
  FILES_STORED(
      "bytes",
      GAUGE,
      "Size of the files in the store, with each file counted once per client",
      "store"),
  FILES_RESULTS(
      "bytes",
      GAUGE,
      "Size of the protected jobs, and of the other unreleased files of results and dead jobs",
      "store"),
  FILES_RESULTS_LIMIT(
      "bytes",
      GAUGE,
      "Size above which the unprotected files of results and dead jobs are evicted",
      "store"),
  RESULTS_PROTECTED(
      "bytes", GAUGE, "Size of the protected jobs, with their rows and files", "store"),
  RESULTS_PROTECTED_RATIO(
      GAUGE,
      "Size of the protected jobs as a fraction of their limit; at 1, the client that stores most"
          + " cannot submit",
      "store"),
  FILES_EVICTED(
      COUNTER,
      "Files evicted to free space: files of results and dead jobs (result), or released files and"
          + " payloads of successful jobs (disposable)",
      "kind"),
  FILES_MOVED(
      "bytes", COUNTER, "Bytes of files and large values transferred between peers", "direction"),
  PEERS_KNOWN(GAUGE, "Peers in the directory"),
  DISCOVERY_DIALS(COUNTER, "Dials to discovered peers, by result: reached or failed", "end"),
  WATCHES(GAUGE, "Jobs that clients are watching"),
  EVENTS_WAITING(GAUGE, "Events queued for the event loop"),
  EVENTS_DROPPED(
      COUNTER,
      "Events that an overloaded peer dropped: gossip, attempt updates, or job history entries",
      "kind"),
  INVARIANTS_BROKEN(COUNTER, "Internal errors in Grapevine, each of which terminated a job"),
  LISTENER_FAILURES(COUNTER, "Exceptions thrown by metrics and logging listeners"),
  WORKER_SLOTS(GAUGE, "Attempts that this worker can run concurrently"),
  WORKER_RUNNING(GAUGE, "Attempts running on this worker"),
  WORKER_STUCK(GAUGE, "Handlers that ignored an interrupt and still hold a slot"),
  WORKER_RESERVED(GAUGE, "Slots currently reserved for bids"),
  WORKER_RESERVATIONS(COUNTER, "Slot reservations made for bids"),
  WORKER_RELEASES(
      COUNTER, "Reserved slots that were released because the requester did not use them in time"),
  WORKER_REFUSALS(COUNTER, "Offers that this worker refused", "reason"),
  WORKER_SKIPS(COUNTER, "Offers that this worker did not answer", "reason"),
  WORKER_DECLINES(COUNTER, "Awarded jobs that this worker declined", "reason"),
  WORKER_RUNS(COUNTER, "Finished handler runs", "end"),
  WORKER_RESULTS_EXPIRED(COUNTER, "Results that their requesters did not fetch in time"),
  CONNECTIONS(GAUGE, "Open connections", "direction"),
  CONNECTIONS_OPENED(COUNTER, "Connections that finished their handshake", "direction"),
  STREAMS(GAUGE, "Open streams", "direction"),
  STREAMS_OPENED(COUNTER, "Streams that completed protocol negotiation", "direction", "protocol"),
  NETWORK(
      "bytes",
      COUNTER,
      "Bytes transferred over all connections, including encryption overhead",
      "direction"),
  NETWORK_REFUSALS(
      COUNTER,
      "Refused connections, dials and streams: above a limit (limit), forbidden (policy) or failed"
          + " (failure)",
      "kind",
      "reason"),
  HANDSHAKES(GAUGE, "Inbound connections with a handshake in progress"),
  DIALS(GAUGE, "Dials in progress or queued"),
  BUFFERS("bytes", GAUGE, "Bytes in the buffers of all connections"),
  BUFFERS_LIMIT("bytes", GAUGE, "Limit for the buffers of all connections"),
  GOSSIP_QUEUED(
      "bytes", GAUGE, "Size of the gossip queued for sending, counted once per recipient"),
  GOSSIP_QUEUED_LIMIT("bytes", GAUGE, "Maximum size of the gossip queued for sending"),
  GOSSIP(
      COUNTER, "Gossip messages received, accepted, sent or dropped (by reason)", "topic", "kind"),
  STREAMS_MALFORMED(COUNTER, "Streams closed because of a malformed message", "protocol"),
  ANSWERS_DROPPED(COUNTER, "Bids and refusals that could not be sent"),
  GOSSIP_MESH_SIZE(GAUGE, "Total number of mesh peers across all topics of this kind", "topic");

  private static final Duration[] BUCKETS =
      Arrays.stream(
              "1ms 2ms 5ms 10ms 20ms 50ms 100ms 200ms 500ms 1s 2s 5s 10s 30s 1m 2m 5m 10m 20m 1h 3h 8h 1d"
                  .split(" "))
          .map(DurationStyle.SIMPLE::parse)
          .toArray(Duration[]::new);

  private final Meter.Type type;
  private final String unit;
  private final String description;

  @SuppressWarnings("ImmutableEnumChecker") // List.of is immutable
  private final List<String> tagNames;

  GrapevineMeter(Meter.Type type, String description, String... tagNames) {
    this(type == TIMER ? "seconds" : "", type, description, tagNames);
  }

  GrapevineMeter(String unit, Meter.Type type, String description, String... tagNames) {
    this.unit = unit;
    this.type = type;
    this.description = description;
    this.tagNames = List.of(tagNames);
  }

  /** The Micrometer name. Prometheus replaces the dots with underscores and appends the unit. */
  public String meterName() {
    return "grapevine." + name().toLowerCase(Locale.ROOT).replace('_', '.');
  }

  public Meter.Type type() {
    return type;
  }

  /** The base unit; empty for a plain count. */
  public String unit() {
    return unit;
  }

  public String description() {
    return description;
  }

  public List<String> tagNames() {
    return tagNames;
  }

  /** Returns the tag value for an enum constant. */
  public static String tag(Enum<?> value) {
    return value.name().toLowerCase(Locale.ROOT);
  }

  /** Returns the tag values for these enum constants. */
  static List<String> tagsOf(Enum<?>... values) {
    return Arrays.stream(values).map(GrapevineMeter::tag).toList();
  }

  /**
   * Creates this counter at 0 for every combination of tag values. Existing series keep their
   * counts.
   *
   * @param values the values of each tag, in the order of {@link #tagNames}
   */
  @SafeVarargs
  final void declare(MeterRegistry registry, Collection<String>... values) {
    List<List<String>> combinations = List.of(List.of());
    for (Collection<String> ofTag : values) {
      List<List<String>> longer = new ArrayList<>();
      for (List<String> start : combinations) {
        ofTag.forEach(
            value -> longer.add(Stream.concat(start.stream(), Stream.of(value)).toList()));
      }
      combinations = longer;
    }
    combinations.forEach(tags -> add(registry, 0, tags.toArray(String[]::new)));
  }

  void increment(MeterRegistry registry, String... tagValues) {
    add(registry, 1, tagValues);
  }

  void add(MeterRegistry registry, long amount, String... tagValues) {
    Counter.builder(meterName())
        .description(description)
        .baseUnit(unit.isEmpty() ? null : unit)
        .tags(tags(tagValues))
        .register(registry)
        .increment((double) amount);
  }

  void record(MeterRegistry registry, Duration time, String... tagValues) {
    Timer.builder(meterName())
        .description(description)
        .serviceLevelObjectives(BUCKETS)
        .tags(tags(tagValues))
        .register(registry)
        .record(time.isNegative() ? Duration.ZERO : time);
  }

  /** Registers a gauge that calls the supplier at each scrape. */
  public Gauge gauge(MeterRegistry registry, Supplier<Number> value, String... tagValues) {
    return Gauge.builder(meterName(), value)
        .description(description)
        .baseUnit(unit.isEmpty() ? null : unit)
        .tags(tags(tagValues))
        .register(registry);
  }

  /**
   * Registers a counter that reads its value from the source. The registry holds the source only
   * weakly.
   */
  public <T> void counts(
      MeterRegistry registry, T source, ToDoubleFunction<T> count, String... tagValues) {
    FunctionCounter.builder(meterName(), source, count)
        .description(description)
        .baseUnit(unit.isEmpty() ? null : unit)
        .tags(tags(tagValues))
        .register(registry);
  }

  /** Like {@link #counts}, but registers a timer with a count and a total time. */
  public <T> void times(
      MeterRegistry registry, T source, ToLongFunction<T> count, ToDoubleFunction<T> nanos) {
    FunctionTimer.builder(meterName(), source, count, nanos, TimeUnit.NANOSECONDS)
        .description(description)
        .register(registry);
  }

  private String[] tags(String... values) {
    if (values.length != tagNames.size()) {
      throw new IllegalArgumentException(this + " has the tags " + tagNames);
    }
    String[] tags = new String[values.length * 2];
    for (int i = 0; i < values.length; i++) {
      tags[2 * i] = tagNames.get(i);
      tags[2 * i + 1] = values[i];
    }
    return tags;
  }
}
