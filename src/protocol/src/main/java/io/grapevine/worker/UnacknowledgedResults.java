package io.grapevine.worker;

import static io.grapevine.limits.Comparables.min;

import io.grapevine.job.Content;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.HeapSizes;
import io.grapevine.job.message.DeclineReason;
import io.grapevine.limits.WeighedMap;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.SequencedSet;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Delivers results, and retains them until their requesters acknowledge them. The number, age and
 * total size of the retained results are limited; the oldest are evicted first. A result's files do
 * not count towards the size, since they are always on disk. A result whose requester is
 * disconnected, or does not acknowledge it promptly, is moved to disk, where it survives a restart.
 * A failed write is retried for as long as the result is retained.
 *
 * <p>The acknowledgement timeout does not apply to this peer's own requester. That requester is
 * late only if the store is slow, and writing a copy would queue behind the write that it is meant
 * to back up.
 */
final class UnacknowledgedResults {
  /** How long a connected requester has to acknowledge a result before it is copied to disk. */
  static final Duration ACKNOWLEDGEMENT_WAIT = Duration.ofSeconds(1);

  /**
   * The initial delay before a failed write is retried. It doubles each time, since a result can be
   * large.
   */
  private static final Duration MIN_RETRY_INTERVAL = Duration.ofSeconds(2);

  private static final Duration MAX_RETRY_INTERVAL = Duration.ofMinutes(1);

  private static final int MAX_FAILURES = 1_000;
  private static final long MAX_FAILURE_BYTES = 8L << 20;

  private final WorkerContext context;
  private final WorkerConfig config;
  private final SequencedMap<Assignment, Kept> results = new LinkedHashMap<>();

  /** Results that are copied to disk unless they are acknowledged soon, the oldest first. */
  private final SequencedSet<Kept> unwritten = new LinkedHashSet<>();

  /** The results whose write to disk failed, with the time of the next try. */
  private final Map<Kept, Instant> retries = new LinkedHashMap<>();

  /**
   * The most recent handler failures. Failures are not acknowledged, so a requester may have missed
   * any of them.
   */
  private final WeighedMap<Assignment, Failure> failures =
      new WeighedMap<>(MAX_FAILURES, MAX_FAILURE_BYTES, HeapSizes::of);

  private long diskBytes;
  private Instant checkAt = Instant.MAX;

  private static final class Kept {
    private final StoredResult about;

    /** The result, or null once it is only on disk. */
    private @Nullable Content content;

    /** Whether a connected requester is about to acknowledge it. */
    private boolean isAwaited;

    /** Whether a write to disk was requested, even if that write failed. */
    private boolean isCopied;

    private Duration retryInterval = MIN_RETRY_INTERVAL;

    Kept(StoredResult about, @Nullable Content content, boolean isAwaited) {
      this.about = about;
      this.content = content;
      this.isAwaited = isAwaited;
      this.isCopied = content == null;
    }

    long sizeOnDisk() {
      return content == null ? about.size() : 0;
    }
  }

  UnacknowledgedResults(WorkerContext context) {
    this.context = context;
    this.config = context.config;
  }

  // Requesters

  /**
   * Retains the result of a finished handler, and sends it if the requester is connected.
   *
   * @param slotFor how long the slot is reserved for the next award
   */
  void completed(WorkerEvent.RunCompleted done, boolean isConnected, Duration slotFor) {
    Assignment assignment = done.assignment();
    Content result = done.result();
    StoredResult about =
        new StoredResult(
            assignment, result.fingerprint(), result.inlineSize(), done.usage(), context.now());
    Kept kept = new Kept(about, result, isConnected);
    results.put(assignment, kept);
    if (fitsOnDisk(kept) && !assignment.requester().equals(context.self)) {
      unwritten.add(kept);
    }
    if (!isConnected) {
      write(kept);
      checkLater(kept);
    }
    evictOverLimits();
    if (isConnected) {
      context.emit(new WorkerEffect.SendResult(assignment, result, done.usage(), slotFor));
    }
  }

  /**
   * Records a handler's failure, so that it can be reported again if the requester resends the
   * award.
   */
  void failed(Assignment assignment, Failure failure) {
    context.bids.end(assignment);
    failures.put(assignment, failure);
  }

