package io.grapevine.job;

import io.grapevine.job.selection.Requirements;
import io.grapevine.libp2p.peer.PeerId;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The options that a client can set for a job, apart from its type and payload. They are parsed
 * once and passed as a unit from the request to the store. Every option needs a rule in {@link
 * OptionRules}.
 *
 * @param timeout the timeout for the entire job, from when it first becomes due until its outcome;
 *     null in a request to use the requester's default
 * @param labels client-defined name-value pairs for filtering job lists, sorted by name
 * @param maxAttempts the maximum number of attempts; null in a request to use the requester's
 *     default
 * @param delivery whether a started attempt may be followed by another
 * @param priority the job's priority among the jobs of its requester
 * @param attemptTimeout the timeout for a single attempt; null if only the job's timeout applies
 * @param workers the only workers that may run the job, sorted by id; empty to allow any worker
 * @param callback the URL that is notified when the job ends; null for none
 * @param runAt the earliest time at which the job may start, or null for now
 * @param delay the time until the job may start, counted from the submission. The requester sets
 *     {@code runAt} from it
 * @param backoff the delays between attempts; null for the default of short delays and immediate
 *     fail-over
 * @param concurrency the concurrency key and its limit, or null for no limit
 * @param after the jobs and batches that must succeed before this one starts; null for none
 * @param afterAny the jobs and batches that must have ended, with whatever outcome; null for none
 * @param uniqueKey the deduplication key, or null for none. No new job is created while another job
 *     with the same client, type and key has not been awarded yet
 * @param payloadFrom the job whose result becomes the payload, and which must therefore succeed
 *     first; null for none
 * @param trace the submitter's trace context, or null if it had none
 * @param retryOf the finished job that this one repeats. Only the requester sets it
 * @param overrides the options that retries of this job or of its ancestors have changed, which
 *     replace those of every descendant; null if there are none
 * @param ownDelivery true if the client has asked for {@code AT_LEAST_ONCE} explicitly, so that no
 *     {@link Declaration} changes it; otherwise null
 * @param declarable how a worker's {@link Declaration} may change the options that the requester
 *     has filled in; null if it may change none. Only the requester sets it
 */
@RecordBuilder
public record JobOptions(
    @Nullable Duration timeout,
    Map<String, String> labels,
    @Nullable Integer maxAttempts,
    Delivery delivery,
    Requirements requirements,
    Priority priority,
    @Nullable Duration attemptTimeout,
    Set<PeerId> workers,
    @Nullable String callback,
    @Nullable Instant runAt,
    @Nullable Duration delay,
    @Nullable BackoffPolicy backoff,
    @Nullable Concurrency concurrency,
    @Nullable List<JobId> after,
    @Nullable List<JobId> afterAny,
    @Nullable String uniqueKey,
    @Nullable JobId payloadFrom,
    @Nullable TraceParent trace,
    @Nullable JobId retryOf,
    @Nullable JobOptions overrides,
    @Nullable Boolean ownDelivery,
    @Nullable Set<Declaration.Change> declarable) {
  /** The longest timeout that a client may request, which is also the default timeout of a job. */
  public static final Duration MAX_TIMEOUT = Duration.ofDays(365);

  /** The maximum number of jobs in {@code after} and {@code afterAny} together. */
  public static final int MAX_PREDECESSORS = 100;

  /** The maximum number of workers that a job can be restricted to. */
  public static final int MAX_WORKERS = 64;

  /** The options that apply if the client specifies none. */
  public static final JobOptions DEFAULTS = builder().build();

  /**
   * @throws IllegalArgumentException if a time or the number of attempts is not positive, or too
   *     many workers are named
   */
  public JobOptions {
    if ((timeout != null && !timeout.isPositive())
        || (attemptTimeout != null && !attemptTimeout.isPositive())) {
      throw new IllegalArgumentException("a timeout must be positive");
    }
    if (maxAttempts != null && maxAttempts < 1) {
      throw new IllegalArgumentException("a job needs at least one attempt");
    }
    if (workers.size() > MAX_WORKERS) {
      throw new IllegalArgumentException(
          "a job can be restricted to at most " + MAX_WORKERS + " workers");
    }
    labels = labels.isEmpty() ? Map.of() : Collections.unmodifiableMap(new TreeMap<>(labels));
    workers = workers.isEmpty() ? Set.of() : Collections.unmodifiableSet(new TreeSet<>(workers));
    after = after == null || after.isEmpty() ? null : after.stream().distinct().toList();
    afterAny =
        afterAny == null || afterAny.isEmpty() ? null : afterAny.stream().distinct().toList();
    declarable =
        declarable == null || declarable.isEmpty()
            ? null
            : Collections.unmodifiableSet(EnumSet.copyOf(declarable));
  }

  /**
   * Whether the job starts in status {@link JobStatus#SCHEDULED}, because it may not be due
   * immediately.
   */
  public boolean isScheduled() {
    return runAt != null
        || delay != null
        || concurrency != null
        || after != null
        || afterAny != null
        || payloadFrom != null;
  }

  /** The jobs and batches in {@code after}, {@code afterAny} and {@code payloadFrom}. */
  public List<JobId> predecessors() {
    Stream<JobId> named =
        Stream.concat(Stream.ofNullable(after), Stream.ofNullable(afterAny)).flatMap(List::stream);
    return Stream.concat(named, Stream.ofNullable(payloadFrom)).distinct().toList();
  }

  /** Whether the job is cancelled if this predecessor does not succeed. */
  public boolean needsSuccessOf(JobId predecessor) {
    return predecessor.equals(payloadFrom) || (after != null && after.contains(predecessor));
  }

  /** Whether the given worker is allowed to run the job. */
  public boolean accepts(PeerId worker) {
    return workers.isEmpty() || workers.contains(worker);
  }

  /** Returns a builder initialized with the defaults. */
  public static JobOptionsBuilder builder() {
    return JobOptionsBuilder.builder()
        .labels(Map.of())
        .delivery(Delivery.AT_LEAST_ONCE)
        .requirements(Requirements.NONE)
        .priority(Priority.NORMAL)
        .workers(Set.of());
  }

  /** Returns a builder with the defaults, and with the delivery that a client has named, if any. */
  public static JobOptionsBuilder withDelivery(@Nullable Delivery named) {
    return named == null
        ? builder()
        : builder().delivery(named).ownDelivery(named == Delivery.AT_LEAST_ONCE ? true : null);
  }

  /** Returns the delivery that the client has named, or null if it has left that open. */
  public @Nullable Delivery namedDelivery() {
    return delivery == Delivery.AT_LEAST_ONCE && ownDelivery == null ? null : delivery;
  }

  /** Returns a builder initialized with these options. */
  public JobOptionsBuilder toBuilder() {
    return JobOptionsBuilder.builder(this);
  }
}
