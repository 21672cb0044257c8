package io.grapevine.scheduler.market;

import static io.grapevine.limits.Comparables.max;
import static io.grapevine.limits.Comparables.min;

import io.grapevine.job.Job;
import io.grapevine.job.Refusal;
import io.grapevine.job.message.Sample;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.scheduler.SchedulerEvent;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the offers for one kind of job, and the responses to the latest offer. When there is no
 * suitable slot, a single offer requests slots for all waiting jobs. The offer is repeated with
 * exponential backoff, or sooner if the number of waiting jobs doubles.
 *
 * <p>In a large network, two costs must be limited. Gossip carries each offer to every worker of
 * the type, so the delays grow with the number of workers. And each response needs a connection, so
 * only a {@link Sample} of the workers responds. The sample is sized to contain 32 workers that can
 * run the jobs, and up to 256 if many jobs are waiting or they have waited for a long time.
 *
 * <p>The sample's width is derived from an estimate of the number of suitable workers. Initially
 * this is every worker that announces the type; the responses then refine the estimate. For
 * example, 3 000 workers announce a type, but the jobs need a GPU, which only five of them have.
 * The first offer samples 32 workers and gets only refusals. This shows that suitable workers are
 * rare, so the second offer samples all workers. It gets five bids, and only the original 32
 * workers send refusals.
 */
public final class Offers {
  /** The minimum target for the number of suitable workers in a sample. */
  static final int MIN_ASKED = 32;

  /**
   * The maximum target for the number of suitable workers in a sample. Their connections, plus
   * those for gossip, stay within a host's connection limit.
   */
  static final int MAX_ASKED = 256;

  /**
   * With up to this many workers, every offer includes all of them, because one may be much faster
   * than the rest.
   */
  private static final int MAX_UNSAMPLED = 64;

  /**
   * The factor by which the sample grows when an offer received responses but jobs are still
   * waiting.
   */
  private static final int WIDENING = 4;

  /**
   * The number of waiting jobs per sampled worker. It is above 1 because most machines have several
   * slots.
   */
  private static final int JOBS_PER_WORKER = 2;

  /**
   * The initial delay before an offer is repeated, which is long enough for the responses to
   * arrive.
   */
  private static final Scaled MIN_DELAY = new Scaled(Duration.ofMillis(100), Duration.ofSeconds(1));

  /**
   * The maximum delay between offers. It is shorter than the timeouts after which requester and
   * worker forget each other.
   */
  private static final Scaled MAX_DELAY = new Scaled(Duration.ofSeconds(2), Duration.ofSeconds(4));

  /** The minimum interval between two offers of a kind, regardless of how many jobs arrive. */
  private static final Scaled MIN_INTERVAL =
      new Scaled(Duration.ofMillis(5), Duration.ofMillis(500));

  /**
   * The interval between offers while slots are being reused. These offers discover new or newly
   * free workers that may be better.
   */
  private static final Scaled REFRESH = new Scaled(Duration.ofSeconds(2), Duration.ofMinutes(1));

  /**
   * Extra time allowed for the first responses for a kind, because workers must first open their
   * streams.
   */
  private static final Duration FIRST_ANSWERS = Duration.ofMillis(250);

  /** The workers that have answered since the latest offer, and whether each is suitable. */
  private final Map<PeerId, Boolean> answers = new LinkedHashMap<>();

  private final Map<PeerId, Refusal> refusals = new LinkedHashMap<>();
  private Instant askedAt = Instant.EPOCH;

  /**
   * The time of the first offer since a suitable worker last responded; {@code Instant.MAX} if
   * there is none.
   */
  private Instant unansweredSince = Instant.MAX;

  /** The number of peers that announced the work type at the time of the latest offer. */
  private int announced;

  private Instant firstAskedAt = Instant.MAX;
  private Duration delay = Duration.ZERO;
  private int jobs;
  private int expected;
  private int recipients = -1;

  /**
   * The sample of the latest offer; null if that offer listed specific workers, or if there has
   * been no offer.
   */
  private @Nullable Sample sample;

  /** The target number of suitable workers for the latest sample. */
  private int wanted;

  /** The number of workers of this type, all of which receive each offer. */
  private int audience;

  /**
   * The estimated number of suitable workers in the network, based on the responses; 0 until there
   * is an estimate.
   */
  private int suitable;

