package io.grapevine.storage.jobs;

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
 * A job that this requester has claimed: as it is in the store, and the entries that are not
 * written yet. Safe for use by many threads.
 *
 * <p>A job has one write at a time, which takes along all entries that are pending when the writer
 * gets to it. For example, the start of a short job's attempt, its end and the outcome usually cost
 * one update of its row together.
 */
final class UnfinishedJob {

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
   * Something that waits for a write.
   *
   * @param event the new entry of the history, or null if it gets none
   * @param after the job with this and all earlier entries
   * @param backoff the minimum time for which the job returns to the store, or null if it does not
   *     return
   */
  private record Pending(
      @Nullable JobEvent event,
      Job after,
      @Nullable Content result,
      @Nullable Duration backoff,
      CompletableFuture<Void> done) {}

  /**
   * What one write makes of the job's row.
   *
   * @param parts how many of the pending entries it covers
   * @param starts the number of starts among the covered awards, as a rate limit counts them
   * @param backoff the minimum time for which the job returns to the store, or null if it does not
   *     return
   */
  record Change(
      int parts,
      int starts,
      Job job,
      String history,
      @Nullable Content result,
      @Nullable Duration backoff) {}

  private UnfinishedJob(List<JobEvent> history, String text, Job job) {
    this.history = new ArrayList<>(history);
    this.text = text;
    this.durable = job;
    this.ahead = job;
    this.entries = history.size();
  }

  /** A job that is in the store. */
  static UnfinishedJob stored(List<JobEvent> history, String text) {
    return new UnfinishedJob(history, text, fold(history));
  }

  /** A job whose first write has yet to insert it. */
  static UnfinishedJob submitted(JobEvent.Submitted event) {
    return new UnfinishedJob(List.of(), "", Job.submitted(event));
  }

  /**
   * Rebuilds a job from its history.
   *
   * @throws DamagedJobException if the history is inconsistent
   */
  static Job fold(List<JobEvent> history) {
    if (!(history.getFirst() instanceof JobEvent.Submitted first)) {
      throw new DamagedJobException("The history of a job does not begin with its submission");
    }
    if (history.stream().anyMatch(event -> !event.job().equals(first.spec().id()))) {
      throw new DamagedJobException("The history of a job has an event of another job");
    }
    try {
      return Job.of(history);
    } catch (IllegalStateException | IllegalArgumentException outOfPlace) {
      throw new DamagedJobException("The history of a job has a gap", outOfPlace);
    }
  }

  /**
   * Adds an entry. One that the history does not keep changes the job in memory only.
   *
   * @return a future that completes when this entry and all earlier ones are durable
   * @throws IllegalStateException if the job does not accept it now
   */
  synchronized CompletableFuture<Void> add(JobEvent event, @Nullable Content result) {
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

  /** Adds entries, and returns the future of the last one, which has the result. */
  synchronized CompletableFuture<Void> addAll(List<JobEvent> events, @Nullable Content result) {
    for (JobEvent event : events.subList(0, events.size() - 1)) {
      var _ = add(event, null);
    }
    return add(events.getLast(), result);
  }

  /** Lets the job return to the store with its next write. */
  synchronized CompletableFuture<Void> giveBack(Duration backoff) {
    return add(null, null, backoff);
  }

  private CompletableFuture<Void> add(
      @Nullable JobEvent event, @Nullable Content result, @Nullable Duration backoff) {
    pending.add(new Pending(event, ahead, result, backoff, new CompletableFuture<>()));
    return pending.getLast().done();
  }

  /** Begins a write, unless one is under way or there is no reason for one. */
  synchronized boolean beginWrite() {
    boolean begins = !isWriting && !pending.isEmpty();
    isWriting |= begins;
    return begins;
  }

  /** The heap that the pending entries use, approximately. */
  synchronized long pendingBytes() {
    Content result = pending.isEmpty() ? null : pending.getLast().result();
    return text.length() + (result == null ? 0L : result.inlineSize());
  }

  /** Encodes the pending entries, without holding up the thread that adds more. */
  Change change() {
    return change(_ -> true);
  }

  /** Encodes the pending entries before the first award, of which there may be none. */
  Change changeBeforeAward() {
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
        return new Change(0, 0, durable, text, null, null);
      }
      starts = starts(parts);
      next = new StringBuilder(text);

      // The text may have events of a newer version, which the history has skipped.
      number = (int) text.lines().count();
    }
    Pending last = parts.getLast();
    List<JobEvent> events = parts.stream().map(Pending::event).filter(Objects::nonNull).toList();
    next.append(HistoryText.lines(number, events, last.after()));
    return new Change(
        parts.size(), starts, last.after(), next.toString(), last.result(), last.backoff());
  }

  /** Only an attempt that is still open will get its payload, so no other one counts. */
  private int starts(List<Pending> parts) {
    Job after = parts.getLast().after();
    if (parts.stream().noneMatch(part -> part.event() instanceof JobEvent.Awarded)
        || after.openAttempt().isEmpty()) {
      return 0;
    }
    return 1;
  }

  /** Applies a change that is durable, and returns the futures that waited for it, in order. */
  synchronized List<CompletableFuture<Void>> written(Change change) {
    List<Pending> parts = pending.subList(0, change.parts());
    parts.stream().map(Pending::event).filter(Objects::nonNull).forEach(history::add);
    text = change.history();
    durable = change.job();
    return remove(parts);
  }

  /** Ends the write, after its futures were completed. */
  synchronized void endWrite() {
    isWriting = false;
  }

  /** Notes that a write has failed, and returns the futures of all pending entries. */
  synchronized List<CompletableFuture<Void>> failed() {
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
  synchronized boolean isStored() {
    return !history.isEmpty();
  }

  /** The row may differ from this memory, so all further writes must fail. */
  synchronized void markBroken() {
    isBroken = true;
  }

  /** The store will never accept its next entry, so the job has to end without that. */
  synchronized void markRejected() {
    isRejected = true;
  }

  synchronized boolean isRejected() {
    return isRejected;
  }

  synchronized boolean isBroken() {
    return isBroken;
  }

  /** A claimed job is due, even before its history says so. */
  synchronized Job job() {
    return durable.due();
  }

  synchronized List<JobEvent> history() {
    return List.copyOf(history);
  }

  synchronized Content payload() {
    return durable.spec().payload();
  }

  /** The job without the bytes of its payload, as queries read it from the store. */
  synchronized Job withoutPayload() {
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
