package io.grapevine.job;

import io.grapevine.job.data.Bytes;
import io.grapevine.job.selection.ChoiceReason;
import io.grapevine.job.selection.ReservationId;
import io.grapevine.job.selection.ScoredBid;
import io.grapevine.libp2p.peer.PeerId;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * An entry in a job's history. The store persists the history, and {@link Job} is the state derived
 * from it. One entry may cover several protocol steps: for example, {@link Awarded} also includes
 * the offer and the bids that led to the award.
 */
public sealed interface JobEvent {
  JobId job();

  /** The time of the event, according to the requester's clock. */
  Instant at();

  /**
   * Whether other peers can cause any number of entries of this type. Such entries are dropped when
   * the store falls behind.
   */
  default boolean isRepetitive() {
    return this instanceof BidRefused
        || this instanceof ProgressReported
        || this instanceof ContactChanged;
  }

  /** Returns the submission, which is the first entry of every history. */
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

  /** Returns when the job's timeout started, or empty if the job has not become due yet. */
  static Optional<Instant> firstDueAt(List<JobEvent> history) {
    for (JobEvent event : history.reversed()) {
      if (event instanceof Claimed claim) {
        return Optional.of(claim.dueAt());
      }
    }
    Submitted first = submission(history);
    return first.spec().options().isScheduled() ? Optional.empty() : Optional.of(first.at());
  }

  /** The job was accepted. */
  record Submitted(JobId job, Instant at, JobSpec spec, PeerId requester) implements JobEvent {}

  /**
   * A requester has claimed the job from the store. This is recorded only if the job was scheduled,
   * or previously belonged to another requester. In the store and the API, its name is {@code
   * RELEASED}.
   *
   * @param dueAt when the job's timeout began
   */
  record Claimed(JobId job, Instant at, PeerId requester, Instant dueAt) implements JobEvent {}

  /** The job returns to the store for its backoff, and is due again at {@code until}. */
  record Deferred(JobId job, Instant at, Instant until) implements JobEvent {}

  /**
   * A requester resumed the job, either after a restart or by taking it over from a dead requester.
   */
  record Resumed(JobId job, Instant at, PeerId requester) implements JobEvent {}

  /**
   * An offer was sent to {@code recipients} peers, while this job was at the head of the queue for
   * its {@link Kind}. The count is 0 if no peer could be reached yet. Repeated offers are not
   * recorded.
   */
  record OfferAnnounced(JobId job, Instant at, long offer, int recipients) implements JobEvent {}

  /**
   * A worker refused an offer that covered this job. Recorded only when the job ends without
   * finding a worker.
   */
  record BidRefused(JobId job, Instant at, Refusal refusal) implements JobEvent {}

  /**
   * A slot was chosen for the job, and its worker is being dialled.
   *
   * @param reservation the reservation id of the slot
   * @param token the token that lets a successor of this requester continue the attempt
   * @param slot the offer and the bid that won the slot
   * @param bids the workers that were considered, this one first; at most {@value Job#MAX_BIDS}
   * @param held whether the job may wait at the worker until that slot is free
   * @param reason why this worker was chosen; null if the stored event does not record it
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
   *     never responded but may have started, because a small payload is sent before the
   *     confirmation
   */
  record AttemptStarted(JobId job, Instant at, AttemptId attempt, boolean confirmed)
      implements JobEvent {}

  /** The handler reported its progress. */
  record ProgressReported(JobId job, Instant at, AttemptId attempt, Progress progress)
      implements JobEvent {}

  /**
   * Contact with the worker of an open attempt changed: the worker went silent, resumed contact, or
   * has to retain its result.
   *
   * @param heardAt when the last message from the worker was received
   */
  record ContactChanged(JobId job, Instant at, AttemptId attempt, Contact contact, Instant heardAt)
      implements JobEvent {}

  /**
   * An attempt has ended.
   *
   * @param verdict the failure that the worker reported; null if the work did not fail
   * @param codeVersion the version of the code that ran the attempt; null if the worker reported
   *     none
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
    /** Creates the event without a code version. */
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
   * The job was split into child jobs, and waits for them in the store.
   *
   * @param delivery the outcome that the job would have had if the list of children were an
   *     ordinary result; null if no worker produced the list for this job
   * @param signature the signed envelope of that outcome's receipt, which the history would
   *     otherwise not store
   */
  record FannedOut(JobId job, Instant at, @Nullable Outcome delivery, @Nullable Bytes signature)
      implements JobEvent {}

  /** The job has ended. */
  record Concluded(JobId job, Instant at, Outcome outcome) implements JobEvent {}
}
