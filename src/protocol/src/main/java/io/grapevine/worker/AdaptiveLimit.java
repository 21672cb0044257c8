package io.grapevine.worker;

import static io.grapevine.limits.Comparables.min;

import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * Finds the concurrency that maximizes a machine's throughput for one work type. No fixed number is
 * right for all work: CPU-bound work needs one slot per processor, whereas I/O-bound work needs
 * many more.
 *
 * <p>The limit starts at the number of processors. From time to time it probes with twice or half
 * as many slots, as BBR probes for bandwidth (Cardwell and others, 2016), and compares the mean run
 * times. By Little's law, throughput is concurrency divided by run time. So if runs take hardly
 * longer with more slots, the higher limit stays; if they take longer in proportion, the jobs only
 * queue for the processor, and the lower one stays.
 *
 * <p>For example, a machine with four processors runs four scrapes at once in 1 s each. With eight
 * slots they take 1.1 s. That is 82 % more throughput, above the 60 % that a doubling must achieve,
 * so the limit stays at eight and the next probe tries sixteen. Had the jobs encoded video, they
 * would have taken 2 s. The limit would have returned to four, and the next probe would have come
 * only after an interval that doubles with each failure.
 *
 * <p>A probe in the wrong direction wastes time, most of all at the end of a burst. So probes are
 * made only while all slots are in use and enough jobs are waiting to fill several more
 * <em>rounds</em>. A round is one run in each slot.
 */
final class AdaptiveLimit {
  static final int MAX_LIMIT = 64;

  /**
   * The fraction by which doubling the slots must raise the throughput, once the limit exceeds the
   * number of processors.
   */
  private static final double MIN_GAIN = 0.6;

  /**
   * The throughput gain required while the limit does not exceed the number of processors. It is
   * lower than {@link #MIN_GAIN}, because too few slots leave processors idle.
   */
  private static final double MIN_GAIN_BELOW = 0.15;

  /**
   * The maximum coefficient of variation at which run times are uniform enough for a short probe.
   */
  private static final double EVEN = 0.15;

  /** The minimum factor by which the actual concurrency must grow for a probe to be conclusive. */
  private static final double MIN_GROWTH = 1.2;

  /**
   * How many rounds of work must still be queued to justify a probe with more slots, or with fewer.
   */
  private static final int ROUNDS_LEFT_MORE = 4;

  private static final int ROUNDS_LEFT_FEWER = 16;

  /** The minimum expected time until the queue drains, in seconds, that justifies a first probe. */
  private static final double MIN_SECONDS_LEFT = 3;

  /**
   * The warm-up period after jobs start queuing. Runs that end within it are ignored, because the
   * burst of arrivals slows them down.
   */
  private static final Duration SETTLING = Duration.ofMillis(2_500);

  /** The number of rounds to wait after a failed probe. It doubles with each further failure. */
  private static final int MIN_INTERVAL = 24;

  private static final int MAX_INTERVAL = 200;

  /** After this long without an offer or award, waiting jobs count as a new queue. */
  private static final Duration SILENCE = Duration.ofMillis(2_500);

  private final int processors;
  private int limit;
  private Sample sample;

  /** The baseline that the current probe is compared with; null while no probe is running. */
  private @Nullable Sample before;

  /** The mean run time in seconds when a probe last confirmed the limit. */
  private double provenSeconds;

  private boolean isMoreNext = true;
  private boolean hasGrown;
  private long runsUntilProbe;
  private int interval = MIN_INTERVAL;

  private int waiting;
  private Instant heardAt = Instant.EPOCH;
  private Instant queuedSince = Instant.EPOCH;

  /** The queue length at its latest peak, from which the drain rate is measured. */
  private int peak;

  private Instant peakAt = Instant.EPOCH;

  /** Statistics of the runs that were measured under one limit. */
  private static final class Sample {
    private static final int MIN_RUNS = 4;

    /** The sample size for a standard error of 1/8 at a coefficient of variation of 1. */
    private static final int RUNS_OF_VARIED = 64;

    /**
     * The minimum duration of a sample in seconds. A shorter sample would mostly measure the
     * machine's background load.
     */
    private static final double MIN_SECONDS = 0.9;

    private final int limit;
    private final Instant since;
    private Instant firstAt = Instant.MAX;
    private double span;
    private int atOnce;
    private int runs;
    private double sum;
    private double squares;

    Sample(int limit, Instant since) {
      this.limit = limit;
      this.since = since;
    }

    void add(Instant startedAt, double seconds, int busy, Instant now) {
      firstAt = min(firstAt, startedAt);
      span = between(firstAt, now);
      runs++;
      sum += seconds;
      squares += seconds * seconds;
      atOnce = Math.max(atOnce, busy);
    }

    double seconds() {
      return Math.max(sum / runs, 1e-6);
    }

    /** The coefficient of variation (standard deviation divided by mean), capped at 1. */
    double variation() {
      return Math.sqrt(Math.clamp(squares / runs / (seconds() * seconds()) - 1, 0, 1));
    }

    /**
     * Whether there are enough runs to judge. Uneven run times need more than one round, since the
     * short runs end first.
     */
    boolean isComplete() {
      double variation = variation();
      return span >= MIN_SECONDS
          && runs >= Math.max(MIN_RUNS, RUNS_OF_VARIED * variation * variation)
          && runs >= limit * (1 + (int) (4 * variation));
    }
  }

  /**
   * Creates a limit that starts at one slot per processor.
   *
   * @param processors the number of processors, at least 1
   */
  AdaptiveLimit(int processors) {
    this.processors = processors;
    this.limit = processors;
    this.sample = new Sample(limit, Instant.EPOCH);
  }

