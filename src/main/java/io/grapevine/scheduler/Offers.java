package io.grapevine.scheduler;

import static io.grapevine.limits.Comparables.max;
import static io.grapevine.limits.Comparables.min;

import io.grapevine.job.Job;
import io.grapevine.job.Refusal;
import io.grapevine.job.Sampling;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.limits.Backoff;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;

/**
 * The offers for one kind of job, and the answers to the latest one. One offer asks for slots for
 * all waiting jobs, when no slot is good for them. The offer is repeated after growing pauses, and
 * at once when twice as many jobs wait. Each repetition asks a larger sample of the workers.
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

  private final Set<PeerId> answers = new LinkedHashSet<>();
  private final Map<PeerId, Refusal> refusals = new LinkedHashMap<>();
  private Instant askedAt = Instant.EPOCH;
  private Instant firstAskedAt = Instant.MAX;
  private Instant unheardAt = Instant.EPOCH;
  private Backoff pause = PAUSE;
  private int jobs;
  private int rate;
  private int expected;
  private int recipients = -1;

  /** When the next offer for so many waiting jobs is due. */
  Instant due(int waiting) {
    return askedAt.plus(waiting >= 2 * jobs ? INTERVAL_MIN : pause.delay());
  }

  /** Whether it is time to look for workers beside those whose slots are used. */
  boolean isRefreshDue(Instant now) {
    return !now.isBefore(askedAt.plus(REFRESH));
  }

  /**
   * Notes the next offer, and returns its sampling rate.
   *
   * @param capable number of peers among which a sample is drawn; 0 to ask all
   */
  int ask(int waiting, int capable, Instant now) {
    boolean isRepeated = jobs > 0;
    rate = Math.max(Sampling.rateFor(ASKED_MIN, capable), isRepeated ? Sampling.widened(rate) : 0);
    pause = isRepeated && waiting < 2 * jobs ? pause.next() : PAUSE;
    askedAt = now;
    firstAskedAt = min(firstAskedAt, now);
    jobs = waiting;
    answers.clear();
    expected = Integer.MAX_VALUE;
    return rate;
  }

  /** No job waits any more: the next one gets an offer at once. */
  void satisfied() {
    jobs = 0;
    pause = PAUSE;
  }

  /** Gossip has sent an offer, as {@link SchedulerEvent.OfferPublished} says. */
  void published(int reached, int subscribers) {
    recipients = reached;
    unheardAt = reached == 0 ? askedAt : unheardAt;
    expected = Math.max(1, Sampling.expected(subscribers, rate));
  }

  void answered(PeerId worker) {
    forgetRefusal(worker);
    if (answers.size() < WorkerPool.WORKERS_MAX) {
      answers.add(worker);
    }
  }

  /** Keeps a refusal, for clients that ask why their job waits. */
  void refused(Refusal refusal) {
    if (refusals.size() < Job.BIDS_MAX) {
      refusals.put(refusal.worker(), refusal);
    }
  }

  void forgetRefusal(PeerId worker) {
    refusals.remove(worker);
  }

  /** The latest refusal of each worker. */
  Collection<Refusal> refusals() {
    return refusals.values();
  }

  /** How many peers got the latest offer at once; -1 before gossip has sent one. */
  int recipients() {
    return recipients;
  }

  /** When an offer last reached nobody; the far past if none has. */
  Instant unheardAt() {
    return unheardAt;
  }

  /** From when the missing answers to an offer can be expected; the far past if none is missing. */
  Instant openSince() {
    return answers.size() >= expected
        ? Instant.EPOCH
        : max(askedAt, firstAskedAt.plus(FIRST_ANSWERS));
  }
}