  private void send(StoredResult about, Content result) {
    context.emit(
        new WorkerEffect.SendResult(about.assignment(), result, about.usage(), Duration.ZERO));
  }

  /**
   * Answers a repeated award of an attempt that has ended, with its result or failure if that is
   * still kept. Returns false if the attempt is not known to have ended.
   */
  boolean answerAgain(Assignment assignment) {
    Kept kept = results.get(assignment);
    if (kept != null) {
      kept.isAwaited = true;
      context.emit(new WorkerEffect.ConfirmAward(assignment, false));
      if (kept.content == null) {
        context.emit(new WorkerEffect.LoadResult(assignment));
      } else {
        send(kept.about, kept.content);
      }
      return true;
    }
    Failure failure = failures.get(assignment).orElse(null);
    if (failure != null) {
      context.emit(new WorkerEffect.ConfirmAward(assignment, false));
      context.emit(new WorkerEffect.SendFailure(assignment, failure, true, Duration.ZERO));
      return true;
    }
    if (context.bids.isForbidden(assignment)) {
      // This reason tells the requester that even an at-most-once job may be sent to another
      // worker.
      context.decline(assignment, DeclineReason.NO_CAPACITY, "the attempt had not begun");
      return true;
    }
    if (context.bids.isEnded(assignment)) {
      context.decline(
          assignment,
          DeclineReason.ALREADY_ENDED,
          "the attempt already ran on this worker, and its result is gone");
      return true;
    }
    return false;
  }

  void acknowledged(Assignment assignment) {
    if (remove(assignment)) {
      context.bids.end(assignment);
    }
  }

  void requesterLost(Assignment assignment) {
    Kept kept = results.get(assignment);
    if (kept != null) {
      kept.isAwaited = false;
      checkLater(kept);
      write(kept);
    }
  }

  /**
   * Asks disconnected requesters whether they still want their results. Unwanted results are then
   * discarded.
   */
  private void check() {
    checkAt = Instant.MAX;
    for (Kept kept : results.values()) {
      if (!kept.isAwaited) {
        context.emit(new WorkerEffect.CheckAttempt(kept.about.assignment()));
        checkLater(kept);
      }
    }
  }

  /** Schedules the next check. The interval grows with the result's age. */
  private void checkLater(Kept kept) {
    Duration age = Duration.between(kept.about.since(), context.now());
    checkAt =
        min(
            checkAt,
            context.now().plus(OpenAttempt.CHECK_INTERVAL).plusSeconds(age.toSeconds() / 8));
  }

  boolean has(Assignment assignment) {
    return results.containsKey(assignment);
  }

  boolean hasAny(Predicate<Assignment> wanted) {
    return results.keySet().stream().anyMatch(wanted);
  }

  boolean isEmpty() {
    return results.isEmpty();
  }

  boolean isAnyAwaited() {
    return results.values().stream().anyMatch(kept -> kept.isAwaited);
  }

  // Disk

  /**
   * Adds the results found on disk after a restart. Timestamps are capped at now, so that a clock
   * that was set back does not extend their retention.
   */
  void found(List<StoredResult> stored) {
    Map<Assignment, Kept> newer = new LinkedHashMap<>(results);
    results.clear();
    for (StoredResult one :
        stored.stream().sorted(Comparator.comparing(StoredResult::since)).toList()) {
      if (!newer.containsKey(one.assignment()) && !has(one.assignment())) {
        results.put(one.assignment(), new Kept(one.notAfter(context.now()), null, false));
        diskBytes += one.size();
      }
    }
    results.putAll(newer);
    checkAt = context.now().plus(OpenAttempt.CHECK_INTERVAL);
    evictOverLimits();
    expire();
  }

  /** Copies all results to disk before the worker stops. */
  void writeAll() {
    results.values().forEach(this::write);
  }

  private boolean fitsOnDisk(Kept kept) {
    return config.maxResultsDisk() > 0 && kept.about.size() <= config.maxResultsDisk();
  }