  int limit() {
    return limit;
  }

  /** Records the total number of jobs of this type that are waiting across all requesters. */
  void waiting(int jobs, Instant now) {
    boolean isNewQueue = now.isAfter(heardAt.plus(SILENCE));
    if (isNewQueue) {
      // The jobs of a new queue may differ from those that were measured, so start a new sample.
      hasGrown = false;
      restart(before == null ? limit : before.limit, now);
    }
    if (isNewQueue || waiting == 0) {
      queuedSince = now;
    }
    if (isNewQueue || jobs >= peak || jobs > waiting + limit) {
      peak = jobs;
      peakAt = now;
    }
    waiting = jobs;
    heardAt = now;
  }

  /**
   * Discards the sample, because more jobs are running than the current limit allows. They started
   * under an earlier, higher limit.
   */
  void exceeded(Instant now) {
    sample = new Sample(limit, now);
  }

  /** Records a failed run. This aborts a probe with more slots, since overload may be the cause. */
  void failed(Instant now) {
    if (before != null && limit > before.limit) {
      conclude(before, false, now);
    }
  }

  /**
   * Records a successful run.
   *
   * @param busy the number of the machine's slots in use, including this run's
   * @param isFull whether no slot is free
   */
  void succeeded(Instant startedAt, double seconds, int busy, boolean isFull, Instant now) {
    if (before == null && (!isFull || waiting == 0 || now.isBefore(queuedSince.plus(SETTLING)))) {
      return;
    }
    runsUntilProbe--;
    // Ignore runs that predate the sample, unless they began just before the limit rose and so ran
    // mostly under the new one.
    boolean hasRisen = before != null && limit > before.limit;
    if (between(startedAt, sample.since) > (hasRisen ? seconds / 8 : 0)) {
      return;
    }
    sample.add(startedAt, seconds, busy, now);
    if (before != null) {
      judge(before, now);
    } else if (sample.isComplete()) {
      Sample measured = sample;
      restart(nextLimit(now), now);
      before = limit == measured.limit ? null : measured;
    }
  }

  /** Returns the limit for the next probe, or the current limit if no probe is due. */
  private int nextLimit(Instant now) {
    if (limit > processors && sample.seconds() > 2 * provenSeconds) {
      return Math.max(processors, limit / 2); // The workload has changed.
    }
    if (runsUntilProbe > 0 || (!hasGrown && secondsLeft(now) < MIN_SECONDS_LEFT)) {
      return limit;
    }
    double rounds = secondsLeft(now) / sample.seconds();
    boolean mayGrow =
        limit < Math.max(MAX_LIMIT, processors)
            && waiting >= limit * (MIN_GROWTH - 1)
            && rounds >= (hasGrown || limit < processors ? 1 : ROUNDS_LEFT_MORE);
    // If run times vary, a probe below the processor count would leave processors idle for many
    // rounds.
    int least = sample.variation() <= EVEN ? 1 : processors;
    boolean mayFall = limit > least && rounds >= ROUNDS_LEFT_FEWER;
    if (mayGrow && (isMoreNext || !mayFall)) {
      return Math.min(2 * limit, limit < processors ? processors : MAX_LIMIT);
    }
    return mayFall ? Math.max(limit > processors ? processors : 1, limit / 2) : limit;
  }

  /**
   * Estimates the seconds until the queue is empty, from the rate at which all workers have been
   * draining it.
   */
  private double secondsLeft(Instant now) {
    return waiting == peak
        ? Double.POSITIVE_INFINITY
        : between(peakAt, heardAt) * waiting / (peak - waiting) - between(heardAt, now);
  }

  private static double between(Instant from, Instant to) {
    return Duration.between(from, to).toNanos() / 1e9;
  }

  private void judge(Sample former, Instant now) {
    boolean isMore = limit > former.limit;
    Sample more = isMore ? sample : former;
    Sample fewer = isMore ? former : sample;
    double growth = (double) more.atOnce / fewer.atOnce;
    double slowdown = more.seconds() / fewer.seconds();
    double needed = more.limit > processors ? MIN_GAIN : MIN_GAIN_BELOW;
    boolean isGain = growth / slowdown >= 1 + needed * (growth - 1);
    if (sample.isComplete()) {
      // More concurrency cannot shorten runs, or lengthen them more than proportionally. If it
      // seems to, the workload has changed, and the probe counts only if it moves the limit towards
      // the number of processors.
      boolean isComparable = growth >= MIN_GROWTH && slowdown > 0.6 && slowdown < 1.6 * growth;
      boolean isTowardsProcessorCount =
          isMore == (former.limit < processors) && former.limit != processors;
      conclude(former, isMore == isGain && (isComparable || isTowardsProcessorCount), now);
    } else if (isMore && !isGain && sample.runs > 1 && slowdown > 1.5 + 2 * former.variation()) {
      conclude(former, false, now);
    }
  }

  /**
   * Ends a probe. After a successful probe, the next one follows immediately in the same direction.
   */
  private void conclude(Sample former, boolean isBetter, Instant now) {
    boolean isMore = limit > former.limit;
    isMoreNext = isMore == isBetter;
    hasGrown = isMore && isBetter;
    Sample kept = isBetter ? sample : former;
    provenSeconds = kept.seconds();
    runsUntilProbe = isBetter ? 0 : (long) interval * kept.limit;
    interval = isBetter ? MIN_INTERVAL : Math.min(2 * interval, MAX_INTERVAL);
    restart(kept.limit, now);
    if (isBetter) {
      sample = kept;
    }
  }

  private void restart(int next, Instant now) {
    limit = next;
    before = null;
    sample = new Sample(next, now);
  }
}
