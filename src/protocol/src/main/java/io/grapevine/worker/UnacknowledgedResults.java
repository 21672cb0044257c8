package io.grapevine.worker;

import static io.grapevine.limits.Comparables.min;

import io.grapevine.job.Content;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.message.DeclineReason;
import io.grapevine.limits.BoundedMap;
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
 * Delivers results, and keeps them until their requesters acknowledge them. Their number, their age
 * and the size of their rows are limited; the oldest are removed first. Their files do not count,
 * since those are on the disk from the start. A result whose requester is not connected, or does
 * not acknowledge it at once, is moved to disk, where it survives a restart. A write that fails is
 * repeated as long as the result is kept.
 *
 * <p>The peer's own requester may take any time. It is late only if the store is, and a copy would
 * queue behind the very write that it stands in for.
 */
final class UnacknowledgedResults {
  /** How long a connected requester has before its result is copied to disk. */
  static final Duration ACKNOWLEDGEMENT_WAIT = Duration.ofSeconds(1);

  /** The interval after a failed write. It doubles each time, since a result can be large. */
  private static final Duration MIN_RETRY_INTERVAL = Duration.ofSeconds(2);

  private static final Duration MAX_RETRY_INTERVAL = Duration.ofMinutes(1);

  private static final int MAX_FAILURES = 1_000;

  private final WorkerContext context;
  private final WorkerConfig config;
  private final SequencedMap<Assignment, Kept> results = new LinkedHashMap<>();

  /** Results that are copied to disk unless they are acknowledged soon, the oldest first. */
  private final SequencedSet<Kept> unwritten = new LinkedHashSet<>();

  /** The results whose write to disk failed, with the time of the next try. */
  private final Map<Kept, Instant> retries = new LinkedHashMap<>();

  /** The latest failures of handlers. Nothing acknowledges them, so any may have been missed. */
  private final Map<Assignment, Failure> failures = new BoundedMap<>(MAX_FAILURES);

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
   * A handler is done: sends the result if the requester is connected, and keeps it.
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
    makeRoom();
    if (isConnected) {
      context.emit(new WorkerEffect.SendResult(assignment, result, done.usage(), slotFor));
    }
  }

  /** A handler has failed. A requester that presents the award again hears that verdict. */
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
    Failure failure = failures.get(assignment);
    if (failure != null) {
      context.emit(new WorkerEffect.ConfirmAward(assignment, false));
      context.emit(new WorkerEffect.SendFailure(assignment, failure, true, Duration.ZERO));
      return true;
    }
    if (context.bids.isForbidden(assignment)) {
      // This reason tells the requester that even a job which runs at most once may go elsewhere.
      context.decline(assignment, DeclineReason.NO_CAPACITY, "the attempt had not begun");
      return true;
    }
    if (context.bids.isEnded(assignment)) {
      context.decline(
          assignment, DeclineReason.ALREADY_ENDED, "it ran here, and its result is gone");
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
   * Asks whether the results without a connected requester are still wanted. One that is not gets
   * cancelled.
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

  /** The longer a result has been kept, the less often it is asked about. */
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
   * Adds the results that are on disk after a restart. If the clock was set back, they are kept no
   * longer than a new one.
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
    makeRoom();
    expire();
  }

  /** Copies all results to disk, because this worker stops. */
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

  /** The result was written to disk. */
  void stored(Assignment assignment) {
    Kept kept = results.get(assignment);
    if (kept != null && kept.isCopied && kept.content != null) {
      kept.content = null;
      diskBytes += kept.sizeOnDisk();
      makeRoom();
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

  private void makeRoom() {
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

  /** The result is lost, and its requester has to run the job again. */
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

  /** Copies to disk what is not acknowledged in time, and removes what is too old. */
  void expire() {
    if (context.isPast(checkAt)) {
      check();
    }
    while (nextWrite().filter(context::isPast).isPresent()) {
      write(unwritten.getFirst());
    }
    // All are kept for the same time, so the oldest expires first.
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