  private void write(Kept kept) {
    unwritten.remove(kept);
    if ((retries.remove(kept) != null || !kept.isCopied)
        && fitsOnDisk(kept)
        && kept.content != null) {
      kept.isCopied = true;
      context.emit(new WorkerEffect.StoreResult(kept.about, kept.content));
    }
  }

  /** Drops the in-memory copy of a result that has been written to disk. */
  void stored(Assignment assignment) {
    Kept kept = results.get(assignment);
    if (kept != null && kept.isCopied && kept.content != null) {
      kept.content = null;
      diskBytes += kept.sizeOnDisk();
      evictOverLimits();
    }
  }

  /** Schedules a retry after a failed write to disk. */
  void notStored(Assignment assignment) {
    Kept kept = results.get(assignment);
    if (kept != null && kept.isCopied && kept.content != null) {
      retries.put(kept, context.now().plus(kept.retryInterval));
      kept.retryInterval = min(kept.retryInterval.multipliedBy(2), MAX_RETRY_INTERVAL);
    }
  }

  private void evictOverLimits() {
    while (results.size() > config.maxResults()) {
      expire(results.firstEntry().getKey());
    }
    while (diskBytes > config.maxResultsDisk()) {
      Kept oldest =
          results.values().stream().filter(kept -> kept.sizeOnDisk() > 0).findFirst().orElseThrow();
      expire(oldest.about.assignment());
    }
  }

  /** Sends a result that was read from disk, unless it is damaged. */
  void loaded(Assignment assignment, Content result) {
    Kept kept = results.get(assignment);
    if (kept != null && !kept.about.digest().equals(result.fingerprint())) {
      unreadable(assignment);
    } else if (kept != null && kept.isAwaited) {
      send(kept.about, result);
    }
  }

  /**
   * Discards a result that cannot be read, and reports a retryable failure so that the requester
   * runs the job again.
   */
  void unreadable(Assignment assignment) {
    Kept kept = results.get(assignment);
    expire(assignment);
    if (kept != null && kept.isAwaited) {
      Failure failure =
          Failure.transientFailure(
              FailureCode.WORK_FAILED, "the result cannot be read from this worker's disk");
      context.emit(new WorkerEffect.SendFailure(assignment, failure, true, Duration.ZERO));
    }
  }

  // Timers

  /** Copies results that were not acknowledged in time to disk, and removes expired results. */
  void expire() {
    if (context.isPast(checkAt)) {
      check();
    }
    while (nextWrite().filter(context::isPast).isPresent()) {
      write(unwritten.getFirst());
    }
    // All results have the same retention time, so the oldest expires first.
    while (nextExpiry().filter(context::isPast).isPresent()) {
      expire(results.firstEntry().getKey());
    }
    retries.entrySet().stream()
        .filter(retry -> context.isPast(retry.getValue()))
        .map(Map.Entry::getKey)
        .toList()
        .forEach(this::write);
  }

  Optional<Instant> nextDeadline() {
    Stream<Instant> regular =
        Stream.concat(nextExpiry().map(it -> min(it, checkAt)).stream(), nextWrite().stream());
    return Stream.concat(regular, retries.values().stream()).min(Instant::compareTo);
  }

  private Optional<Instant> nextExpiry() {
    return results.values().stream()
        .findFirst()
        .map(oldest -> oldest.about.since().plus(config.resultRetention()));
  }

  private Optional<Instant> nextWrite() {
    return unwritten.stream()
        .findFirst()
        .map(oldest -> oldest.about.since().plus(ACKNOWLEDGEMENT_WAIT));
  }

  /** Removes a result that was not acknowledged. */
  void expire(Assignment assignment) {
    if (remove(assignment)) {
      context.bids.end(assignment);
      context.report(new WorkerReport.ResultExpired(assignment));
    }
  }

  private boolean remove(Assignment assignment) {
    Kept kept = results.remove(assignment);
    if (kept == null) {
      return false;
    }
    unwritten.remove(kept);
    retries.remove(kept);
    diskBytes -= kept.sizeOnDisk();
    if (kept.isCopied) {
      context.emit(new WorkerEffect.DeleteResult(assignment));
    }
    return true;
  }
}
