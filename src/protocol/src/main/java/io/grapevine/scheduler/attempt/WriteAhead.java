package io.grapevine.scheduler.attempt;

import io.grapevine.job.AttemptEnd;
import io.grapevine.job.AttemptId;
import io.grapevine.job.Content;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobSpec;
import io.grapevine.job.Outcome;
import io.grapevine.job.data.Bytes;
import io.grapevine.scheduler.Effects;
import io.grapevine.scheduler.SchedulerEffect;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Orders one job's history writes and outgoing messages. Entries are written immediately. Messages
 * are sent in order, each as soon as the entries that it depends on are durable:
 *
 * <ul>
 *   <li>An award is sent only when it is durable. So a worker never sees an attempt that the store
 *       could lose, and no attempt number is used twice.
 *   <li>With at-most-once delivery, the start has to be durable before the payload is sent.
 *       Otherwise a restarted requester could start the job again.
 *   <li>No deadline applies while an award or such a start is being written.
 *   <li>An attempt is cancelled at its worker only once the attempt's end is durable. A requester
 *       whose job was taken over can no longer write, so it never cancels an attempt that now
 *       belongs to another requester.
 *   <li>The result is acknowledged and the outcome published only when the outcome is durable.
 * </ul>
 */
public final class WriteAhead {
  /**
   * The maximum time for which the start entry of a short attempt is buffered, in order to write it
   * together with the end entry.
   */
  private static final Duration MAX_SHORT = Duration.ofMillis(250);

  private final JobSpec spec;
  private final Effects effects;
  private final Runnable finished;
  private final Deque<Entry> unwritten = new ArrayDeque<>();
  private final Deque<Action> actions = new ArrayDeque<>();

  private long committed;

  /**
   * The number of the write that concludes the job or returns it to the store, or 0. All later
   * actions wait for it.
   */
  private long barrier;

  /**
   * The sequence number of the write that must be durable before dials, payloads and deadlines are
   * processed.
   */
  private long latestAward;

  /** The outcome, retained from its write until its publication. */
  private @Nullable Outcome unpublished;

  /** The buffered start entry of a short attempt, which is written together with the next entry. */
  private @Nullable JobEvent shortStart;

  private record Entry(long write, JobEvent event) {}

  /** An action that runs when this write is durable. */
  private record Action(long write, Runnable action) {}

  WriteAhead(JobSpec spec, Effects effects, Runnable finished) {
    this.spec = spec;
    this.effects = effects;
    this.finished = finished;
  }

  /** Writes an entry, and notifies watchers when it is durable. Returns the number of the write. */
  private long write(JobEvent event, @Nullable Content result) {
    recordShortStart();
    long write = effects.write(event, result);
    unwritten.add(new Entry(write, event));
    return write;
  }

  /** Runs an action after all queued actions, or immediately if it has nothing to wait for. */
  public void inOrder(Runnable action) {
    afterCommit(0, action);
  }

  /** Runs an action after all queued ones, and not before the given write is durable. */
  private void afterCommit(long write, Runnable action) {
    long needed = Math.max(write, barrier);
    if (actions.isEmpty() && needed <= committed) {
      action.run();
    } else {
      actions.add(new Action(needed, action));
    }
  }

  /**
   * Records that the store has committed this write and all earlier ones, and runs the actions that
   * were waiting for them.
   */
  public void stored(long write) {
    while (!unwritten.isEmpty() && unwritten.element().write() <= write) {
      effects.add(new SchedulerEffect.Notify(unwritten.remove().event()));
    }
    committed = Math.max(committed, write);
    while (!actions.isEmpty() && actions.element().write() <= committed) {
      actions.remove().action().run();
    }
  }

  /** Runs an action when the latest award is durable. */
  void afterAwards(Runnable action) {
    afterCommit(latestAward, action);
  }

  public void record(JobEvent event) {
    if (effects.isBehind() && event.isRepetitive()) {
      effects.add(new SchedulerEffect.EntryDropped(event));
      return;
    }
    long write = write(event, null);
    if (event instanceof JobEvent.Awarded) {
      latestAward = write;
    }
  }

