package io.grapevine.job;

import io.grapevine.job.data.Bytes;
import io.grapevine.job.selection.ChoiceReason;
import io.grapevine.job.selection.ReservationId;
import io.grapevine.job.selection.ScoredBid;
import io.grapevine.job.selection.SlotOrigin;
import io.grapevine.libp2p.peer.PeerId;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * An entry in the history of a job. The store has the history, and {@link Job} is the state after
 * it. One entry may describe several steps of the protocol: {@link Awarded} also has the offer and
 * the bids that led to the award.
 */
public sealed interface JobEvent {
  JobId job();

  /** The time, by the requester's clock. */
  Instant at();

  /**
   * Whether other peers control how often this entry occurs. Such entries are dropped when the
   * store falls behind.
   */
  default boolean isRepetitive() {
    return this instanceof BidRefused
        || this instanceof ProgressReported
        || this instanceof ContactChanged;
  }

  /** The first entry of a history. */
  static Submitted submission(List<JobEvent> history) {
    return (Submitted) history.getFirst();
  }

  /** Returns a copy of the history with the given specification in its submission entry. */
  static List<JobEvent> withSpec(List<JobEvent> history, JobSpec spec) {
    Submitted first = submission(history);
    List<JobEvent> changed = new ArrayList<>(history);
    changed.set(0, new Submitted(first.job(), first.at(), spec, first.requester()));
    return changed;
  }

  /** When the job's timeout began; empty if it has not been due yet. */
  static Optional<Instant> firstDueAt(List<JobEvent> history) {
    for (JobEvent event : history.reversed()) {
      if (event instanceof Released released) {
        return Optional.of(released.dueAt());
      }
    }
    Submitted first = submission(history);
    return first.spec().options().isScheduled() ? Optional.empty() : Optional.of(first.at());
  }

  /** The job was accepted. */
  record Submitted(JobId job, Instant at, JobSpec spec, PeerId requester) implements JobEvent {}

  /**
   * A requester has claimed the job from the store. This is recorded only if the job was scheduled,
   * or was last with another requester.
   *
   * @param dueAt when the job's timeout began
   */
  record Released(JobId job, Instant at, PeerId requester, Instant dueAt) implements JobEvent {}

  /** The job returns to the store for its backoff, and is due again at {@code until}. */
  record Deferred(JobId job, Instant at, Instant until) implements JobEvent {}

  /** A requester resumed the job, after a restart or in place of a dead requester. */
  record Resumed(JobId job, Instant at, PeerId requester) implements JobEvent {}

  /**
   * The job is the first of its kind in the queue, and an offer was sent to {@code recipients}
   * peers; 0 if no peer could be reached yet. Repeated offers are not recorded.
   */
  record OfferAnnounced(JobId job, Instant at, long offer, int recipients) implements JobEvent {}

  /** A worker refuses such jobs. Recorded when the job ends without a worker. */
  record BidRefused(JobId job, Instant at, Refusal refusal) implements JobEvent {}

  /**
   * A slot was chosen; its worker is dialled.
   *
   * @param reservation the reservation id of the slot
   * @param token the token that lets a successor of this requester continue the attempt
   * @param slot the offer and the bid that won the slot
   * @param bids the workers that were considered, this one first; at most {@value Job#MAX_BIDS}
   * @param held whether the job is short, and may wait at the worker for that slot
   * @param reason why this worker was chosen; absent if the stored event has none
   */
  record Awarded(
      JobId job,
      Instant at,
      AttemptId attempt,
      PeerId worker,
      ReservationId reservation,
      AwardToken token,
      SlotOrigin slot,
      List<ScoredBid> bids,
      boolean held,
      @Nullable ChoiceReason reason)
      implements JobEvent {
    public Awarded {
      bids = List.copyOf(bids);
    }
  }

  /**
   * The attempt counts as started.
   *
   * @param confirmed true if the worker confirmed the award and was sent the payload; false if it
   *     never answered but may have begun, because a small payload is sent ahead of the
   *     confirmation
   */
  record AttemptStarted(JobId job, Instant at, AttemptId attempt, boolean confirmed)
      implements JobEvent {}

  /** The handler reported its progress. */
  record ProgressReported(JobId job, Instant at, AttemptId attempt, Progress progress)
      implements JobEvent {}

  /**
   * The worker of an open attempt has fallen silent, is heard again, or has to keep its result.
   *
   * @param heardAt when the worker was last heard
   */
  record ContactChanged(JobId job, Instant at, AttemptId attempt, Contact contact, Instant heardAt)
      implements JobEvent {}

  /**
   * An attempt is over.
   *
   * @param verdict the failure that the worker reported; absent if the work did not fail
   * @param codeVersion the version of the code that has run it; null if its worker has named none
   */
  record AttemptEnded(
      JobId job,
      Instant at,
      AttemptId attempt,
      AttemptEnd end,
      String detail,
      @Nullable Failure verdict,
      @Nullable String codeVersion)
      implements JobEvent {
    /** The end of an attempt whose code has no version. */
    public AttemptEnded(
        JobId job,
        Instant at,
        AttemptId attempt,
        AttemptEnd end,
        String detail,
        @Nullable Failure verdict) {
      this(job, at, attempt, end, detail, verdict, null);
    }
  }

  /**
   * The job has a list of children, and waits for them in the store.
   *
   * @param delivery the outcome that the job would have had if the list were its result; absent if
   *     no worker has made the list for this job
   * @param signature the envelope of that outcome's receipt, which a history does not keep
   *     otherwise
   */
  record FannedOut(JobId job, Instant at, @Nullable Outcome delivery, @Nullable Bytes signature)
      implements JobEvent {}

  /** The job is over. */
  record Concluded(JobId job, Instant at, Outcome outcome) implements JobEvent {}
}
