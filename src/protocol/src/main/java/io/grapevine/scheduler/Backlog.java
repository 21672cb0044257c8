package io.grapevine.scheduler;

import static java.util.Objects.requireNonNull;

import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.scheduler.queue.FairQueue;
import io.grapevine.scheduler.queue.JobQueue;
import io.grapevine.scheduler.queue.KindQueue;
import io.grapevine.scheduler.queue.Lanes;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The due jobs that wait in the store. <em>A job stays there until it has a worker</em>, so the
 * size of a backlog costs no memory, and any requester on the store can serve it.
 *
 * <p>Each {@link Lane} with stored jobs has one entry in the {@link FairQueue}. Priorities, turns,
 * offers and the matching therefore treat a million stored jobs as they would treat them in memory.
 * When it is the lane's turn, the {@link Dispatcher} grants it credit of a worker, and the store
 * awards that many of its first jobs in one transaction.
 *
 * <p>For example, a million reports wait and their workers are off. This class holds one lane, and
 * an offer goes out every two seconds. A worker appears and bids eight slots, so eight jobs are
 * claimed. If a report takes a minute, each result causes a claim of one more. If it takes a
 * millisecond, the results that come during one claim pay for the next one together.
 *
 * <p>The counts are hints, since other requesters claim and add jobs too. A count that is too high
 * costs one empty claim, and one that is too low is corrected by the next look at the store.
 */
final class Backlog {

  /** A look at the store shows at least this many lanes on average, if it cannot show all. */
  private static final int LANES_PER_LOOK = 100;

  /** The most looks that a missing lane outlasts, which bounds the lanes in memory. */
  private static final int MAX_AGE = 16;

  private static final Duration RETRY_DELAY = Duration.ofSeconds(1);

  private final JobQueue queue;
  private final FairQueue fairQueue;
  private final Effects effects;
  private final Map<Long, Lane> lanes = new LinkedHashMap<>();
  private int openClaims;

  Backlog(JobQueue queue, Effects effects) {
    this.queue = queue;
    this.fairQueue = queue.fairQueue();
    this.effects = effects;
  }

  /** The lane with this number; empty if it is not known to have stored jobs. */
  Optional<Lane> find(long number) {
    return Optional.ofNullable(lanes.get(number)).filter(lane -> fairQueue.has(lane.id));
  }

  /** The lane that has this name in the queue. */
  Lane named(JobId id) {
    return requireNonNull(lanes.get(id.value().getLeastSignificantBits()));
  }

  private Lane laneOf(long number, JobSpec job) {
    return lanes.computeIfAbsent(number, _ -> new Lane(number, job));
  }

  /** The number of stored jobs. */
  int size() {
    return lanes.values().stream().mapToInt(lane -> lane.stored).sum();
  }

  /** The number of claims that the store has not answered. */
  int openClaims() {
    return openClaims;
  }

  /** Whether the lane of this job has others, which it must not overtake. */
  boolean hasJobsAhead(JobSpec job) {
    return !lanes.isEmpty() && lanes.containsKey(Lanes.of(job));
  }

  // Jobs in the store

  /** This requester has put a due job into the store. */
  void added(JobSpec job) {
    Lane lane = laneOf(Lanes.of(job), job);
    lane.stored++;
    lane.addedSinceClaim++;
    lane.age = 0;
    update(lane);
  }

  /**
   * Applies a look at the store. A lane is dropped when it is missing twice, because a look may be
   * older than the job that this requester has just added. Among hundreds of lanes it stays longer,
   * because each look shows only some of them.
   */
  void seen(List<SchedulerEvent.LanesSeen.Count> counts) {
    for (var count : counts) {
      Lane lane = laneOf(count.lane(), count.first());
      lane.beginsWith(count.first());
      lane.stored = count.jobs();
      lane.age = 0;
      update(lane);
    }
    int maxAge = Math.min(lanes.size() / LANES_PER_LOOK, MAX_AGE);
    for (Lane lane : List.copyOf(lanes.values())) {
      if (lane.age++ > maxAge) {
        lane.stored = 0;
        update(lane);
      }
    }
  }

  /** Gives a lane its entry in the queue, or takes that away, and forgets a lane without jobs. */
  private void update(Lane lane) {
    if (lane.waiting() > 0) {
      if (lane.place == null) {
        lane.place = fairQueue.newPlace(lane.spec());
      }
      // Only the first job has waited at that place, so a job in memory need not wait for a whole
      // claim.
      FairQueue.Place next = lane.grants.isEmpty() ? lane.place : fairQueue.newPlace(lane.spec());
      fairQueue.add(lane.id, KindQueue.of(lane.spec()), next, lane.waiting());
    } else {
      fairQueue.remove(lane.id);
      if (lane.grants.isEmpty()) {
        lanes.remove(lane.number);
      }
    }
  }

  // Claims

  /** Whether there is room for jobs of this lane, and the store is worth asking. */
  boolean mayClaim(Lane lane) {
    return queue.hasRoom() && !effects.now().isBefore(lane.retryAt);
  }

  /** Adds credit to the next claim of a lane. From now on its jobs count as started. */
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

  /** A claim that was answered, and the place in the queue at which its jobs have waited. */
  record Answered(SchedulerEffect.Claim claim, FairQueue.Place place) {}

  /** Applies the store's answer to a claim. */
  Answered claimed(SchedulerEvent.Claimed answer) {
    Lane lane = requireNonNull(lanes.get(answer.lane()));
    Answered answered = new Answered(requireNonNull(lane.claim), requireNonNull(lane.place));
    int count = answer.jobs().size();
    if (count > 0) {
      lane.place = null;
      lane.beginsWith(JobEvent.submission(answer.jobs().getLast().history()).spec());
    }
    switch (answer.rest()) {
      case NONE -> lane.stored = lane.addedSinceClaim;
      case MORE, LIMITED -> {
        // If the count was too low, the claims double until the next look corrects it.
        lane.stored = lane.stored > count ? lane.stored - count : Math.max(1, 2 * count);
        lane.age = 0;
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
