package io.grapevine.scheduler.dispatch;

import static java.util.Objects.requireNonNull;

import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.scheduler.Effects;
import io.grapevine.scheduler.Grant;
import io.grapevine.scheduler.SchedulerEffect;
import io.grapevine.scheduler.SchedulerEvent;
import io.grapevine.scheduler.queue.FairQueue;
import io.grapevine.scheduler.queue.JobQueue;
import io.grapevine.scheduler.queue.KindQueue;
import io.grapevine.scheduler.queue.Lanes;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Tracks the due jobs that are waiting in the store. <em>A job stays in the store until it has a
 * worker</em>, so a large backlog uses no memory, and any requester that shares the store can serve
 * it.
 *
 * <p>Each {@link Lane} with stored jobs has one entry in the {@link FairQueue}. Priorities, fair
 * queuing, offers and matching therefore work the same for a million stored jobs as for jobs in
 * memory. When it is a lane's turn, the {@link Dispatcher} chooses a worker and decides how many
 * jobs to send it. The store then awards that many jobs from the head of the lane in one
 * transaction.
 *
 * <p>For example, a million reports are waiting and their workers are offline. This class holds one
 * lane, and an offer is published every two seconds. A worker appears and bids eight slots, so
 * eight jobs are claimed. If a report takes a minute, each result triggers a claim for one more
 * job. If it takes a millisecond, the slots that are freed during one claim are batched into the
 * next.
 *
 * <p>The job counts are only hints, since other requesters also claim and add jobs. A count that is
 * too high causes one empty claim, and a count that is too low is corrected by the next scan of the
 * store.
 */
public final class Backlog {

  /**
   * The minimum average number of lanes that a scan of the store returns when it cannot return all
   * of them.
   */
  private static final int LANES_PER_SCAN = 100;

  /** The maximum number of scans from which a lane may be missing before it is dropped. */
  private static final int MAX_AGE = 16;

  private static final Duration RETRY_DELAY = Duration.ofSeconds(1);

  private final JobQueue queue;
  private final FairQueue fairQueue;
  private final Effects effects;
  private final LaneTable lanes = new LaneTable();
  private int openClaims;

  public Backlog(JobQueue queue, Effects effects) {
    this.queue = queue;
    this.fairQueue = queue.fairQueue();
    this.effects = effects;
  }

  /** The lane with this number; empty if it is not known to have stored jobs. */
  public Optional<Lane> find(long number) {
    return lanes.find(number).filter(lane -> fairQueue.has(lane.id));
  }

  /** Returns the lane that has the given id in the fair queue. */
  public Lane named(JobId id) {
    return lanes.find(id.value().getLeastSignificantBits()).orElseThrow();
  }

  private Lane laneOf(long number, JobSpec job) {
    return lanes.find(number).orElseGet(() -> new Lane(number, job));
  }

  private void dropSurplusLanes() {
    for (Optional<Lane> lane = lanes.surplus(); lane.isPresent(); lane = lanes.surplus()) {
      drop(lane.get());
    }
  }

  private void drop(Lane lane) {
    lane.stored = 0;
    update(lane);
  }

  /** The number of stored jobs. */
  public int size() {
    return lanes.all().stream().mapToInt(lane -> lane.stored).sum();
  }

  /** Returns the number of claims in flight. */
  public int openClaims() {
    return openClaims;
  }

  /** Whether the job's lane already contains jobs, which this job must not overtake. */
  boolean hasJobsAhead(JobSpec job) {
    return !lanes.all().isEmpty() && lanes.find(Lanes.of(job)).isPresent();
  }

  // Jobs in the store

  /** Records that this requester has added a due job to the store. */
  public void added(JobSpec job) {
    Lane lane = laneOf(Lanes.of(job), job);
    lane.stored++;
    lane.addedSinceClaim++;
    lanes.confirm(lane);
    update(lane);
    dropSurplusLanes();
  }

  /**
   * Applies the result of a lane scan. A lane is dropped only after it is missing from two scans,
   * because a scan may predate a job that this requester has just added. When there are hundreds of
   * lanes, a missing lane is retained longer, because each scan returns only some of them.
   */
  public void seen(List<SchedulerEvent.LanesSeen.Count> counts) {
    for (var count : counts) {
      Lane lane = laneOf(count.lane(), count.first());
      lane.beginsWith(count.first());
      lane.stored = count.jobs();
      lanes.confirm(lane);
      update(lane);
    }
    int maxAge = Math.min(lanes.all().size() / LANES_PER_SCAN, MAX_AGE);
    for (Lane lane : List.copyOf(lanes.all())) {
      if (lane.age++ > maxAge) {
        drop(lane);
      }
    }
    dropSurplusLanes();
  }

  /**
   * Adds, updates or removes the lane's entry in the fair queue, and discards the lane if it has no
   * jobs.
   */
  private void update(Lane lane) {
    if (lane.waiting() > 0) {
      if (lane.place == null) {
        lane.place = fairQueue.newPlace(lane.spec());
      }
      // Once the first job has a grant, the rest of the lane moves to the back of the queue.
      // Otherwise jobs in memory would have to wait behind every job of the claim.
      FairQueue.Place next = lane.grants.isEmpty() ? lane.place : fairQueue.newPlace(lane.spec());
      fairQueue.add(lane.id, KindQueue.of(lane.spec()), next, lane.waiting());
    } else {
      fairQueue.remove(lane.id);
      if (lane.grants.isEmpty()) {
        lanes.remove(lane);
      }
    }
  }

  // Claims

  /**
   * Whether the lane may be claimed now: the in-memory queue has capacity, and any retry delay has
   * passed.
   */
  boolean mayClaim(Lane lane) {
    return queue.hasCapacity() && !effects.now().isBefore(lane.retryAt);
  }

  /** Adds grants to the lane's next claim. The corresponding jobs count as started from now on. */
  void granted(Lane lane, List<Grant> grants) {
    lane.grants.addAll(grants);
    queue.expect(lane.spec(), grants.size());
    fairQueue.countStarts(lane.id, grants.size());
    update(lane);
  }

  void claim(Lane lane, SchedulerEffect.Claim claim) {
    lane.claim = claim;
    lane.addedSinceClaim = 0;
    openClaims++;
    effects.add(claim);
  }

  /** A completed claim, and the queue position at which its jobs were waiting. */
  public record Answered(SchedulerEffect.Claim claim, FairQueue.Place place) {}

  /** Applies the store's answer to a claim. */
  public Answered claimed(SchedulerEvent.Claimed answer) {
    Lane lane = lanes.find(answer.lane()).orElseThrow();
    Answered answered = new Answered(requireNonNull(lane.claim), requireNonNull(lane.place));
    int count = answer.jobs().size();
    if (count > 0) {
      lane.place = null;
      lane.beginsWith(JobEvent.submission(answer.jobs().getLast().history()).spec());
    }
    switch (answer.rest()) {
      case NONE -> lane.stored = lane.addedSinceClaim;
      case MORE, LIMITED -> {
        // If the count was too low, double the claim size until the next scan corrects the count.
        lane.stored = lane.stored > count ? lane.stored - count : Math.max(1, 2 * count);
        lanes.confirm(lane);
      }
      case UNKNOWN -> lane.retryAt = effects.now().plus(RETRY_DELAY);
    }
    queue.expect(answered.claim().sample(), -lane.grants.size());
    lane.grants.clear();
    lane.claim = null;
    openClaims--;
    update(lane);
    return answered;
  }
}
