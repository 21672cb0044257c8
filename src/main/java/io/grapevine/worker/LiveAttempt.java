package io.grapevine.worker;

import static io.grapevine.limits.Comparables.min;

import io.grapevine.job.Progress;
import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/** An attempt that uses a slot. */
sealed interface LiveAttempt {
  Award award();

  /** Whether the requester is connected. */
  boolean isConnected();

  /** When the worker acts on this attempt without an event. */
  Instant nextDeadline();

  /**
   * The award is confirmed, and the payload has not come yet.
   *
   * @param until when the slot is freed if it has not come
   */
  record AwaitingPayload(Award award, Instant until) implements LiveAttempt {
    @Override
    public boolean isConnected() {
      return true;
    }

    @Override
    public Instant nextDeadline() {
      return until;
    }
  }

  /**
   * The handler runs.
   *
   * @param items number of jobs in it; more than one for a share of a batch
   * @param isConnected whether the requester is connected; if not, there are no heartbeats
   * @param heartbeatAt when the next heartbeat is due
   * @param progressAt earliest time of a heartbeat that is only about progress
   * @param progress that the requester does not know yet
   */
  record Running(
      Award award,
      Instant startedAt,
      int items,
      boolean isConnected,
      Instant heartbeatAt,
      Instant progressAt,
      @Nullable Progress progress)
      implements LiveAttempt {
    /** Shortest time between two heartbeats because of progress; a shorter run reports none. */
    static final Duration PROGRESS_PAUSE = Duration.ofMillis(500);

    @Override
    public Instant nextDeadline() {
      Instant next = progress == null ? heartbeatAt : min(progressAt, heartbeatAt);
      return isConnected ? min(next, award.endsAt()) : award.endsAt();
    }

    Running with(@Nullable Progress latest) {
      return new Running(award, startedAt, items, isConnected, heartbeatAt, progressAt, latest);
    }

    Running withLease(Duration lease) {
      return new Running(
          award.withLease(lease), startedAt, items, isConnected, heartbeatAt, progressAt, progress);
    }

    Running disconnected() {
      return new Running(award, startedAt, items, false, heartbeatAt, progressAt, progress);
    }

    /** The requester is connected, and has heard of this attempt now. */
    Running heardAt(Instant now) {
      Instant next = now.plus(award.heartbeatInterval());
      return new Running(award, startedAt, items, true, next, now.plus(PROGRESS_PAUSE), progress);
    }
  }
}
