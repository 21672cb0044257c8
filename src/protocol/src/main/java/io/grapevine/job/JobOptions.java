package io.grapevine.job;

import io.grapevine.job.selection.Requirements;
import io.grapevine.job.selection.SelectionPolicy;
import io.grapevine.libp2p.peer.PeerId;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What a client chooses for a job besides its type and payload. The value is read once and carried
 * whole, from the request to the store. Each option needs a line in {@link OptionRules}.
 *
 * @param timeout the timeout for the whole job, from when it first becomes due to its outcome; null
 *     in a request for the default of the requester
 * @param labels the client's own names and values, for lists; in the order of the names
 * @param maxAttempts how many workers may be tried; absent in a request for the default of the
 *     requester
 * @param delivery whether a started attempt may be followed by another
 * @param policy how to choose the worker; absent for the policy of the requester
 * @param priority the job's priority among the jobs of its requester
 * @param attemptTimeout the longest time for one attempt; null for no limit but the job's own
 * @param workers the only workers that may have the job, in the order of their ids; empty for any
 * @param preferredWorker the worker that gets the job if it has a free slot, even if others would
 *     be faster
 * @param readers the clients that may use the job besides its submitter; null for none
 * @param callback the URL that is notified when the job has ended; absent for none
 * @param runAt the earliest time at which the job may start, or null for now
 * @param delay the time until the job may start, counted from the submission. The requester sets
 *     {@code runAt} from it
 * @param backoff the pauses between attempts; absent for short ones, and none before a fail-over
 * @param concurrency the concurrency key and its limit, or null for no limit
 * @param after the jobs and batches that must succeed before this one starts; null for none
 * @param afterAny the jobs and batches that must have ended, with whatever outcome; null for none
 * @param uniqueKey the deduplication key, or null for none. While a job of the same client, type
 *     and key has had no award, no other one is created
 * @param payloadFrom the job whose result becomes the payload, and which must therefore succeed
 *     first; absent for none
 * @param trace the trace of the submitter, or null if it had none
 * @param retryOf the finished job that this one repeats. Only the requester sets it
 */
@RecordBuilder
public record JobOptions(
    @Nullable Duration timeout,
    Map<String, String> labels,
    @Nullable Integer maxAttempts,
    Delivery delivery,
    Requirements requirements,
    @Nullable SelectionPolicy policy,
    Priority priority,
    @Nullable Duration attemptTimeout,
    Set<PeerId> workers,
    @Nullable PeerId preferredWorker,
    @Nullable List<ReaderName> readers,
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
    @Nullable JobId retryOf) {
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
      throw new IllegalArgumentException("at most " + MAX_WORKERS + " workers can be named");
    }
    labels = labels.isEmpty() ? Map.of() : Collections.unmodifiableMap(new TreeMap<>(labels));
    workers = workers.isEmpty() ? Set.of() : Collections.unmodifiableSet(new TreeSet<>(workers));
    readers = readers == null || readers.isEmpty() ? null : readers.stream().distinct().toList();
    after = after == null || after.isEmpty() ? null : after.stream().distinct().toList();
    afterAny =
        afterAny == null || afterAny.isEmpty() ? null : afterAny.stream().distinct().toList();
  }

  /** Whether the job begins as {@link JobStatus#SCHEDULED}, since it may have to wait. */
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

  /** Whether this worker may have the job. */
  public boolean accepts(PeerId worker) {
    return workers.isEmpty() || workers.contains(worker);
  }

  /** A builder that begins with the defaults. */
  public static JobOptionsBuilder builder() {
    return JobOptionsBuilder.builder()
        .labels(Map.of())
        .delivery(Delivery.AT_LEAST_ONCE)
        .requirements(Requirements.NONE)
        .priority(Priority.NORMAL)
        .workers(Set.of());
  }

  /** A builder that begins with these options. */
  public JobOptionsBuilder toBuilder() {
    return JobOptionsBuilder.builder(this);
  }
}
