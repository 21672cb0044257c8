package io.grapevine.scheduler;

import io.grapevine.job.AttemptEnd;
import io.grapevine.job.AttemptId;
import io.grapevine.job.Content;
import io.grapevine.job.Delivery;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobSpec;
import io.grapevine.job.Outcome;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The entries and messages of one job. Entries are written at once. Messages leave in order, each
 * when the journal has the entries that it depends on:
 *
 * <ul>
 *   <li>Awards without the payload are sent before anything is durable. They use a slot for a
 *       moment, which does no harm if the job is lost.
 *   <li>The payload is sent, and the worker's confirmation counts, only when the award is durable,
 *       and with it the submission.
 *   <li>With at-most-once delivery, the start has to be durable before the payload is sent.
 *       Otherwise a restarted requester could start the job again.
 *   <li>No deadline applies while an award is being written, because the worker's answers wait,
 *       too.
 *   <li>The result is acknowledged and the outcome published only when the outcome is durable.
 * </ul>
 */
final class Outbox {
  private final JobSpec spec;
  private final Effects effects;
  private final Deque<Entry> unwritten = new ArrayDeque<>();
  private final Deque<Action> actions = new ArrayDeque<>();

  private long committed;

  /** Later actions wait for this write, that of the outcome. */
  private long barrier;

  /** Attempts that have not ended, or are asked for their result again. */
  private final Set<AttemptId> live = new LinkedHashSet<>();

  /** The write that the payload of an attempt waits for. */
  private final Map<AttemptId, Long> awards = new LinkedHashMap<>();

  private long latestAward;

  /** Whether the job was not accepted, so that nothing of it is written. */
  private boolean isWithdrawn;

  private record Entry(long write, JobEvent event) {}

  /** An action that runs when this write is durable. */
  private record Action(long write, Runnable action) {}

  Outbox(JobSpec spec, Effects effects) {
    this.spec = spec;
    this.effects = effects;
  }

  /** Writes an entry, and notifies watchers when it is durable. Returns the number of the write. */
  private long write(JobEvent event, @Nullable Content result) {
    long write = effects.write(event, result);
    unwritten.add(new Entry(write, event));
    return write;
  }

  /** Runs an action in its turn, which may be now. */
  void inOrder(Runnable action) {
    afterCommit(0, action);
  }

  /** Runs an action in its turn, and not before this write is durable. */
  private void afterCommit(long write, Runnable action) {
    long needed = Math.max(write, barrier);
    if (actions.isEmpty() && needed <= committed) {
      action.run();
    } else {
      actions.add(new Action(needed, action));
    }
  }

  /** The journal has stored this write and all before it. */
  void stored(long write) {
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

  /** Handles a worker's confirmation when its award is durable. */
  void afterAward(AttemptId attempt, Runnable action) {
    Long award = awards.remove(attempt);
    if (award == null) {
      // The award was made before a restart, or is confirmed again.
      action.run();
    } else {
      afterCommit(award, action);
    }
  }

  /** The job is not accepted: nothing more is written. */
  void withdraw() {
    isWithdrawn = true;
  }

  /** Adds an attempt from before a restart. */
  void resume(Attempt attempt) {
    live.add(attempt.id());
  }

  /** Whether a worker may have the job. */
  boolean hasWorker() {
    return !live.isEmpty();
  }

  void record(JobEvent event) {
    if (event instanceof JobEvent.Awarded awarded) {
      live.add(awarded.attempt());
    } else if (event instanceof JobEvent.AttemptEnded ended) {
      live.remove(ended.attempt());
    }
    if (isWithdrawn) {
      return;
    }
    if (effects.isBehind() && event.isRepetitive()) {
      effects.add(new SchedulerEffect.EntryDropped(event));
      return;
    }
    long write = write(event, null);
    if (event instanceof JobEvent.Awarded awarded) {
      latestAward = write;
      awards.put(awarded.attempt(), write);
    } else if (event instanceof JobEvent.AttemptStarted started
        && spec.options().delivery() == Delivery.AT_MOST_ONCE) {
      awards.put(started.attempt(), write);
    }
  }

  void dial(SchedulerEffect.Dial award) {
    // Also an attempt that has delivered, if its result was lost with a restart.
    live.add(award.attempt());
    inOrder(() -> sendIfLive(award));
  }

  void sendPayload(AttemptId attempt) {
    afterCommit(
        awards.getOrDefault(attempt, 0L),
        () -> sendIfLive(new SchedulerEffect.SendPayload(attempt, spec.payload())));
  }

  /** The attempt may have ended while its dial or payload waited for the journal. */
  private void sendIfLive(SchedulerEffect.AttemptEffect effect) {
    if (live.contains(effect.attempt())) {
      effects.add(effect);
    }
  }

  void abandon(AttemptId attempt, AttemptEnd reason) {
    SchedulerEffect effect = new SchedulerEffect.AbandonAttempt(attempt, reason);
    if (isWithdrawn) {
      effects.add(effect);
    } else {
      inOrder(() -> effects.add(effect));
    }
  }

  /** Ends the job; comes once. Nothing but {@link #acknowledge} follows. */
  void conclude(Outcome outcome, @Nullable Content result) {
    if (!isWithdrawn) {
      barrier = write(new JobEvent.Concluded(spec.id(), effects.now(), outcome), result);
      inOrder(() -> effects.add(new SchedulerEffect.Publish(outcome)));
    }
  }

  void acknowledge(AttemptId attempt) {
    inOrder(() -> effects.add(new SchedulerEffect.AcknowledgeResult(attempt)));
  }
}