  /**
   * Writes the start of an at-most-once attempt, which must be durable before its payload is sent.
   */
  void recordOnlyStart(JobEvent.AttemptStarted start) {
    latestAward = write(start, null);
  }

  /**
   * Records a change in contact with the worker, such as the worker going silent. The entry is
   * written even if the store is lagging, because each change is reported only once.
   */
  void recordContact(JobEvent.ContactChanged change) {
    write(change, null);
  }

  /** Buffers the start entry of an attempt that is expected to end shortly. */
  void keepShortStart(JobEvent.AttemptStarted start) {
    shortStart = start;
  }

  /**
   * Returns when {@link #recordShortStart} must be called; {@code Instant.MAX} if no start entry is
   * buffered.
   */
  Instant shortStartDue() {
    return shortStart == null ? Instant.MAX : shortStart.at().plus(MAX_SHORT);
  }

  void recordShortStart() {
    JobEvent start = shortStart;
    if (start != null) {
      shortStart = null;
      record(start);
    }
  }

  /** Writes an entry, and runs an action when it is durable. */
  public void record(JobEvent event, Runnable whenDurable) {
    afterCommit(write(event, null), whenDurable);
  }

  void sendPayload(Attempt attempt) {
    whileOpen(
        attempt,
        () -> {
          attempt.isPayloadSent = true;
          effects.add(new SchedulerEffect.SendPayload(attempt.id, spec.payload()));
        });
  }

  /** Runs an action when the latest award is durable, unless the attempt has ended by then. */
  void whileOpen(Attempt attempt, Runnable action) {
    afterAwards(
        () -> {
          if (attempt.isOpen()) {
            action.run();
          }
        });
  }

  void send(SchedulerEffect.Dial award) {
    effects.add(award);
  }

  void abandon(AttemptId attempt, AttemptEnd reason) {
    SchedulerEffect effect = new SchedulerEffect.AbandonAttempt(attempt, reason);
    afterCommit(unwritten.isEmpty() ? 0 : unwritten.getLast().write(), () -> effects.add(effect));
  }

  /** Writes the outcome and publishes it once it is durable. Called at most once. */
  void conclude(Outcome outcome, @Nullable Content result) {
    barrier = write(new JobEvent.Concluded(spec.id(), effects.now(), outcome), result);
    unpublished = outcome;
    inOrder(() -> effects.add(new SchedulerEffect.Publish(outcome)));
    inOrder(finished);
  }

  /**
   * Stores a list of children, and hands the job over to the store, which completes it later.
   * Called instead of {@link #conclude}.
   */
  void fanOut(Outcome delivery, Content list) {
    Bytes signature = Objects.requireNonNull(delivery.receipt()).envelope();
    barrier = write(new JobEvent.FannedOut(spec.id(), effects.now(), delivery, signature), list);
    inOrder(finished);
  }

  /**
   * Returns the job to the store until its backoff is over. Called at most once, instead of {@link
   * #conclude}.
   */
  void defer(Instant until) {
    barrier = write(new JobEvent.Deferred(spec.id(), effects.now(), until), null);
    inOrder(finished);
  }

  /**
   * Returns the job to its lane in the store. Called at most once, instead of {@link #conclude}.
   */
  public void giveBack(Duration backoff) {
    barrier = effects.giveBack(spec.id(), backoff);
    inOrder(finished);
  }

  /**
   * Whether the job has an outcome or is being returned to the store, so that this scheduler does
   * no further work on it.
   */
  boolean isConcluded() {
    return barrier > 0;
  }

  /** The outcome that will be published once it is durable; empty if there is none. */
  public Optional<Outcome> outcome() {
    return Optional.ofNullable(unpublished);
  }

  void acknowledge(AttemptId attempt) {
    inOrder(() -> effects.add(new SchedulerEffect.AcknowledgeResult(attempt)));
  }
}
