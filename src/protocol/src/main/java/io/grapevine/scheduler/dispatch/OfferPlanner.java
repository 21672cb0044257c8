package io.grapevine.scheduler.dispatch;

import static io.grapevine.limits.Comparables.max;
import static io.grapevine.limits.Comparables.min;

import io.grapevine.job.HeapSizes;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobSpec;
import io.grapevine.job.Kind;
import io.grapevine.job.Refusal;
import io.grapevine.job.RefusalReason;
import io.grapevine.job.SlotOrigin;
import io.grapevine.job.message.Bid;
import io.grapevine.job.message.Offer;
import io.grapevine.job.message.Sample;
import io.grapevine.job.selection.OfferAnswer;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.limits.Comparables;
import io.grapevine.limits.WeighedMap;
import io.grapevine.scheduler.Effects;
import io.grapevine.scheduler.SchedulerEffect;
import io.grapevine.scheduler.market.Market;
import io.grapevine.scheduler.market.Offers;
import io.grapevine.scheduler.market.WaitingJob;
import io.grapevine.scheduler.market.WorkerRegistry;
import io.grapevine.scheduler.queue.FairQueue;
import io.grapevine.scheduler.queue.KindQueue;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides when each {@link Kind} of job gets an offer, and gives the responses to the {@link
 * Market}.
 *
 * <p>A pass of the {@link Dispatcher} examines only the kinds that have slots, and the few that are
 * currently allowed to publish offers (see {@link OfferRotation}). Kinds are grouped by how likely
 * they are to get a bid, and take turns only within their group. As a result, thousands of jobs for
 * offline machines do not delay a job for a machine that is online.
 */
public final class OfferPlanner {
  /** The number of most recent offers for which responses are accepted. */
  private static final int MAX_OFFERS = 10_000;

  /** The memory for those offers, which only jobs with many long requirements exhaust. */
  private static final long MAX_OFFER_BYTES = 8L << 20;

  /**
   * The number of ring positions by which the start of the sample moves per second. It circles the
   * ring in about three hours, so every worker is eventually sampled while few new connections are
   * needed: about one every three seconds with 3 000 workers.
   */
  private static final int SAMPLE_DRIFT = 100;

  /**
   * How long a job of a rate-limited type keeps its place at the head of the queue while it waits
   * for responses to its offer.
   */
  private static final Duration ANSWER_TIME = Duration.ofMillis(500);

  /** How long a kind may publish offers while other kinds wait for their turn. */
  private static final Duration TURN_LENGTH = Duration.ofSeconds(1);

  /**
   * The maximum number of kinds in one rotation that may publish offers concurrently. Only kinds
   * without any slot are in a rotation.
   */
  private static final int MAX_ASKING = 32;

  /** Timeout for gossip to confirm that an offer was published. */
  private static final Duration MAX_REPORT_TIME = Duration.ofSeconds(10);

  private final PeerId self;
  private final Market market;
  private final FairQueue fairQueue;
  private final Effects effects;
  private final Function<JobId, WaitingJob> jobs;

  /** Whether the current pass may publish offers. */
  private boolean mayAsk;

  /** When the current pass wants the next one. */
  private Instant dueAt = Instant.MAX;

  private final Predicate<Kind> isAnnounced;

  private final WeighedMap<Long, Asked> offers =
      new WeighedMap<>(MAX_OFFERS, MAX_OFFER_BYTES, it -> HeapSizes.of(it.kind()));

  private long latestOffer;

  /** The creation time of each offer whose publication gossip has not yet confirmed. */
  private final Map<Long, Instant> unreported = new LinkedHashMap<>();

  private final OfferRotation likely = new OfferRotation(MAX_ASKING, TURN_LENGTH);

  private final OfferRotation possible = new OfferRotation(MAX_ASKING, TURN_LENGTH);

  private final OfferRotation unlikely =
      new OfferRotation(MAX_ASKING / 2, TURN_LENGTH.multipliedBy(4));

  private final List<OfferRotation> rotations = List.of(likely, possible, unlikely);

  /** The kinds that the next pass will examine. */
  private final Set<Kind> watched = new LinkedHashSet<>();

  /**
   * The time of the latest pass that was allowed to publish offers. A slow store suspends offers
   * for at most {@link #TURN_LENGTH}.
   */
  private Instant caughtUpAt = Instant.EPOCH;

  /**
   * An offer that was published.
   *
   * @param first the job at the head of the queue for which it was made
   * @param recipients the number of peers that the offer was sent to, or null until gossip has
   *     reported it
   */
  private record Asked(Kind kind, JobId first, Instant at, @Nullable Integer recipients) {
    Asked sentTo(int peers) {
      return new Asked(kind, first, at, peers);
    }

