package io.grapevine.storage.rows;

import io.grapevine.coordination.store.JobStore;
import io.grapevine.job.Content;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobSpec;
import io.grapevine.job.data.Bytes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A job that this requester has claimed, consisting of its durable state and the events that are
 * not yet written. Thread-safe.
 *
 * <p>A job has at most one write in progress, which includes all events that are pending when the
 * writer executes it. For example, a short job's attempt start, attempt end and outcome are usually
 * stored in a single row update.
 */
public final class UnfinishedJob {

  private final List<JobEvent> history;
  private final List<Pending> pending = new ArrayList<>();

  /** The stored form of {@link #history}. */
  private String text;

  private Job durable;
  private Job ahead;
  private int entries;
  private boolean isWriting;
  private boolean isBroken;
  private boolean isRejected;

  /**
   * A change that has not been written yet.
   *
   * @param event the event to append to the history, or null if there is none
   * @param after the job's state after this and all earlier changes
   * @param backoff the delay before the job is due again if it is returned to the queue, or null if
   *     it stays claimed
   */
  private record Pending(
      @Nullable JobEvent event,
      Job after,
      @Nullable Content result,
      @Nullable Duration backoff,
      CompletableFuture<Void> done) {}

  /**
   * The update that one write applies to the job's row.
   *
   * @param parts the number of pending changes that the write covers
   * @param starts the number of covered awards that count against the rate limit
   * @param backoff the delay before the job is due again if it is returned to the queue, or null if
   *     it stays claimed
   * @param isBlank whether the job has finished, and leaves its owner nothing to fetch
   */
  public record Change(
      int parts,
      int starts,
      Job job,
      String history,
      @Nullable Content result,
      @Nullable Duration backoff,
      boolean isBlank) {
    /** Returns this change for a parent, whose children determine whether it is blank. */
    public Change withBlank(boolean blank) {
      return new Change(parts, starts, job, history, result, backoff, blank);
    }
  }

  private UnfinishedJob(List<JobEvent> history, String text, Job job) {
    this.history = new ArrayList<>(history);
    this.text = text;
    this.durable = job;
    this.ahead = job;
    this.entries = history.size();
  }

  /** Creates an instance for a job that is already stored. */
  static UnfinishedJob stored(List<JobEvent> history, String text) {
    return new UnfinishedJob(history, text, fold(history));
  }

  /** Creates an instance for a new job, which the intake is about to insert. */
  public static UnfinishedJob submitted(JobEvent.Submitted event) {
    return new UnfinishedJob(List.of(), "", Job.submitted(event));
  }

  /**
   * Rebuilds a job from its history.
   *
   * @throws DamagedJobException if the history is inconsistent
   */
  public static Job fold(List<JobEvent> history) {
    if (!(history.getFirst() instanceof JobEvent.Submitted first)) {
      throw new DamagedJobException("The job's history does not begin with its submission");
    }
    if (history.stream().anyMatch(event -> !event.job().equals(first.spec().id()))) {
      throw new DamagedJobException("The job's history contains an event of another job");
    }
    try {
      return Job.of(history);
    } catch (IllegalStateException | IllegalArgumentException outOfPlace) {
      throw new DamagedJobException("The job's history has a gap", outOfPlace);
    }
  }

  /**
   * Applies an event. Events that are not stored in the history change only the in-memory state.
   *
   * @return a future that completes when this event and all earlier ones are durable
   * @throws IllegalStateException if the event is invalid in the job's current state
   */
  public synchronized CompletableFuture<Void> add(JobEvent event, @Nullable Content result) {
    ahead = ahead.apply(event);
    if (!JobStore.isKept(event, entries)) {
      durable = durable.apply(event);
      return pending.isEmpty() ? CompletableFuture.completedFuture(null) : add(null, null, null);
    }
    entries++;
    Duration backoff =
        event instanceof JobEvent.Deferred it ? Duration.between(it.at(), it.until()) : null;
    return add(event, result, backoff);
  }

  /**
   * Applies several events, attaching the result to the last one. Returns the future of the last
   * event.
   */
  public synchronized CompletableFuture<Void> addAll(
      List<JobEvent> events, @Nullable Content result) {
    for (JobEvent event : events.subList(0, events.size() - 1)) {
      var _ = add(event, null);
    }
    return add(events.getLast(), result);
  }

  /** Returns the job to the stored queue with its next write. */
  public synchronized CompletableFuture<Void> giveBack(Duration backoff) {
    return add(null, null, backoff);
  }

  private CompletableFuture<Void> add(
      @Nullable JobEvent event, @Nullable Content result, @Nullable Duration backoff) {
    pending.add(new Pending(event, ahead, result, backoff, new CompletableFuture<>()));
    return pending.getLast().done();
  }

