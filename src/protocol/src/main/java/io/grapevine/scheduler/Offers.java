package io.grapevine.scheduler;

import static io.grapevine.limits.Comparables.max;
import static io.grapevine.limits.Comparables.min;

import io.grapevine.job.Job;
import io.grapevine.job.Refusal;
import io.grapevine.job.message.Sample;
import io.grapevine.libp2p.peer.PeerId;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;

/**
 * The offers for one kind of job, and the answers to the latest one. One offer asks for slots for
 * all waiting jobs, when no slot is good for them. The offer is repeated after growing delays, and
 * sooner when twice as many jobs wait.
 *
 * <p>In a large network two costs need a limit. Gossip carries each offer to every worker of the
 * type, so the delays grow with the number of workers. And each answer needs a connection, so only
 * a {@link Sample} answers. It is meant to hold 32 workers that can do the jobs, and up to 256 if
 * many jobs wait or if they wait for long.
 *
 * <p>The width of the sample follows from an estimate of the suitable workers. At first these are
 * all that announce the type; then the answers correct that. For example, 3 000 workers announce a
 * type, and the jobs need a GPU, which five of them have. The first offer asks 32 and gets only
 * refusals. So suitable workers are rare, and the second offer asks all. It gets five bids, and
 * refusals only from the first 32 again.
 */
final class Offers {
  /** The fewest suitable workers that a sample is meant to hold. */
  static final int MIN_ASKED = 32;

  /**
   * The most suitable workers that a sample is meant to hold. Their connections, plus those for
   * gossip, stay within a host's connection limit.
   */
  static final int MAX_ASKED = 256;

  /** If there are no more workers than this, each offer asks all: one may be much faster. */
  private static final int MAX_UNSAMPLED = 64;

  /** An offer that was answered and has left jobs waiting is followed by one this much wider. */
  private static final int WIDENING = 4;

  /**
   * The sample has one worker for this many waiting jobs, since most machines have several slots.
   */
  private static final int JOBS_PER_WORKER = 2;

  /** The first delay before an offer is repeated. By then the answers have come. */
  private static final Scaled MIN_DELAY = new Scaled(Duration.ofMillis(100), Duration.ofSeconds(1));

  /**
   * The maximum delay between offers. It is shorter than the timeouts after which requester and
   * worker forget each other.
   */
  private static final Scaled MAX_DELAY = new Scaled(Duration.ofSeconds(2), Duration.ofSeconds(4));

  /** Shortest time between two offers of a kind, however many jobs come. */
  private static final Scaled MIN_INTERVAL =
      new Scaled(Duration.ofMillis(5), Duration.ofMillis(500));

  /**
   * The interval between offers while slots are being reused. These offers discover new or newly
   * free workers that may be better.
   */
  private static final Scaled REFRESH = new Scaled(Duration.ofSeconds(2), Duration.ofMinutes(1));

  /** The first answers for a kind may take this much longer: workers have to open their streams. */
  private static final Duration FIRST_ANSWERS = Duration.ofMillis(250);

  /** The workers that have answered since the latest offer, and whether each is suitable. */
  private final Map<PeerId, Boolean> answers = new LinkedHashMap<>();

  private final Map<PeerId, Refusal> refusals = new LinkedHashMap<>();
  private Instant askedAt = Instant.EPOCH;

  /** The first offer since a suitable worker last answered; the far future if there is none. */
  private Instant unansweredSince = Instant.MAX;

  /** The number of peers that announced the type at the latest offer. */
  private int announced;

  private Instant firstAskedAt = Instant.MAX;
  private Duration delay = Duration.ZERO;
  private int jobs;
  private int expected;
  private int recipients = -1;

  /** The sample of the latest offer; absent if that named its workers, or if there was none. */
  private @Nullable Sample sample;

  /** The suitable workers that the latest sample was meant to hold. */
  private int wanted;

  /** The workers of the type, all of which hear an offer. */
  private int audience;

  /** The suitable workers in the whole network, as the answers suggest; 0 before any have come. */
  private int suitable;

  /** When the answers of the widest sample have come; the far future while it is narrower. */
  private Instant growsUntil = Instant.MIN;

  /** A time that grows in proportion to the workers above {@link #MIN_ASKED}, up to a limit. */
  private record Scaled(Duration least, Duration most) {
    Duration among(int workers) {
      return workers <= MIN_ASKED
          ? least
          : min(Duration.ofNanos(least.toNanos() / MIN_ASKED * workers), most);
    }
  }

  /** When the next offer is due, given the number of waiting jobs. */
  Instant due(int waiting) {
    return askedAt.plus(waiting >= 2 * jobs ? MIN_INTERVAL.among(audience) : delay);
  }

  Instant askedAt() {
    return askedAt;
  }

  /** Whether it is time to look for workers beside those whose slots are used. */
  boolean isRefreshDue(Instant now) {
    return !now.isBefore(askedAt.plus(REFRESH.among(audience)));
  }

