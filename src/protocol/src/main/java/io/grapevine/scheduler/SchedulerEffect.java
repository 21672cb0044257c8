package io.grapevine.scheduler;

import static io.grapevine.limits.Comparables.max;

import io.grapevine.job.AttemptEnd;
import io.grapevine.job.AttemptId;
import io.grapevine.job.AwardCredential;
import io.grapevine.job.Content;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.Outcome;
import io.grapevine.job.message.Offer;
import io.grapevine.job.selection.ReservationId;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.scheduler.SchedulerEvent.AttemptEvent;
import io.grapevine.scheduler.queue.Lanes;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * An action that the scheduler asks its driver to perform. Effects must be performed in order,
 * without blocking on the disk or the network. Their results are reported as {@link
 * SchedulerEvent}s.
 */
public sealed interface SchedulerEffect {

  /**
   * Add an entry to the history of a job; answered by {@link SchedulerEvent.Stored} or {@link
   * SchedulerEvent.StoreFailed}. Entries of one job are written in the order of their numbers.
   * Consecutive writes should share a transaction.
   *
   * @param write the sequence number of the write, counted from 1 across all jobs
   * @param result the job's result, which comes with the entry that concludes a job
   */
  record Write(long write, JobEvent event, @Nullable Content result) implements SchedulerEffect {}

  /**
   * Store a new job without claiming it, because no slot is ready for it. If that succeeds, the
   * answer is {@link SchedulerEvent.Enqueued}.
   */
  record Enqueue(JobEvent.Submitted entry) implements SchedulerEffect {}

  /**
   * Store a new job within a claim of one grant, because a slot is ready for it. It is answered by
   * {@link SchedulerEvent.Admitted}.
   */
  record Admit(JobId job, Claim claim) implements SchedulerEffect {}

  /**
   * Claim the first jobs of a lane, one for each grant, and store their {@linkplain #award awards}
   * in the same transaction. It is answered by {@link SchedulerEvent.Claimed}.
   *
   * @param sample the representative job for which the workers were chosen
   * @param awards whether the store may award the jobs that it claims
   * @param maxPayloadSize the maximum payload size in bytes; larger jobs move to the lane {@link
   *     Lanes#oversized}
   */
  record Claim(
      long lane,
      PeerId requester,
      JobSpec sample,
      List<Grant> grants,
      boolean awards,
      long maxPayloadSize)
      implements SchedulerEffect {

    /**
     * Returns the history entries that award the job at the given index of the claim.
     *
     * @return the entries, or an empty list if the scheduler must match the job itself, as for a
     *     retry. That job and all later ones are then claimed without awards, which preserves their
     *     order
     */
    public List<JobEvent> award(int place, SchedulerEvent.Recovered stored) {
      Job job = Job.of(stored.history());
      Duration timeLeft = Objects.requireNonNull(stored.timeLeft());
      boolean isFresh = job.attempts().isEmpty() && stored.cancellation() == null;
      if (!awards || !isFresh || !timeLeft.isPositive() || !suits(grants.get(place), job.spec())) {
        return List.of();
      }
      Grant grant = grants.get(place);
      Instant at = max(grant.at(), stored.history().getLast().at());
      JobEvent award = grant.award(new AttemptId(job.id(), 1), at);
      Instant dueAt = at.plus(timeLeft).minus(job.spec().timeout());
      return job.isQueuedAt(requester)
          ? List.of(award)
          : List.of(new JobEvent.Claimed(job.id(), at, requester, dueAt), award);
    }

    /** Returns the history with which a new job is inserted within this claim. */
    public List<JobEvent> historyOf(JobEvent.Submitted entry) {
      List<JobEvent> history = new ArrayList<>(List.of(entry));
      history.addAll(
          award(0, new SchedulerEvent.Recovered(List.of(entry), null, entry.spec().timeout())));
      return history;
    }

    /** Whether {@code Matching} would have made the same choice for this job as for the sample. */
    private boolean suits(Grant grant, JobSpec job) {
      return job.payload().size() <= grant.maxPayloadSize()
          && (!grant.held() || RepeatRules.mayBeHeld(job.under(grant.origin().declared())))
          && job.options().requirements().equals(sample.options().requirements());
    }
  }

