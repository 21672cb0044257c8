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
 * Every meter of Grapevine. The constant gives the name: {@code JOBS_ACTIVE} is {@code
 * grapevine.jobs.active}, and {@code grapevine_jobs_active} in Prometheus. Tags have low
 * cardinality: they never contain a job id, and the numbers of work types and machines are capped.
 *
 * <p>Counters are {@linkplain #declare declared} at 0. Prometheus computes a rate from two samples,
 * so a series that is born with its first event hides that event from {@code rate()} and from
 * alerts.
 */
public enum GrapevineMeter {
  JOBS_SUBMITTED(
      COUNTER,
      "Accepted jobs; batches and children are jobs too, with another kind",
      "type",
      "kind"),
  JOBS_FINISHED(COUNTER, "Jobs that ended", "type", "kind", "outcome"),
  JOBS_ACTIVE(GAUGE, "Jobs that run"),
  JOBS_ACTIVE_LIMIT(GAUGE, "Most jobs that run at once"),
  JOBS_WAITING(
      GAUGE,
      "Jobs that are due and wait for a worker. All requesters on a store"
          + " report the same jobs, so take the maximum for each store before you sum",
      "type",
      "store"),
  JOBS_WAITING_OLDEST_SECONDS(
      GAUGE,
      "How long the oldest of the stored jobs that wait for a worker has been due",
      "type",
      "store"),
  JOBS_RUNNING(GAUGE, "Jobs that are at a worker, or wait for their children", "type", "store"),
  JOBS_DEAD(GAUGE, "Failed, expired or refused jobs that have not been retried", "type", "store"),
  JOBS_SCHEDULED(GAUGE, "Jobs in the store that are not due yet; the same at all its requesters"),
  JOBS_DEAD_DELETED_EARLY(
      COUNTER,
      "Failed, expired or refused jobs that were deleted early, because the store had too many"),
  QUEUE_PAUSED(GAUGE, "1 while the queue of a type is paused, and otherwise 0", "type", "store"),
  SCHEDULE_TURNS_SKIPPED(COUNTER, "Turns of schedules that have made no job"),
  SCHEDULES_STUCK(GAUGE, "Schedules in the store that have skipped their last two turns", "store"),
  JOBS_RESUMED(
      COUNTER,
      "Jobs that were resumed from the store: those of this requester (own) or of another (other)",
      "owner"),
  REQUESTS_REFUSED(COUNTER, "Submissions that were answered with 429 or 503", "reason"),
  CALLBACKS_PENDING(GAUGE, "Callbacks of finished jobs that are neither delivered nor given up"),
  CALLBACK_ATTEMPTS(
      COUNTER,
      "Attempts to deliver a callback, by its state afterwards: delivered, pending (it failed and"
          + " is tried again) or given_up",
      "state"),
  STORE_COMMITS(TIMER, "Committed groups of writes, and their duration"),
  STORE_WRITES(COUNTER, "Committed writes"),
  STORE_WRITES_FAILED(COUNTER, "Writes that did not become durable"),
  STORE_WRITES_WAITING(GAUGE, "Writes that wait for the store"),
  JOB_DURATION(TIMER, "From submission to outcome", "type", "kind", "outcome"),
  JOB_PHASE(
      TIMER,
      "Parts of a job: award (until the first choice), start (until the chosen worker had the job,"
          + " each attempt), result (until that attempt ended)",
      "type",
      "phase"),
  BIDS(COUNTER, "Bids that this peer sent as a worker, or received as a requester", "direction"),
  ATTEMPTS(COUNTER, "Attempts that ended", "type", "end"),
  FAILOVERS(COUNTER, "Fail-overs, by the end of the attempt before", "after"),
  REFUSALS(COUNTER, "Refusals of jobs that found no worker", "reason"),
  OUTCOMES_HEARD(COUNTER, "Outcomes received from all requesters", "outcome"),
  OUTCOMES_KEPT(GAUGE, "Outcomes in the ledger"),
  OUTCOMES_CONFLICTING(
      COUNTER, "Outcomes that contradict an earlier one of the same requester and job"),
  OUTCOMES_READ(COUNTER, "Outcomes read from the ledgers of other peers, known ones included"),
  OUTCOMES_DROPPED(COUNTER, "Outcomes that came faster than the ledger could be written"),
  WORKERS(GAUGE, "Known workers that offer the type. Only requesters have this meter", "type"),
  MACHINES(
      GAUGE,
      "Workers that are ready, paused by their owner, blocked by a fault, or failing a type that"
          + " others do well",
      "machine",
      "state"),
  MACHINE_SLOTS(GAUGE, "Attempts that a machine or pool can run at once", "machine"),
  MACHINE_RUNNING(GAUGE, "Attempts that ran there at its latest announcement", "machine"),
  MACHINE_ATTEMPTS(COUNTER, "Attempts that succeeded or failed there", "machine", "outcome"),
  MACHINE_VERSIONS(
      GAUGE, "Workers with a version of Grapevine and of their code", "machine", "version", "code"),
  BUCKET_FAILING(GAUGE, "1 while the bucket for files cannot be read or written, and otherwise 0"),
  FILES_STORED("bytes", GAUGE, "Files in the store, each counted once for each client", "store"),
  FILES_RESULTS(
      "bytes", GAUGE, "Files of results and of dead jobs that were not released", "store"),
  FILES_RESULTS_LIMIT(
      "bytes",
      GAUGE,
      "The size above which those files are deleted after their first hour",
      "store"),
  FILES_EVICTED(
      COUNTER,
      "Files that were deleted for lack of room: of results and dead jobs (result), or released"
          + " ones and payloads of successes (disposable)",
      "kind"),
  FILES_MOVED("bytes", COUNTER, "Files and large values that went between peers", "direction"),
  PEERS_KNOWN(GAUGE, "Peers in the directory"),
  DISCOVERY_DIALS(COUNTER, "Dials of peers that discovery has found: reached or failed", "end"),
  WATCHES(GAUGE, "Jobs that clients watch"),
  EVENTS_WAITING(GAUGE, "Events that wait for the loop thread"),
  EVENTS_DROPPED(
      COUNTER,
      "Events that an overloaded peer dropped: gossip, news of an attempt, or entries of a history",
      "kind"),
  INVARIANTS_BROKEN(COUNTER, "Defects of Grapevine, each of which ended a job"),
  LISTENER_FAILURES(COUNTER, "Exceptions in meters and logs"),
  WORKER_SLOTS(GAUGE, "Attempts that can run at once"),
  WORKER_RUNNING(GAUGE, "Attempts that run"),
  WORKER_STUCK(GAUGE, "Handlers that have ignored their interrupt, and still hold a slot"),
  WORKER_RESERVED(GAUGE, "Slots reserved for bids"),
  WORKER_RESERVATIONS(COUNTER, "Slots that were reserved for a bid"),
  WORKER_RELEASES(COUNTER, "Slots that were reserved for a requester and not used in time"),
  WORKER_REFUSALS(COUNTER, "Offers that were refused", "reason"),
  WORKER_SKIPS(COUNTER, "Offers that this worker did not answer", "reason"),
  WORKER_DECLINES(COUNTER, "Awards that this worker declined", "reason"),
  WORKER_RUNS(COUNTER, "Handler runs that ended", "end"),
  WORKER_RESULTS_EXPIRED(COUNTER, "Results that their requesters did not fetch in time"),
  CONNECTIONS(GAUGE, "Connections that are open", "direction"),
  CONNECTIONS_OPENED(COUNTER, "Connections that finished their handshake", "direction"),
  STREAMS(GAUGE, "Streams that are open", "direction"),
  STREAMS_OPENED(COUNTER, "Streams that agreed on a protocol", "direction", "protocol"),
  NETWORK("bytes", COUNTER, "Bytes over all connections, encryption included", "direction"),
  NETWORK_REFUSALS(
      COUNTER,
      "Refused connections, dials and streams: above a limit (limit), forbidden (policy) or failed"
          + " (failure)",
      "kind",
      "reason"),
  HANDSHAKES(GAUGE, "Inbound connections in their handshake"),
  DIALS(GAUGE, "Dials that run or wait"),
  BUFFERS("bytes", GAUGE, "Bytes in the buffers of all connections"),
  BUFFERS_LIMIT("bytes", GAUGE, "Limit for the buffers of all connections"),
  GOSSIP_QUEUED("bytes", GAUGE, "Gossip that waits to be sent, counted for each receiver"),
  GOSSIP_QUEUED_LIMIT("bytes", GAUGE, "Limit for gossip that waits to be sent"),
  GOSSIP(
      COUNTER, "Gossip that was received, accepted or sent, or dropped and why", "topic", "kind"),
  STREAMS_MALFORMED(COUNTER, "Streams that ended because of a malformed message", "protocol"),
  ANSWERS_DROPPED(
      COUNTER,
      "Bids and refusals that could not be sent, and bids of peers that may not work for this one"),
  GOSSIP_MESH_SIZE(GAUGE, "Peers in the meshes of all topics of the kind, together", "topic");

  private static final Duration[] BUCKETS =
      Arrays.stream(
              "1ms 2ms 5ms 10ms 20ms 50ms 100ms 200ms 500ms 1s 2s 5s 10s 30s 1m 2m 5m 10m 20m 1h 3h 8h 1d"
                  .split(" "))
          .map(DurationStyle.SIMPLE::parse)
          .toArray(Duration[]::new);

  private final Meter.Type type;
  private final String unit;
  private final String description;

  @SuppressWarnings("ImmutableEnumChecker") // made by List.of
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

  /** The name in Micrometer; Prometheus has underscores for dots, and adds the unit. */
  public String meterName() {
    return "grapevine." + name().toLowerCase(Locale.ROOT).replace('_', '.');
  }

  public Meter.Type type() {
    return type;
  }

  /** The base unit; empty for a number of things. */
  public String unit() {
    return unit;
  }

  public String description() {
    return description;
  }

  public List<String> tagNames() {
    return tagNames;
  }

  /** The value of a tag for a constant. */
  public static String tag(Enum<?> value) {
    return value.name().toLowerCase(Locale.ROOT);
  }

  /** The values of a tag for these constants. */
  static List<String> tagsOf(Enum<?>... values) {
    return Arrays.stream(values).map(GrapevineMeter::tag).toList();
  }

  /**
   * Creates this counter at 0 for every combination of tag values. Series that exist keep their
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