    SlotOrigin wonBy(Bid bid, Instant now) {
      return new SlotOrigin(
          new OfferAnswer(bid.offer(), now, bid.slots()), at, recipients, false, bid.declared());
    }
  }

  /**
   * @param isAnnounced tests whether any peer announces a kind's work type with attributes that
   *     meet its requirements
   */
  public OfferPlanner(
      PeerId self,
      Market market,
      Predicate<Kind> isAnnounced,
      FairQueue fairQueue,
      Effects effects,
      Function<JobId, WaitingJob> jobs) {
    this.self = self;
    this.market = market;
    this.isAnnounced = isAnnounced;
    this.fairQueue = fairQueue;
    this.effects = effects;
    this.jobs = jobs;
  }

  /** Begins a pass, and returns the kinds that it has to examine. */
  Set<Kind> beginPass(int openClaims, Instant now) {
    dueAt = Instant.MAX;
    mayAsk = !isBehind(openClaims, now);
    chooseWatched(now);
    return watched;
  }

  /**
   * Publishes the offers that are due, and returns when the next pass is.
   *
   * @param unserved the first job of each kind that has found no slot
   */
  Instant endPass(Map<Kind, JobId> unserved, Instant now) {
    watched.stream().filter(kind -> fairQueue.size(kind) == 0).forEach(this::satisfied);
    // A kind without slots need not be examined again until it gets a job or a response, or its
    // next offer is due.
    asking().forEach(watched::remove);
    if (!mayAsk) {
      return min(dueAt, now.plus(TURN_LENGTH));
    }
    caughtUpAt = now;
    unserved.forEach((kind, job) -> ask(kind, Math.max(1, fairQueue.size(kind)), job, now));
    dueAt = asking().map(this::nextOffer).filter(now::isBefore).reduce(dueAt, Comparables::min);
    return rotations.stream().map(OfferRotation::nextChange).reduce(dueAt, Comparables::min);
  }

  /**
   * Makes the next pass examine the rate-limited kinds, because their start budgets may have been
   * refilled.
   */
  public void startBudgetsChanged() {
    unlikely.kinds().stream()
        .filter(kind -> market.startBudgets().hasRateLimit(kind.type()))
        .forEach(watched::add);
  }

  public void bidReceived(Bid bid, Instant now) {
    answered(
        bid.offer(),
        bid.worker(),
        true,
        (offer, registry) ->
            registry.worker(bid.worker()).received(bid, offer.wonBy(bid, now), now));
  }

  public void refusalReceived(Refusal refusal, Instant now) {
    answered(
        refusal.offer(),
        refusal.worker(),
        refusal.reason() == RefusalReason.BUSY,
        (_, registry) -> {
          if (refusal.reason() == RefusalReason.BUSY) {
            registry.worker(refusal.worker()).busy(refusal.offer(), now);
          } else {
            registry.absent(refusal.worker(), now);
            registry.offers().refused(refusal);
          }
        });
  }

  private void answered(
      long offer, PeerId worker, boolean isSuitable, BiConsumer<Asked, WorkerRegistry> answer) {
    Asked known = offers.get(offer).orElse(null);
    if (known != null) {
      market.registry(known.kind()).offers().answered(worker, isSuitable);
      answer.accept(known, market.registry(known.kind()));
      watched.add(known.kind());
    }
  }

  /** Records how many peers an offer reached, and returns the job that triggered the offer. */
  public Optional<JobId> published(long offer, int recipients, int subscribers) {
    unreported.remove(offer);
    Optional<Asked> known = offers.get(offer).map(one -> one.sentTo(recipients));
    known.ifPresent(one -> offers.put(offer, one));
    known.ifPresent(one -> market.registry(one.kind()).offers().published(recipients, subscribers));
    return known.map(Asked::first);
  }

  /**
   * Whether too many offers or claims are still in flight. Without this back-pressure, a slow peer
   * would read each bid only after it has expired.
   */
  private boolean isBehind(int openClaims, Instant now) {
    unreported.values().removeIf(at -> now.isAfter(at.plus(MAX_REPORT_TIME)));
    return unreported.size() >= MAX_ASKING
        || (now.isBefore(caughtUpAt.plus(TURN_LENGTH)) && openClaims >= MAX_ASKING);
  }

  private void chooseWatched(Instant now) {
    watched.addAll(fairQueue.takeTouched());
    if (mayAsk && !now.isBefore(unlikely.nextChange())) {
      // Re-examine these kinds, because a worker may have joined or a queue may have been resumed.
      watched.addAll(unlikely.kinds());
    }
    asking()
        .filter(
            kind ->
                (mayAsk && !now.isBefore(nextOffer(kind)))
                    || market.startBudgets().hasRateLimit(kind.type()))
        .forEach(watched::add);
    for (Kind kind : List.copyOf(watched)) {
      WaitingJob first = first(kind);
      OfferRotation own =
          first != null && market.registry(kind).slots(now) == 0
              ? rotationFor(kind, first, now)
              : null;
      for (OfferRotation rotation : rotations) {
        if (first != null && rotation == own) {
          rotation.add(kind, first.spec());
        } else {
          rotation.remove(kind);
        }
      }
      if (first == null) {
        satisfied(kind);
        watched.remove(kind);
      }
    }
    if (mayAsk) {
      rotations.forEach(rotation -> watched.addAll(rotation.advance(now)));
    }
    rotations.forEach(rotation -> watched.removeIf(rotation::isWaiting));
  }