  /**
   * Marks a write as started and returns true, unless one is already in progress or nothing is
   * pending.
   */
  public synchronized boolean beginWrite() {
    boolean begins = !isWriting && !pending.isEmpty();
    isWriting |= begins;
    return begins;
  }

  /** Returns the approximate heap usage of the next write, in bytes. */
  public synchronized long pendingBytes() {
    Content result = pending.isEmpty() ? null : pending.getLast().result();
    return text.length() + (result == null ? 0L : result.inlineSize());
  }

  /**
   * Encodes the pending events. The encoding runs outside the lock, so it does not block threads
   * that add events.
   */
  public Change change() {
    return change(_ -> true);
  }

  /** Encodes only the pending events before the first award. The resulting change may be empty. */
  public Change changeBeforeAward() {
    return change(part -> !(part.event() instanceof JobEvent.Awarded));
  }

  private Change change(Predicate<Pending> isIncluded) {
    int starts;
    List<Pending> parts;
    StringBuilder next;
    int number;
    synchronized (this) {
      parts = pending.stream().takeWhile(isIncluded).toList();
      if (parts.isEmpty()) {
        return new Change(0, 0, durable, text, null, null, false);
      }
      starts = starts(parts);
      next = new StringBuilder(text);

      // Count the stored lines, because they may include events from a newer version that were
      // skipped during decoding.
      number = (int) text.lines().count();
    }
    Pending last = parts.getLast();
    List<JobEvent> events = parts.stream().map(Pending::event).filter(Objects::nonNull).toList();
    next.append(HistoryText.lines(number, events, last.after()));
    return new Change(
        parts.size(),
        starts,
        last.after(),
        next.toString(),
        last.result(),
        last.backoff(),
        last.after().status().isFinal()
            && BlankResults.isBlank(last.after().status(), last.result()));
  }

  /**
   * Returns the number of starts that count against the rate limit. An award counts only if its
   * attempt is still open. If the attempt has already ended, the payload is never sent, so the job
   * does not start.
   */
  private int starts(List<Pending> parts) {
    Job after = parts.getLast().after();
    boolean isAwarded = parts.stream().anyMatch(part -> part.event() instanceof JobEvent.Awarded);
    return isAwarded && after.openAttempt().isPresent() ? 1 : 0;
  }

  /** Applies a change that is durable, and returns the futures that waited for it, in order. */
  public synchronized List<CompletableFuture<Void>> written(Change change) {
    List<Pending> parts = pending.subList(0, change.parts());
    parts.stream().map(Pending::event).filter(Objects::nonNull).forEach(history::add);
    text = change.history();
    durable = change.job();
    return remove(parts);
  }

  /** Ends the write, once its futures have been completed. */
  public synchronized void endWrite() {
    isWriting = false;
  }

  /** Records that a write has failed, and returns the futures of all pending entries. */
  public synchronized List<CompletableFuture<Void>> failed() {
    isBroken = true;
    isWriting = false;
    return remove(pending);
  }

  private static List<CompletableFuture<Void>> remove(List<Pending> parts) {
    List<CompletableFuture<Void>> futures = parts.stream().map(Pending::done).toList();
    parts.clear();
    return futures;
  }

  /** Whether the store has this job. */
  public synchronized boolean isStored() {
    return !history.isEmpty();
  }

  /** Makes all further writes fail, because the stored row may differ from the in-memory state. */
  public synchronized void markBroken() {
    isBroken = true;
  }

  /**
   * Records that the database has permanently rejected the job's next event, so the job must fail
   * without it.
   */
  public synchronized void markRejected() {
    isRejected = true;
  }

  public synchronized boolean isRejected() {
    return isRejected;
  }

  public synchronized boolean isBroken() {
    return isBroken;
  }

  /**
   * Returns the job's durable state. A claimed job is reported as due even if its history does not
   * show that yet.
   */
  public synchronized Job job() {
    return durable.due();
  }

  public synchronized List<JobEvent> history() {
    return List.copyOf(history);
  }

  public synchronized Content payload() {
    return durable.spec().payload();
  }

  /** The job without the bytes of its payload, as queries read it from the store. */
  public synchronized Job withoutPayload() {
    JobSpec spec = durable.spec().withPayload(payload().from(Bytes.wrap(new byte[0])));
    return new Job(
        spec,
        durable.requester(),
        durable.submittedAt(),
        durable.status(),
        durable.refusals(),
        durable.attempts(),
        durable.outcome(),
        durable.finishedAt(),
        durable.isParent());
  }
}