  /**
   * Release the claim on a job without a worker. The job keeps its position in its lane. This
   * effect is numbered and answered like a {@link Write}.
   *
   * @param backoff the time for which no requester claims the job; may be zero
   */
  record GiveBack(long write, JobId job, Duration backoff) implements SchedulerEffect {}

  /** An entry is durable: notify watchers and meters. */
  record Notify(JobEvent event) implements SchedulerEffect {}

  /** An effect that the network carries out. */
  sealed interface ToNetwork extends SchedulerEffect {}

  /** Gossip an offer; answered by {@link SchedulerEvent.OfferPublished}. */
  record PublishOffer(Offer offer) implements ToNetwork {}

  /**
   * An effect that concerns one attempt. If it fails because of a bug, only that attempt's job
   * fails.
   */
  sealed interface AttemptEffect extends ToNetwork {
    AttemptId attempt();
  }

  /**
   * Send an award to its worker. The award is already durable. The answer is {@link
   * AttemptEvent.AwardConfirmed}, {@link AttemptEvent.AwardDeclined} or {@link
   * AttemptEvent.DialFailed}.
   *
   * @param reservation the reservation id of the slot
   * @param waiting the number of other waiting jobs for which this worker could reserve slots
   * @param timeout the timeout for the dial and the worker's answer together
   * @param timeLeft the time left for the attempt
   * @param lease how long the worker may be silent
   * @param mayWait whether the worker may hold the job if no slot is free
   * @param number the number of the attempt, as its handler sees it
   * @param mayRetry whether the job gets another attempt if this one fails
   */
  record Dial(
      JobSpec job,
      AttemptId attempt,
      PeerId worker,
      ReservationId reservation,
      AwardCredential credential,
      int waiting,
      Duration timeout,
      Duration timeLeft,
      Duration lease,
      boolean mayWait,
      int number,
      boolean mayRetry)
      implements AttemptEffect {}

  /**
   * Send the payload after the award. The stream may not be open yet, and the award not confirmed.
   * The payload is discarded if the attempt has ended by then.
   */
  record SendPayload(AttemptId attempt, Content payload) implements AttemptEffect {
    /**
     * Largest payload, in bytes, that is sent before its award is confirmed. At this size a
     * declined award wastes little bandwidth, and a worker accepts the payload before it has
     * checked the award.
     */
    public static final int MAX_EARLY_SIZE = 64 << 10;
  }

  /** Cancel the attempt at its worker, if it can be reached. */
  record AbandonAttempt(AttemptId attempt, AttemptEnd reason) implements AttemptEffect {}

  /** Acknowledge the result to its worker. */
  record AcknowledgeResult(AttemptId attempt) implements AttemptEffect {}

  /** Detach from a job's attempts without cancelling them, so that the workers continue. */
  record Detach(JobId job) implements ToNetwork {}

  /**
   * Sign and broadcast an outcome that is already durable. This peer receives the broadcast too.
   */
  record Publish(Outcome outcome) implements ToNetwork {}

  /** Refuse a new job, because too many writes are pending, or the store accepts none. */
  record Rejected(JobId job) implements SchedulerEffect {}

  /** A history entry was dropped, because too many writes are pending. */
  record EntryDropped(JobEvent event) implements SchedulerEffect {}

  /**
   * The scheduler has resumed a job from the store.
   *
   * @param isClaim true if the job was claimed from the store's queue, false if it is recovering
   *     from an interruption
   */
  record Resumed(List<JobEvent> history, boolean isClaim) implements SchedulerEffect {}

  /** A job hit a bug in Grapevine, and will end with an internal failure. */
  record Faulted(JobId job, String on, RuntimeException fault) implements SchedulerEffect {}

  /**
   * Read the histories of the given jobs, skipping unfinished jobs that belong to another
   * requester.
   */
  record ReadHistories(Set<JobId> jobs) implements SchedulerEffect {}
}