  /**
   * Notes the next offer, and returns its sample.
   *
   * @param capable the number of peers that announce the work type; 0 if none is known
   * @param start the start position of this requester's samples; absent if the offer names its
   *     workers
   */
  Sample ask(int waiting, int capable, OptionalInt start, Instant now) {
    boolean isRepeated = jobs > 0;
    boolean isSettled = recipients != 0 && !now.isBefore(askedAt.plus(MIN_DELAY.among(audience)));
    if (isSettled && sample != null) {
      suitable = suitableIn(sample);
    }
    int earlier = isRepeated ? wanted * (isSettled && !answers.isEmpty() ? WIDENING : 1) : 0;
    wanted = Math.clamp(Math.max(waiting / JOBS_PER_WORKER, earlier), MIN_ASKED, MAX_ASKED);
    audience = Math.max(capable, suitable);
    int width = widthFor(wanted, suitable > 0 ? suitable : capable);
    int refusalWidth = Math.min(width, widthFor(MIN_ASKED, audience));
    sample = start.isPresent() ? new Sample(start.getAsInt(), width, refusalWidth) : null;
    delay =
        isRepeated && waiting < 2 * jobs
            ? min(delay.multipliedBy(2), MAX_DELAY.among(audience))
            : MIN_DELAY.among(audience);
    boolean isWidest = sample == null || width == Sample.RING || wanted == MAX_ASKED;
    Instant answeredAt = now.plus(MIN_DELAY.among(audience));
    growsUntil = isWidest ? min(growsUntil, answeredAt) : Instant.MAX;
    askedAt = now;
    unansweredSince = capable > announced ? now : min(unansweredSince, now);
    announced = capable;
    firstAskedAt = min(firstAskedAt, now);
    jobs = waiting;
    answers.clear();
    expected = Integer.MAX_VALUE;
    return sample == null ? Sample.ALL : sample;
  }

  /** Extrapolates from the answers to the whole network. */
  private int suitableIn(Sample asked) {
    // Silence proves little, since the offer may be lost. So the next sample widens by one step.
    int found = answers.isEmpty() ? wanted / WIDENING : 0;
    for (Map.Entry<PeerId, Boolean> answer : answers.entrySet()) {
      found += answer.getValue() && asked.includes(answer.getKey()) ? 1 : 0;
    }
    return Math.clamp((long) Math.max(1, found) * Sample.RING / asked.width(), 1, Sample.RING);
  }

  /** The width of a sample that on average contains {@code some} out of {@code workers} workers. */
  private static int widthFor(int some, int workers) {
    return workers <= MAX_UNSAMPLED
        ? Sample.RING
        : Math.clamp(Math.ceilDiv((long) Sample.RING * some, workers), 1, Sample.RING);
  }

  /**
   * The number of workers that the widening sample is expected to reach; 0 once it has stopped
   * growing.
   */
  int inReach(Instant now) {
    return now.isBefore(growsUntil) ? Math.min(suitable > 0 ? suitable : audience, MAX_ASKED) : 0;
  }

  /** Whether no suitable worker has answered in time, and no worker of the type has come since. */
  boolean areInVain(int capable, Instant now) {
    return capable <= announced && !now.minus(MIN_DELAY.most()).isBefore(unansweredSince);
  }

  /** Whether the latest offer is recent enough to tell that a worker is missing. */
  boolean isRecent(Instant now) {
    return now.isBefore(askedAt.plus(MAX_DELAY.most()));
  }

  /** No job waits any more: the next one gets an offer at once. */
  void satisfied() {
    jobs = 0;
  }

  /** Gossip has sent an offer, as {@link SchedulerEvent.OfferPublished} says. */
  void published(int reached, int subscribers) {
    recipients = reached;
    // The number of workers in a sample is random, so jobs wait for only half of the minimum
    // target.
    boolean isSampled = sample != null && sample.refusalWidth() < Sample.RING;
    expected = isSampled ? MIN_ASKED / 2 : Math.max(1, subscribers);
  }

  /**
   * Notes an answer.
   *
   * @param isSuitable whether the worker has bid, or has refused only because it is busy
   */
  void answered(PeerId worker, boolean isSuitable) {
    unansweredSince = isSuitable ? Instant.MAX : unansweredSince;
    forgetRefusal(worker);
    if (answers.size() < WorkerRegistry.MAX_WORKERS) {
      answers.put(worker, isSuitable);
    }
  }

  /** Keeps a refusal, for clients that ask why their job waits. */
  void refused(Refusal refusal) {
    if (refusals.size() < Job.MAX_BIDS) {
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

  /**
   * The start of the wait for outstanding answers; the epoch if all expected answers have arrived.
   */
  Instant openSince() {
    return answers.size() >= expected || firstAskedAt.equals(Instant.MAX)
        ? Instant.EPOCH
        : max(askedAt, firstAskedAt.plus(FIRST_ANSWERS));
  }
}
