package io.grapevine.scheduler;

import static io.grapevine.limits.Comparables.max;
import static io.grapevine.limits.Comparables.min;

import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.job.Kind;
import io.grapevine.job.Offer;
import io.grapevine.job.Refusal;
import io.grapevine.job.Sampling;
import io.grapevine.job.WorkType;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.limits.Backoff;
import io.grapevine.limits.BoundedMap;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Asks for slots: one offer for all waiting jobs of a kind, when no slot is good for them. The
 * offer is repeated after growing pauses, and at once when twice as many jobs wait. Each repetition
 * asks a larger sample of the workers.
 */
final class Offers {
  /** If there are no more workers than this, each offer asks all: one may be much faster. */
  static final int ASKED_MIN = 32;

  /** Pauses between the offers of a kind while its jobs wait. */
  private static final Backoff PAUSE = new Backoff(Duration.ofMillis(100), Duration.ofSeconds(2));

  /** Shortest time between two offers of a kind, however many jobs come. */
  private static final Duration INTERVAL_MIN = Duration.ofMillis(5);

  /**
   * While slots are used again and again, an offer after this time finds workers that are new, or
   * free, and may be better.
   */
  private static final Duration REFRESH = Duration.ofSeconds(2);

  /** The first answers for a kind may take this much longer: workers have to open their streams. */
  private static final Duration FIRST_ANSWERS = Duration.ofMillis(250);

  /** Most offers to which answers are accepted; the latest ones. */
  private static final int OFFERS_MAX = 10_000;

  private final PeerId self;
  private final ToIntFunction<WorkType> capable;
  private final KindMap<Inquiry> inquiries;
  private final Map<Long, Kind> kinds = new BoundedMap<>(OFFERS_MAX);
  private long latestId;

  /** The offers for one kind, and the answers to the latest one. */
  private static final class Inquiry {
    private final Set<PeerId> answers = new LinkedHashSet<>();
    private final Map<PeerId, Refusal> refusals = new LinkedHashMap<>();
    private Instant askedAt = Instant.EPOCH;
    private Instant firstAskedAt = Instant.MAX;
    private Backoff pause = PAUSE;
    private int jobs;
    private int rate;
    private int expected = 1;
    private int recipients = -1;
    private @Nullable JobId first;
  }

  /**
   * No offers yet.
   *
   * @param capable number of peers that announce a work type; 0 if none is known
   * @param isWaiting whether a job of this kind waits
   */
  Offers(PeerId self, ToIntFunction<WorkType> capable, Predicate<Kind> isWaiting) {
    this.inquiries = new KindMap<>(isWaiting);
    this.self = self;
    this.capable = capable;
  }

  /** When the next offer for waiting jobs of this kind is due. */
  Instant due(Kind kind, int jobs) {
    Inquiry inquiry = inquiries.find(kind);
    if (inquiry == null) {
      return Instant.EPOCH;
    }
    boolean isMore = jobs >= 2 * inquiry.jobs;
    return inquiry.askedAt.plus(isMore ? INTERVAL_MIN : inquiry.pause.delay());
  }

  /** Whether it is time to look for workers beside those whose slots are used. */
  boolean isRefreshDue(Kind kind, Instant now) {
    Inquiry inquiry = inquiries.find(kind);
    return inquiry == null || !now.isBefore(inquiry.askedAt.plus(REFRESH));
  }

  /**
   * Makes the next offer for a kind.
   *
   * @param jobs that wait
   * @param first the one that is next, for its history
   * @param workers the only ones that may have these jobs; empty for any
   */
  Offer ask(Kind kind, int jobs, JobId first, Set<PeerId> workers, Instant now) {
    Inquiry inquiry = inquiries.get(kind, Inquiry::new);
    int usual = Sampling.rateFor(ASKED_MIN, capable.applyAsInt(kind.type()));
    boolean isRepeated = inquiry.jobs > 0;
    inquiry.rate =
        workers.isEmpty()
            ? Math.max(usual, isRepeated ? Sampling.widened(inquiry.rate) : 0)
            : Offer.SAMPLE_ALL;
    inquiry.pause = isRepeated && jobs < 2 * inquiry.jobs ? inquiry.pause.next() : PAUSE;
    inquiry.askedAt = now;
    inquiry.firstAskedAt = min(inquiry.firstAskedAt, now);
    inquiry.jobs = jobs;
    inquiry.first = first;
    inquiry.answers.clear();
    inquiry.expected = Integer.MAX_VALUE;
    // The clock may have been set back, but ids never repeat.
    latestId = Math.max(latestId + 1, now.toEpochMilli() * 1_000);
    kinds.put(latestId, kind);
    return new Offer(
        latestId,
        kind.type(),
        self,
        Math.min(jobs, Offer.JOBS_MAX),
        inquiry.rate,
        kind.requirements(),
        workers);
  }

  /** No job of this kind waits any more: the next one gets an offer at once. */
  void satisfied(Kind kind) {
    Inquiry inquiry = inquiries.find(kind);
    if (inquiry != null) {
      inquiry.jobs = 0;
      inquiry.pause = PAUSE;
    }
  }

  /**
   * Gossip has sent an offer.
   *
   * @param recipients peers that got it at once
   * @param subscribers connected peers that do such work; there may be more
   * @return the job for which it was made
   */
  Optional<JobId> published(long offer, int recipients, int subscribers) {
    Kind kind = kinds.get(offer);
    Inquiry inquiry = kind == null ? null : inquiries.find(kind);
    if (inquiry == null) {
      return Optional.empty();
    }
    inquiry.recipients = recipients;
    inquiry.expected = Math.max(1, Sampling.expected(subscribers, inquiry.rate));
    return Optional.ofNullable(inquiry.first);
  }

  /** The kind of the jobs for which an offer was made; empty if it was too long ago. */
  Optional<Kind> answered(long offer, PeerId worker) {
    Kind kind = kinds.get(offer);
    Inquiry inquiry = kind == null ? null : inquiries.find(kind);
    if (inquiry != null) {
      inquiry.refusals.remove(worker);
      if (inquiry.answers.size() < WorkerPool.WORKERS_MAX) {
        inquiry.answers.add(worker);
      }
    }
    return Optional.ofNullable(kind);
  }

  /** Keeps a refusal, for clients that ask why their job waits. */
  void refused(Kind kind, Refusal refusal) {
    Inquiry inquiry = inquiries.find(kind);
    if (inquiry != null && inquiry.refusals.size() < Job.BIDS_MAX) {
      inquiry.refusals.put(refusal.worker(), refusal);
    }
  }

  /** A worker is gone, so its refusals explain nothing any more. */
  void forgetRefusals(PeerId worker) {
    inquiries.values().forEach(inquiry -> inquiry.refusals.remove(worker));
  }

  /** The latest refusals of this kind. */
  Collection<Refusal> refusals(Kind kind) {
    Inquiry inquiry = inquiries.find(kind);
    return inquiry == null ? List.of() : List.copyOf(inquiry.refusals.values());
  }

  /**
   * How many peers got the latest offer at once; -1 if there was none, or gossip still sends it.
   */
  int recipients(Kind kind) {
    Inquiry inquiry = inquiries.find(kind);
    return inquiry == null ? -1 : inquiry.recipients;
  }

  /** From when the missing answers to an offer can be expected; the far past if none is missing. */
  Instant openSince(Kind kind) {
    Inquiry inquiry = inquiries.find(kind);
    return inquiry == null || inquiry.answers.size() >= inquiry.expected
        ? Instant.EPOCH
        : max(inquiry.askedAt, inquiry.firstAskedAt.plus(FIRST_ANSWERS));
  }
}
