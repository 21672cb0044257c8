package io.grapevine.scheduler;

import static io.grapevine.limits.Comparables.max;

import io.grapevine.job.AttemptEnd;
import io.grapevine.job.AwardToken;
import io.grapevine.job.Failure;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.Usage;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.message.Bid;
import io.grapevine.job.message.Offer;
import io.grapevine.job.selection.Attributes;
import io.grapevine.job.selection.Load;
import io.grapevine.job.selection.OfferAnswer;
import io.grapevine.job.selection.ScoredBid;
import io.grapevine.job.selection.ScoredBid.Standing;
import io.grapevine.job.selection.SlotOrigin;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.limits.BoundedMap;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * This requester's view of one worker, for one kind of job: the slots that it holds for us, our
 * attempts that run there, how long they take, and whether it has failed lately. The view is built
 * from bids and results, so it is always a little out of date; the worker has the last word, and
 * may decline an award.
 *
 * <p>A worker can hold a slot ({@link #free}), or merely have room for one ({@link #hasRoom}). For
 * example, an idle worker with eight slots answers an offer for two jobs with a bid of two. After
 * both are awarded it has no free slot, but it has room for six more, so {@link Matching} may wait
 * for its next bid rather than use a slower worker. When a result comes, the worker usually holds
 * that slot for our next job, and it is free again without an offer.
 *
 * <p>The expected run time is the usual time for the kind, scaled by the worker's {@link Speed}.
 * Until the worker has been compared with another one, the time in its own bid is used. If the
 * median of its current attempts is longer than that, the median counts, so a machine that has
 * slowed down is noticed before it delivers.
 */
final class KnownWorker {
  /** A worker that did not answer for this long may be gone. */
  private static final Duration PRESENT = Duration.ofSeconds(5);

  /** An attempt that has run this long counts as work, even if its worker lately returned jobs. */
  private static final Duration MAX_RETURN_TIME = Duration.ofMinutes(1);

  /**
   * A slot expires this much earlier here than at the worker, to leave time for the award to
   * travel.
   */
  private static final Duration AWARD_TIME = Duration.ofMillis(100);

  /**
   * A worker's speed rating is reset once it has been passed over for this multiple of its run
   * time.
   */
  private static final int MAX_PASSED_OVER = 50;

  private static final int MIN_LATEST = 2;
  private static final int MAX_LATEST = 8;

  /** A result that is late by no more than this fraction of a run time still counts as in time. */
  private static final double DOUBT = 0.25;

  private static final int MAX_REFUSED_CLIENTS = 1_000;

  private final PeerId id;
  private final Reliability reliability;
  private final Deque<FreeSlot> slots = new ArrayDeque<>();
  private final Map<AwardToken, Stopwatch> running = new LinkedHashMap<>();

  /** Of those, the awards that still wait for the store, each with the slot that it has taken. */
  private final Map<AwardToken, Optional<FreeSlot>> unsent = new LinkedHashMap<>();

  /** The attempts that succeeded last; about one for each slot. */
  private final Deque<Stopwatch> latest = new ArrayDeque<>();

  private final Speed speed = new Speed();
  private final Credit credit = new Credit();

  /** Clients whose jobs it has declined as not allowed. */
  private final Set<String> refusedClients =
      Collections.newSetFromMap(new BoundedMap<>(MAX_REFUSED_CLIENTS));

  /** Slots that the worker would grant if it were asked, those in use included. */
  private int obtainable;

  /** The number of its slots that run jobs of other requesters or kinds, by its latest bid. */
  private int foreign;

  /** The seconds for which this worker has been idle while others ran such jobs. */
  private double passedOver;

  private Load load = new Load(0, 0, 1, 0, 0);
  private Attributes attributes = Attributes.NONE;
  private long maxPayloadSize = Long.MAX_VALUE;
  private @Nullable Duration said;
  private Instant heardAt = Instant.MIN;
  private @Nullable Instant bidAwaitedSince;
  private Instant workedAt = Instant.MIN;
  private boolean hasRun;
  private Instant productiveAt = Instant.MIN;

  /** Whether it has returned a job unfinished since its latest success, as at a rate limit. */
  private boolean returnsJobs;

  /**
   * When it last bid, was busy, or worked on a job. This outlasts a refusal and a disconnection.
   */
  private Instant availableAt = Instant.MIN;

  /** Its latest bid's attributes and time, which outlast a disconnection. */
  private Attributes bidAttributes = Attributes.NONE;

  private Instant bidAt = Instant.MIN;

  /** Its latest answer to an offer. */
  private @Nullable OfferAnswer answer;

  /** Whether the worker answered {@code BUSY}, and none of our attempts has ended there since. */
  private boolean saidBusy;

  private record FreeSlot(Slot slot, Instant until) {}

  KnownWorker(PeerId id, Reliability reliability) {
    this.id = id;
    this.reliability = reliability;
  }

  PeerId id() {
    return id;
  }

  // What the worker says

  /** The worker has answered this offer that all its slots are taken. */
  void busy(long offer, Instant now) {
    answer = new OfferAnswer(offer, now, 0);
    saidBusy = true;
    occupied(now);
    heardAt = now;
    availableAt = now;
    obtainable = 0;
  }

  /** Marks the worker as absent, because it has refused this kind of job or has disconnected. */
  void absent(Instant now) {
    if (heardAt.isAfter(Instant.MIN)) {
      availableAt = now; // An idle worker is not asked, so its last answer holds until now.
    }
    heardAt = Instant.MIN;
    forgetSlots();
    refusedClients.clear(); // It may come back with other settings.
  }

  /** The worker has disconnected, and may come back with another schema. */
  void disconnected() {
    attributes = Attributes.NONE;
  }

  /** Records that the worker does not accept jobs from this job's client. */
  void refusedClientOf(JobSpec job) {
    refusedClients.add(job.client());
  }

  /**
   * Whether the job's options allow this worker, and the worker has not refused the job's client.
   */
  boolean isAllowed(JobSpec job) {
    return job.options().accepts(id) && !refusedClients.contains(job.client());
  }

  /** Replaces the free slots by those of a new bid. */
  void received(Bid bid, SlotOrigin origin, Instant now) {
    answer = origin.bid();
    saidBusy = false;
    heardAt = now;
    availableAt = now;
    bidAwaitedSince = null;
    load = bid.load();
    attributes = bid.attributes();
    bidAttributes = attributes;
    bidAt = now;
    maxPayloadSize = bid.maxPayloadSize();
    said = bid.runTime();
    int inUse = Objects.requireNonNullElse(bid.inUse(), running.size() - unsent.size());
    foreign = Math.clamp((long) load.running() - inUse, 0, Offer.MAX_JOBS);
    obtainable = inUse + bid.slots() + Math.max(0, load.slots() - load.running() - load.reserved());
    credit.granted(inUse + bid.slots());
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

  Attributes attributes() {
    return attributes;
  }

  /** The schema of its latest bid, if it has bid or worked since that time. */
  Optional<String> schemaSeenSince(Instant since) {
    return bidAt.isAfter(since) || hasWorkedSince(since)
        ? bidAttributes.find(Failure.SCHEMA_ATTRIBUTE)
        : Optional.empty();
  }

  long maxPayloadSize() {
    return maxPayloadSize;
  }

  /** Whether the worker accepts the job's client and payload size. */
  boolean accepts(JobSpec job) {
    return isAllowed(job) && job.payload().size() <= maxPayloadSize;
  }

  /** Whether it has answered lately or has a job, so that it makes sense to wait for it. */
  boolean isPresent(Instant now) {
    return !running.isEmpty()
        || !slots.isEmpty()
        || now.isBefore(max(heardAt, Instant.EPOCH).plus(PRESENT));
  }

  /**
   * When it last ran one of our jobs, or said that it was busy. A bid is no work, and neither is a
   * job that it takes only to return it.
   */
  Instant productiveAt() {
    return productiveAt;
  }

  /** Notes that the worker has begun an attempt, is still running one, or has no free slot. */
  void occupied(Instant now) {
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
  int free(Instant now) {
    slots.removeIf(slot -> !now.isBefore(slot.until()));
    return slots.size();
  }

  /** The number of usual jobs that the worker may hold now, beyond its slots. */
  int holds() {
    return credit.room(running.size(), credit.usualPayloadSize());
  }

  /** The same for jobs like this one. A worker with little room on its disk holds fewer. */
  int holds(JobSpec job) {
    long size = job.payload().size();
    boolean isTight = size > Bytes.MAX_PIECE && maxPayloadSize / size <= running.size();
    return isTight ? 0 : credit.room(running.size(), size);
  }

  /** Whether this job may have to wait at the worker, even if a slot was said to be free. */
  boolean isCrowded(JobSpec job) {
    return credit.isCrowded(running.size() + 1, job.payload().size());
  }

  /** The seconds until the results of so many held jobs, which wait at least for the oldest run. */
  double secondsIfHeld(JobSpec job, int count, Instant now) {
    return Math.max(
        credit.secondsBehind(running.size() + count - 1, job.payload().size()),
        2 * credit.runSeconds() - oldestSeconds(now));
  }

  /** Learns from a result how long runs and transfers take here. */
  void delivered(Attempt attempt, Usage usage, boolean isSlotKept, Instant now) {
    Stopwatch stopwatch = running.get(attempt.token);
    if (stopwatch != null) {
      if (isSlotKept) {
        // No held job has taken the slot, so the worker has no slots but these.
        credit.hasAtMost(running.size() + free(now));
      }
      stopwatch.shortenTo(
          credit.succeeded(
              attempt.slot, usage, stopwatch.seconds(now), attempt.isHeld && stopwatch.mayWait),
          now);
    }
  }

  Credit credit() {
    return credit;
  }

  /** Whether an offer is likely to bring a slot from this worker. */
  boolean hasRoom() {
    return running.size() < obtainable;
  }

  /** Notes that a job waits for this worker's bid, and returns when that wait began. */
  Instant awaitBid(Instant now) {
    if (bidAwaitedSince == null) {
      bidAwaitedSince = now;
    }
    return bidAwaitedSince;
  }

  /** Stops expecting more slots from this worker until it bids again. */
  void forgetRoom() {
    obtainable = 0;
  }

  /**
   * Takes the most recently renewed slot (LIFO), so that surplus slots expire, or else credit for a
   * held job.
   */
  Slot take(AwardToken award) {
    Optional<FreeSlot> free = Optional.ofNullable(slots.pollLast());
    unsent.put(award, free);
    return free.map(FreeSlot::slot).orElseGet(credit::slot);
  }

  /** Notes that an award leaves for the worker, and returns how many others are about to follow. */
  int sent(AwardToken award) {
    unsent.remove(award);
    return unsent.size();
  }

  void started(AwardToken award, Stopwatch stopwatch) {
    running.put(award, stopwatch);
    stopwatch.mayWait = credit.exceeds(running.size());
    bidAwaitedSince = null;
    hasRun = true;
    passedOver = 0;
  }

  /** The worker has released its slots. */
  void forgetSlots() {
    slots.clear();
    forgetRoom();
    credit.stop();
    unsent.replaceAll((_, _) -> Optional.empty());
  }

  /** Records that a heartbeat or result has arrived from any attempt at this worker. */
  void works(Instant now) {
    workedAt = now;
    availableAt = now;
    occupied(now);
  }

  boolean hasWorkedSince(Instant instant) {
    return workedAt.isAfter(instant);
  }

  /** The number of our attempts that are open at this worker. */
  int running() {
    return running.size();
  }

  // Finished attempts

  /**
   * An attempt is over. If its award was never sent, its credit is free again.
   *
   * @param validFor how long its slot is reserved for the next one; zero if it is not
   * @return the attempt's stopwatch, which the caller closes; absent if the attempt had ended
   *     before
   */
  @Nullable Stopwatch ended(AwardToken award, Slot slot, Duration validFor, Instant now) {
    saidBusy = false;
    if (unsent.containsKey(award)) {
      unsent.remove(award).ifPresent(slots::addLast);
    } else if (validFor.isPositive()) {
      add(new Slot(slot.reservation(), slot.origin().afterUse()), now.plus(validFor));
    } else {
      forgetRoom();
    }
    return running.remove(award);
  }

  /**
   * A job succeeded. The stopwatch is absent for a result that came after its attempt had ended.
   */
  void succeeded(@Nullable Stopwatch stopwatch, Instant now) {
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

  /** The worker has deferred a job, or has handed it back. */
  void returned() {
    returnsJobs = true;
  }

  boolean returnsJobs() {
    return returnsJobs;
  }

  /** An attempt has ended by a fault of its handler or of this worker. */
  void failed(JobId job, AttemptEnd end, String error, Instant now) {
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

  /** All kinds of one work type share this record. */
  Reliability reliability() {
    return reliability;
  }

  // Time

  /** Whether this requester has awarded the worker a job of this kind before. */
  boolean hasRun() {
    return hasRun;
  }

  Speed speed() {
    return speed;
  }

  /**
   * Notes that another worker has done the given seconds of work. A worker that gets no jobs cannot
   * show that it has become faster, so after a while its rating is reset.
   */
  void passedOver(double seconds, KnownWorker other, double usual) {
    passedOver += running.isEmpty() ? seconds : 0;
    if (passedOver > MAX_PASSED_OVER * usualSeconds(usual)) {
      passedOver = 0;
      speed.reset(other.speed);
      credit.forgetLink();
    }
  }

  /** The run time in its latest bid, in seconds; 0 if there was none. */
  double saidSeconds() {
    return said == null ? 0 : said.toNanos() / 1e9;
  }

  /**
   * This worker's typical run time. The time in its bid is used until it has been compared with
   * another worker.
   */
  private double usualSeconds(double usual) {
    return speed.isKnown() || said == null ? usual * speed.slowness() : saidSeconds();
  }

  /**
   * Expected seconds from the award to the result. They are more than usual if most of its current
   * runs take longer, so a machine that slows down is noticed before it has delivered.
   *
   * @param usual the usual time in seconds for all workers of this kind; 0 if it is not known
   */
  double expectedSeconds(double usual, Instant now) {
    return Math.max(
        usualSeconds(usual), Math.max(median(running.values(), now), median(latest, now)));
  }

  /** The same for one job, whose payload may need the link for longer than a usual one. */
  double expectedSeconds(JobSpec job, double usual, Instant now) {
    double own = credit.transferSeconds(job.payload().size());
    return Math.max(
        own,
        expectedSeconds(usual, now)
            + Math.max(0, own - credit.transferSeconds(credit.usualPayloadSize())));
  }

  /**
   * The seconds by which most of its current runs have taken longer than usual; 0 if they began
   * before this time.
   */
  double overrunSince(Instant since, double usual, Instant now) {
    double seconds = median(running.values(), now);
    return seconds * 1e3 > now.toEpochMilli() - since.toEpochMilli() + 1
        ? 0
        : seconds - usualSeconds(usual);
  }

  /**
   * The least expected seconds while the runs of another worker have this overrun. Until some
   * worker delivers, the jobs may simply have become longer, so it counts for all that are busy.
   * Otherwise the one with the youngest runs would look fastest, and stay so with each new job.
   */
  double secondsBeside(double overrun, double usual) {
    return running.isEmpty() ? 0 : usualSeconds(usual) + overrun;
  }

  /**
   * The expected time until our oldest attempt at this worker ends; null if there is none or it is
   * overdue.
   */
  @Nullable Duration freeIn(double usual, Instant now) {
    double each = expectedSeconds(usual, now);
    double left =
        running.values().stream()
            .mapToDouble(stopwatch -> each - stopwatch.seconds(now))
            .min()
            .orElse(0);
    return left > 0 ? Duration.ofMillis(Math.round(left * 1e3)) : null;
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
   * How many more jobs the worker can finish within this time. A job that is overdue is assumed to
   * need as long again as it is overdue.
   *
   * @param each the expected duration of one job in seconds
   */
  double jobsWithin(double seconds, double each, Instant now) {
    if (credit.isHolding(running.size())) {
      return credit.jobsWithin(seconds, running.size());
    }
    double jobs = 0;
    for (Stopwatch stopwatch : running.values()) {
      double left = Math.abs(each - stopwatch.seconds(now));
      // Rounding favours the fast worker, since a long job would hurt more on the slow one.
      jobs += Math.max(0, Math.floor((seconds - left) / each + DOUBT));
    }
    // Kinds take turns at the slots that they share, so this one may be a slot short of its share.
    return foreign > 0 && jobs > 0 ? jobs + jobs / running.size() : jobs;
  }

  /** Share of its slots that are in use, as far as this requester knows. */
  double usage() {
    return (double) (running.size() + foreign) / load.slots();
  }

  double cpu() {
    return load.cpu();
  }

  /**
   * Describes the worker for the history of a job that is being awarded.
   *
   * @param isEligible whether {@link Matching} would let it have the job
   */
  ScoredBid scored(boolean isEligible, double usual, Instant now) {
    double seconds = expectedSeconds(usual, now);
    int free = free(now);
    // The answer "busy" comes without a load, and means that every slot is taken.
    int taken = Math.max(running.size() + foreign, saidBusy ? load.slots() - free : 0);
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