  /**
   * When the responses to the widest sample are expected to have arrived; {@code Instant.MAX} while
   * the sample can still grow.
   */
  private Instant growsUntil = Instant.MIN;

  /**
   * A duration that grows in proportion to the number of workers once that exceeds {@link
   * #MIN_ASKED}, up to a limit.
   */
  private record Scaled(Duration least, Duration most) {
    Duration among(int workers) {
      return workers <= MIN_ASKED
          ? least
          : min(Duration.ofNanos(least.toNanos() / MIN_ASKED * workers), most);
    }
  }

  /** When the next offer is due, given the number of waiting jobs. */
  public Instant due(int waiting) {
    return askedAt.plus(waiting >= 2 * jobs ? MIN_INTERVAL.among(audience) : delay);
  }

  public Instant askedAt() {
    return askedAt;
  }

  /** Whether it is time to publish an offer to discover workers other than those already in use. */
  public boolean isRefreshDue(Instant now) {
    return !now.isBefore(askedAt.plus(REFRESH.among(audience)));
  }

  /**
   * Records a new offer, and returns its sample.
   *
   * @param capable the number of peers that announce the work type; 0 if none is known
   * @param start the start position of this requester's samples; empty if the offer lists specific
   *     workers
   */
  public Sample ask(int waiting, int capable, OptionalInt start, Instant now) {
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

  /**
   * Estimates the number of suitable workers in the network by extrapolating from the responses.
   */
  private int suitableIn(Sample asked) {
    // If nothing responded, the offer may simply have been lost, so widen the next sample by only
    // one step.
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
  public int inReach(Instant now) {
    return now.isBefore(growsUntil) ? Math.min(suitable > 0 ? suitable : audience, MAX_ASKED) : 0;
  }

  /**
   * Whether no suitable worker has responded in time, and no new worker of the type has appeared
   * since.
   */
  boolean haveGoneUnanswered(int capable, Instant now) {
    return capable <= announced && !now.minus(MIN_DELAY.most()).isBefore(unansweredSince);
  }

  /**
   * Whether the latest offer is recent enough to conclude from a lack of bids that no worker is
   * available.
   */
  public boolean isRecent(Instant now) {
    return now.isBefore(askedAt.plus(MAX_DELAY.most()));
  }

  /** Records that no jobs are waiting, so that the next job triggers an offer immediately. */
  public void satisfied() {
    jobs = 0;
  }

  /** Records that an offer was gossiped; see {@link SchedulerEvent.OfferPublished}. */
  public void published(int reached, int subscribers) {
    recipients = reached;
    // A sample may happen to contain fewer workers than intended, so expect only half as many
    // responses as the minimum target.
    boolean isSampled = sample != null && sample.refusalWidth() < Sample.RING;
    expected = isSampled ? MIN_ASKED / 2 : Math.max(1, subscribers);
  }

  /**
   * Records a worker's response to an offer.
   *
   * @param isSuitable whether the worker has bid, or has refused only because it is busy
   */
  public void answered(PeerId worker, boolean isSuitable) {
    unansweredSince = isSuitable ? Instant.MAX : unansweredSince;
    forgetRefusal(worker);
    if (answers.size() < WorkerRegistry.MAX_WORKERS) {
      answers.put(worker, isSuitable);
    }
  }

  /** Stores a refusal, so that clients can see why their job is waiting. */
  public void refused(Refusal refusal) {
    if (refusals.size() < Job.MAX_BIDS) {
      refusals.put(refusal.worker(), refusal);
    }
  }

  void forgetRefusal(PeerId worker) {
    refusals.remove(worker);
  }

  /** The latest refusal of each worker. */
  public Collection<Refusal> refusals() {
    return refusals.values();
  }

  /**
   * Returns the number of peers that the latest offer was sent to directly; -1 until an offer has
   * been published.
   */
  public int recipients() {
    return recipients;
  }

  /**
   * The start of the wait for outstanding answers; the epoch if all expected answers have arrived.
   */
  public Instant openSince() {
    return answers.size() >= expected || firstAskedAt.equals(Instant.MAX)
        ? Instant.EPOCH
        : max(askedAt, firstAskedAt.plus(FIRST_ANSWERS));
  }
}
