package io.grapevine.scheduler.market;

import static io.grapevine.limits.Comparables.max;

import io.grapevine.job.AttemptEnd;
import io.grapevine.job.AwardToken;
import io.grapevine.job.Failure;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.SlotOrigin;
import io.grapevine.job.Usage;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.message.Bid;
import io.grapevine.job.message.Offer;
import io.grapevine.job.selection.Attributes;
import io.grapevine.job.selection.Load;
import io.grapevine.job.selection.OfferAnswer;
import io.grapevine.job.selection.ScoredBid;
import io.grapevine.job.selection.ScoredBid.Standing;
import io.grapevine.libp2p.peer.PeerId;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Collection;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * This requester's view of one worker, for one kind of job: the slots that it has reserved for us,
 * our attempts that are running there, how long they take, and whether it has failed recently. The
 * view is built from bids and results, so it is always slightly out of date. The worker is
 * authoritative, and may decline an award.
 *
 * <p>A worker can have a reserved slot ({@link #free}), or merely have spare capacity ({@link
 * #hasSpareCapacity}). For example, an idle worker with eight slots answers an offer for two jobs
 * with a bid of two. After both are awarded it has no free slot, but it has capacity for six more,
 * so {@code Matching} may wait for its next bid rather than use a slower worker. When a result
 * arrives, the worker usually reserves that slot for our next job, and it is free again without an
 * offer.
 *
 * <p>The expected run time is the usual time for the kind, scaled by the worker's {@link Speed}.
 * Until the worker has been compared with another one, the time in its own bid is used. If the
 * median elapsed time of its current attempts is longer, that median is used instead. A slowdown is
 * therefore noticed before any result arrives.
 */
public final class KnownWorker {
  /** How long a worker is considered present after its last response. */
  private static final Duration PRESENT = Duration.ofSeconds(5);

  /**
   * The run time after which an attempt counts as real work, even if its worker has recently
   * returned jobs unfinished.
   */
  private static final Duration MAX_RETURN_TIME = Duration.ofMinutes(1);

  /**
   * The margin by which a slot expires earlier here than at the worker, to allow for the award's
   * transit time.
   */
  private static final Duration AWARD_TIME = Duration.ofMillis(100);

  /**
   * An idle worker's speed rating is reset once other workers have worked for this multiple of its
   * usual run time.
   */
  private static final int MAX_PASSED_OVER = 50;

  private static final int MIN_LATEST = 2;
  private static final int MAX_LATEST = 8;

  /** The fraction of a run time by which a result may be late and still count as on time. */
  private static final double LATENESS_TOLERANCE = 0.25;

  /**
   * A run that takes this many times as long as earlier ones can no longer be predicted from them.
   */
  private static final int LATE_FACTOR = 3;

  private final PeerId id;
  private final Reliability reliability;
  private final Deque<FreeSlot> slots = new ArrayDeque<>();
  private final Map<AwardToken, Stopwatch> running = new LinkedHashMap<>();

  /**
   * The awards in {@code running} that are not yet durable and so have not been sent, each with the
   * slot that it took.
   */
  private final Map<AwardToken, Optional<FreeSlot>> unsent = new LinkedHashMap<>();

  /** The most recent successful attempts, about one per slot. */
  private final Deque<Stopwatch> latest = new ArrayDeque<>();

  private final Speed speed = new Speed();
  private final Credit credit = new Credit();

  /** The number of slots that the worker would reserve on request, including those in use. */
  private int obtainable;

  /**
   * The number of the worker's slots that are running jobs of other requesters or other kinds,
   * according to its latest bid.
   */
  private int foreign;

  /** The seconds for which this worker has been idle while other workers ran jobs of this kind. */
  private double passedOver;

  private Load load = new Load(0, 0, 1, 0, 0);
  private Attributes attributes = Attributes.NONE;
  private long maxPayloadSize = Long.MAX_VALUE;
  private @Nullable Duration reportedRunTime;
  private Instant heardAt = Instant.MIN;
  private @Nullable Instant bidAwaitedSince;
  private Instant workedAt = Instant.MIN;
  private boolean hasRun;
  private Instant productiveAt = Instant.MIN;

  /**
   * Whether the worker has returned a job unfinished since its latest success, for example because
   * of a rate limit.
   */
  private boolean returnsJobs;

  /**
   * When the worker last bid, reported that it was busy, or worked on a job. Retained after a
   * refusal or disconnection.
   */
  private Instant availableAt = Instant.MIN;

  /**
   * The attributes of the worker's latest bid. Like {@code bidAt}, they are retained after a
   * disconnection.
   */
  private Attributes bidAttributes = Attributes.NONE;

  private Instant bidAt = Instant.MIN;

  /** The worker's latest response to an offer. */
  private @Nullable OfferAnswer answer;

  /** Whether the worker answered {@code BUSY}, and none of our attempts has ended there since. */
  private boolean reportedBusy;

  private record FreeSlot(Slot slot, Instant until) {}

  public KnownWorker(PeerId id, Reliability reliability) {
    this.id = id;
    this.reliability = reliability;
  }

  public PeerId id() {
    return id;
  }

  // Responses from the worker

  /** Records that the worker responded to the given offer with {@code BUSY}. */
  public void busy(long offer, Instant now) {
    answer = new OfferAnswer(offer, now, 0);
    reportedBusy = true;
    occupied(now);
    heardAt = now;
    availableAt = now;
    obtainable = 0;
  }

  /** Marks the worker as absent, because it has refused this kind of job or has disconnected. */
  void absent(Instant now) {
    if (heardAt.isAfter(Instant.MIN)) {
      availableAt = now; // Idle workers are not polled, so assume that it was available until now.
    }
    heardAt = Instant.MIN;
    forgetSlots();
  }

  /**
   * Clears the attributes of a disconnected worker, because it may reconnect with a different
   * payload schema.
   */
  void disconnected() {
    attributes = Attributes.NONE;
  }

  /** Whether the job's option {@code workers} allows this worker. */
  public boolean isAllowed(JobSpec job) {
    return job.options().accepts(id);
  }

  /** Replaces the free slots with those of a new bid. */
  public void received(Bid bid, SlotOrigin origin, Instant now) {
    answer = origin.bid();
    reportedBusy = false;
    heardAt = now;
    availableAt = now;
    bidAwaitedSince = null;
    load = bid.load();
    attributes = bid.attributes();
    bidAttributes = attributes;
    bidAt = now;
    maxPayloadSize = bid.maxPayloadSize();
    reportedRunTime = bid.runTime();
    int inUse = Objects.requireNonNullElse(bid.inUse(), running.size() - unsent.size());
    foreign = Math.clamp((long) load.running() - inUse, 0, Offer.MAX_JOBS);
    obtainable = inUse + bid.slots() + Math.max(0, load.slots() - load.running() - load.reserved());
    credit.setSlots(inUse + bid.slots());
    // The bid counts all reserved slots, so subtract those whose awards were still in flight.
    int free = bid.slots() - Math.max(0, running.size() - inUse);
    slots.clear();
    for (int i = 0; i < free; i++) {
      add(new Slot(bid.reservation(), origin), now.plus(bid.validFor()));
    }
    if (bid.validFor().compareTo(AWARD_TIME) <= 0) {
      // This worker's bids expire before an award can arrive, so no job should wait for its next
      // one.
      forgetSlots();
    }
  }

  private void add(Slot slot, Instant until) {
    if (slots.size() < Bid.MAX_SLOTS) {
      slots.addLast(new FreeSlot(slot, until.minus(AWARD_TIME)));
    }
  }

  public Attributes attributes() {
    return attributes;
  }

  /**
   * Returns the schema version in the worker's latest bid, if it has bid or worked since the given
   * time.
   */
  public Optional<String> schemaSeenSince(Instant since) {
    return bidAt.isAfter(since) || hasWorkedSince(since)
        ? bidAttributes.find(Failure.SCHEMA_ATTRIBUTE)
        : Optional.empty();
  }

  public long maxPayloadSize() {
    return maxPayloadSize;
  }

  /** Whether the job allows this worker, and the worker accepts the size of its payload. */
  public boolean accepts(JobSpec job) {
    return isAllowed(job) && job.payload().size() <= maxPayloadSize;
  }

  /**
   * Whether the worker has responded recently, or has a job or a reserved slot, so that it is worth
   * waiting for.
   */
  public boolean isPresent(Instant now) {
    return !running.isEmpty()
        || !slots.isEmpty()
        || now.isBefore(max(heardAt, Instant.EPOCH).plus(PRESENT));
  }

  /**
   * Returns when the worker last ran one of our jobs or reported that it was busy. Bids do not
   * count, and neither do jobs that it accepted but returned unfinished.
   */
  public Instant productiveAt() {
    return productiveAt;
  }

  /** Records that the worker has started an attempt, is still running one, or has no free slot. */
  public void occupied(Instant now) {
    if (!returnsJobs || oldestSeconds(now) > MAX_RETURN_TIME.toSeconds()) {
      productiveAt = now;
    }
  }

  private double oldestSeconds(Instant now) {
    return running.isEmpty() ? 0 : running.values().iterator().next().seconds(now);
  }

  Instant availableAt() {
    return availableAt;
  }

  // Slots

  /** The number of slots that can be awarded now. */
  public int free(Instant now) {
    slots.removeIf(slot -> !now.isBefore(slot.until()));
    return slots.size();
  }

  /** Returns how many more typical jobs the worker may hold now, beyond its slots. */
  public int holds() {
    return credit.remaining(running.size(), credit.usualPayloadSize());
  }

  /**
   * Returns how many more jobs like the given one the worker may hold. A worker that is low on disk
   * space holds fewer.
   */
  public int holds(JobSpec job) {
    long size = job.payload().size();
    boolean isTight = size > Bytes.MAX_PIECE && maxPayloadSize / size <= running.size();
    int remaining = isTight ? 0 : credit.remaining(running.size(), size);
    return remaining > 0 && credit.slot().mayHold(job) ? remaining : 0;
  }

  /** Whether this job may have to wait at the worker, even if a slot appears to be free. */
  public boolean isCrowded(JobSpec job) {
    return credit.isCrowded(running.size() + 1, job.payload().size());
  }

  /**
   * Returns the expected seconds until {@code count} additional held jobs have finished. They must
   * wait at least until the oldest running job ends.
   */
  public double secondsIfHeld(JobSpec job, int count, Instant now) {
    return Math.max(
        credit.secondsBehind(running.size() + count - 1, job.payload().size()),
        2 * credit.runSeconds() - oldestSeconds(now));
  }

  /** Updates the estimates of this worker's run and transfer times from a result. */
  public void delivered(Booking attempt, Usage usage, boolean isSlotKept, Instant now) {
    Stopwatch stopwatch = running.get(attempt.token());
    if (stopwatch != null) {
      if (isSlotKept) {
        // No held job took the freed slot, so the worker has only the running and free slots that
        // we know of.
        credit.hasAtMost(running.size() + free(now));
      }
      stopwatch.shortenTo(
          credit.succeeded(
              attempt.slot(), usage, stopwatch.seconds(now), attempt.isHeld() && stopwatch.mayWait),
          now);
    }
  }

  public Credit credit() {
    return credit;
  }

  /** Whether the worker has spare capacity, so that an offer is likely to yield a slot. */
  public boolean hasSpareCapacity() {
    return running.size() < obtainable;
  }

  /** Records that a job is waiting for this worker's bid, and returns when that wait started. */
  public Instant awaitBid(Instant now) {
    if (bidAwaitedSince == null) {
      bidAwaitedSince = now;
    }
    return bidAwaitedSince;
  }

  /** Stops expecting more slots from this worker until it bids again. */
  public void forgetSpareCapacity() {
    obtainable = 0;
  }

  /**
   * Takes the most recently renewed free slot (LIFO, so that surplus slots expire). If there is
   * none, uses credit for a held job.
   */
  public Slot take(AwardToken award) {
    Optional<FreeSlot> free = Optional.ofNullable(slots.pollLast());
    unsent.put(award, free);
    return free.map(FreeSlot::slot).orElseGet(credit::slot);
  }

  /**
   * Records that an award is being sent to the worker, and returns the number of awards still
   * waiting to be sent.
   */
  public int sent(AwardToken award) {
    unsent.remove(award);
    return unsent.size();
  }

  public void started(AwardToken award, Stopwatch stopwatch) {
    running.put(award, stopwatch);
    stopwatch.mayWait = credit.exceeds(running.size());
    bidAwaitedSince = null;
    hasRun = true;
    passedOver = 0;
  }

  /**
   * Discards the worker's free slots and credit, because it has released them or can no longer be
   * relied on.
   */
  public void forgetSlots() {
    slots.clear();
    forgetSpareCapacity();
    credit.stop();
    unsent.replaceAll((_, _) -> Optional.empty());
  }

  /** Records that a heartbeat or result has arrived from any attempt at this worker. */
  public void recordActivity(Instant now) {
    workedAt = now;
    availableAt = now;
    occupied(now);
  }

  public boolean hasWorkedSince(Instant instant) {
    return workedAt.isAfter(instant);
  }

  /** The number of our attempts that are open at this worker. */
  public int running() {
    return running.size();
  }

  // Finished attempts

  /**
   * Records the end of an attempt. If its award was never sent, its slot becomes free again.
   *
   * @param validFor how long its slot is reserved for the next one; zero if it is not
   * @return the attempt's stopwatch, which the caller must close; null if the attempt had already
   *     ended, or its slot was released early
   */
  public @Nullable Stopwatch ended(AwardToken award, Slot slot, Duration validFor, Instant now) {
    reportedBusy = false;
    if (unsent.containsKey(award)) {
      unsent.remove(award).ifPresent(slots::addLast);
    } else if (validFor.isPositive()) {
      add(new Slot(slot.reservation(), slot.origin().afterUse()), now.plus(validFor));
    } else {
      forgetSpareCapacity();
    }
    return running.remove(award);
  }

  /**
   * Records a successful job. The stopwatch is null if the result arrived after its attempt had
   * ended or its slot was released.
   */
  public void succeeded(@Nullable Stopwatch stopwatch, Instant now) {
    reliability.succeeded();
    returnsJobs = false;
    productiveAt = now;
    if (stopwatch != null) {
      latest.addLast(stopwatch);
      while (latest.size()
          > Math.clamp((long) running.size() + slots.size(), MIN_LATEST, MAX_LATEST)) {
        latest.removeFirst();
      }
    }
  }

  /** Records that the worker deferred a job or handed it back. */
  void returned() {
    returnsJobs = true;
  }

  boolean returnsJobs() {
    return returnsJobs;
  }

  /** Records that an attempt failed because of its handler or this worker. */
  public void failed(JobId job, AttemptEnd end, String error, Instant now) {
    reliability.failed(job, end, error, now);
    if (end != AttemptEnd.WORK_FAILED) {
      forgetSlots();
      return;
    }
    availableAt = now;
    if (reliability.isSuspect()) {
      credit.stop();
    }
  }

  /** Returns the worker's reliability statistics, which all kinds of the same work type share. */
  public Reliability reliability() {
    return reliability;
  }

  // Time

  /** Whether this requester has awarded the worker a job of this kind before. */
  public boolean hasRun() {
    return hasRun;
  }

  public Speed speed() {
    return speed;
  }

  /**
   * Records that another worker has done the given seconds of work. A worker that gets no jobs
   * cannot show that it has become faster, so after a while its rating is reset.
   */
  void passedOver(double seconds, KnownWorker other, double usual) {
    passedOver += running.isEmpty() ? seconds : 0;
    if (passedOver > MAX_PASSED_OVER * usualSeconds(usual)) {
      passedOver = 0;
      speed.reset(other.speed);
      credit.forgetLink();
    }
  }

  /** Returns the run time stated in the worker's latest bid, in seconds; 0 if it stated none. */
  double reportedSeconds() {
    return reportedRunTime == null ? 0 : reportedRunTime.toNanos() / 1e9;
  }

  /**
   * This worker's typical run time. The time in its bid is used until it has been compared with
   * another worker.
   */
  private double usualSeconds(double usual) {
    return speed.isKnown() || reportedRunTime == null
        ? usual * speed.slowness()
        : reportedSeconds();
  }

  /**
   * Returns the expected seconds from award to result, without transfers. The estimate rises if
   * most of the worker's current runs take longer than usual, so a slowdown is noticed before any
   * result arrives.
   *
   * @param usual the usual time in seconds for all workers of this kind; 0 if it is not known
   */
  public double expectedSeconds(double usual, Instant now) {
    return Math.max(usualSeconds(usual), Math.max(runningSeconds(now), median(latest, now)));
  }

  /** Returns the expected seconds for a specific job, including the transfer of its payload. */
  public double expectedSeconds(JobSpec job, double usual, Instant now) {
    return expectedSeconds(usual, now) + credit.transferSeconds(job.payload().size());
  }

  /**
   * Returns the seconds by which the median of the worker's current runs exceeds its usual run
   * time; 0 if those runs started before {@code since}.
   */
  double overrunSince(Instant since, double usual, Instant now) {
    double seconds = runningSeconds(now);
    return median(running.values(), now) * 1e3 > now.toEpochMilli() - since.toEpochMilli() + 1
        ? 0
        : seconds - usualSeconds(usual);
  }

  /**
   * Returns a lower bound for the expected seconds, given the overrun observed on another worker.
   * Until some worker delivers a result, the jobs may simply have become longer, so the overrun is
   * applied to all busy workers. Otherwise the worker with the most recently started runs would
   * appear fastest, and would remain so with each new job.
   */
  public double secondsWithOverrun(double overrun, double usual) {
    return running.isEmpty() ? 0 : usualSeconds(usual) + overrun;
  }

  /**
   * The expected time until our oldest attempt at this worker ends; null if there is none or it is
   * overdue.
   */
  public @Nullable Duration freeIn(double usual, Instant now) {
    double each = expectedSeconds(usual, now) + usualTransferSeconds();
    double left =
        running.values().stream()
            .mapToDouble(stopwatch -> each - stopwatch.seconds(now))
            .min()
            .orElse(0);
    return left > 0 ? Duration.ofMillis(Math.round(left * 1e3)) : null;
  }

  /**
   * Whether most of the worker's current runs have taken much longer than expected, and than its
   * latest successful run. The expected time alone can be too low while few runs are known.
   */
  public boolean isRunningLate(double usual, Instant now) {
    double last = latest.isEmpty() ? 0 : latest.getLast().seconds(now);
    return runningSeconds(now) > Math.max(usualSeconds(usual), last) * LATE_FACTOR;
  }

  /** How long most of the current attempts have been running, without their transfers. */
  private double runningSeconds(Instant now) {
    return Math.max(0, median(running.values(), now) - usualTransferSeconds());
  }

  private double usualTransferSeconds() {
    return credit.transferSeconds(credit.usualPayloadSize());
  }

  private static double median(Collection<Stopwatch> stopwatches, Instant now) {
    if (stopwatches.isEmpty()) {
      return 0;
    }
    double[] seconds = new double[stopwatches.size()];
    int count = 0;
    for (Stopwatch stopwatch : stopwatches) {
      seconds[count++] = stopwatch.isCurrent(now) ? stopwatch.seconds(now) : 0;
    }
    Arrays.sort(seconds);
    return seconds[(count - 1) / 2];
  }

  /**
   * How many more jobs the worker can finish within this time. A job that is overdue by n seconds
   * is assumed to need another n seconds.
   *
   * @param each the expected duration of one job in seconds
   */
  public double jobsWithin(double seconds, double each, Instant now) {
    if (credit.isHolding(running.size())) {
      return credit.jobsWithin(seconds, running.size());
    }
    double jobs = 0;
    for (Stopwatch stopwatch : running.values()) {
      double left = Math.abs(each - stopwatch.seconds(now));
      // Rounding favours the fast worker, since a long job would hurt more on the slow one.
      jobs += Math.max(0, Math.floor((seconds - left) / each + LATENESS_TOLERANCE));
    }
    // Different kinds of jobs take turns on shared slots, so this kind may currently have one slot
    // fewer than its share. Allow for that slot too.
    return foreign > 0 && jobs > 0 ? jobs + jobs / running.size() : jobs;
  }

  /** Returns the fraction of the worker's slots that are in use, as far as this requester knows. */
  public double usage() {
    return (double) (running.size() + foreign) / load.slots();
  }

  public double cpu() {
    return load.cpu();
  }

  /**
   * Describes the worker for the history of a job that is being awarded.
   *
   * @param isEligible whether {@code Matching} would let it have the job
   */
  public ScoredBid scored(boolean isEligible, double usual, Instant now) {
    double seconds = expectedSeconds(usual, now) + usualTransferSeconds();
    int free = free(now);
    // A BUSY response includes no load figures, but implies that every slot is taken.
    int taken = Math.max(running.size() + foreign, reportedBusy ? load.slots() - free : 0);
    Standing standing;
    if (!isEligible) {
      standing = Standing.EXCLUDED;
    } else if (free > 0) {
      standing = Standing.SLOT_RESERVED;
    } else {
      standing = taken >= load.slots() ? Standing.BUSY : Standing.NO_SLOT_RESERVED;
    }
    return new ScoredBid(
        id,
        free,
        seconds == 0 ? null : Duration.ofMillis(Math.round(seconds * 1e3)),
        new Load(taken, free, Math.max(load.slots(), taken), load.cpu(), load.memory()),
        standing,
        free > 0 ? slots.getLast().slot().origin().bid() : answer);
  }
}