  /**
   * Chooses the rotation by how likely the kind is to get a bid. A kind that matches no
   * announcement may still get one, because handlers can add attributes.
   */
  private OfferRotation rotationFor(Kind kind, WaitingJob first, Instant now) {
    if (!market.isAllowed(first) || !market.mayGetBids(kind, now)) {
      return unlikely;
    }
    return !market.registry(kind).workers().isEmpty() || isAnnounced.test(kind) ? likely : possible;
  }

  private Stream<Kind> asking() {
    return rotations.stream().flatMap(rotation -> rotation.asking().stream());
  }

  /**
   * Returns when the kind's next offer is due. While other kinds are waiting for their turn, this
   * kind publishes at most one offer per turn.
   */
  private Instant nextOffer(Kind kind) {
    Offers own = market.registry(kind).offers();
    Instant due = own.due(Math.max(1, fairQueue.size(kind)));
    return rotations.stream().anyMatch(rotation -> rotation.isCrowded(kind))
        ? max(due, own.askedAt().plus(TURN_LENGTH))
        : due;
  }

  private @Nullable WaitingJob first(Kind kind) {
    return fairQueue.next(List.of(kind)).map(jobs).orElse(null);
  }

  boolean awaitsAnswers(Kind kind, Instant now) {
    Offers own = market.registry(kind).offers();
    boolean isAboutToAsk = !now.isBefore(own.due(fairQueue.size(kind)));
    Instant until = (isAboutToAsk ? now : own.openSince()).plus(ANSWER_TIME);
    if (!now.isBefore(until) || !market.mayGetBids(kind, now)) {
      return false;
    }
    dueAt = min(dueAt, until);
    return true;
  }

  private void satisfied(Kind kind) {
    market.registry(kind).offers().satisfied();
  }

  private void ask(Kind kind, int count, JobId first, Instant now) {
    if (!now.isBefore(nextOffer(kind))) {
      publish(jobs.apply(first).spec(), count, first, now);
    }
    dueAt = min(dueAt, nextOffer(kind));
  }

  void publish(JobSpec job, int count, JobId first, Instant now) {
    Kind kind = Kind.of(job);
    Set<PeerId> workers = workers(kind, job);
    OptionalInt start = workers.isEmpty() ? OptionalInt.of(sampleStart(now)) : OptionalInt.empty();
    Sample sample =
        market.registry(kind).offers().ask(count, market.announced(kind.type()), start, now);
    market.registry(kind).forgetOutside(sample, now);
    // Offer ids must stay unique even if the clock is set back.
    latestOffer = Math.max(latestOffer + 1, now.toEpochMilli() * 1_000);
    offers.put(latestOffer, new Asked(kind, first, now, null));
    unreported.put(latestOffer, now);
    int jobCount = Math.min(count, Offer.MAX_JOBS);
    Offer offer =
        new Offer(
            latestOffer,
            kind.type(),
            self,
            jobCount,
            fairQueue.highestPriority(kind),
            sample,
            kind.requirements(),
            workers);
    effects.add(new SchedulerEffect.PublishOffer(offer));
  }

  /**
   * Returns the start of this requester's sample. Each requester has its own arc of the ring, and
   * uses it for all kinds of jobs.
   */
  private int sampleStart(Instant now) {
    return Math.floorMod(Sample.position(self) + now.getEpochSecond() * SAMPLE_DRIFT, Sample.RING);
  }

  /**
   * The union of the workers that the waiting jobs of this kind are restricted to. It is empty,
   * meaning any worker, if a job is unrestricted or the union is too large for an offer.
   */
  private Set<PeerId> workers(Kind kind, JobSpec first) {
    Set<PeerId> named = new LinkedHashSet<>(first.options().workers());
    for (KindQueue kindQueue : fairQueue.queuesOf(kind)) {
      if (kindQueue.workers().isEmpty()) {
        return Set.of();
      }
      named.addAll(kindQueue.workers());
    }
    return named.size() > JobOptions.MAX_WORKERS ? Set.of() : named;
  }

  /** Whether a kind that may get a bid is waiting for its turn to publish offers. */
  boolean waitsToOffer(Kind kind) {
    return likely.isWaiting(kind) || possible.isWaiting(kind);
  }
}
