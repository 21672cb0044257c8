package io.grapevine.scheduler.market;

import io.grapevine.job.RunTimes;
import io.grapevine.job.Usage;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.message.Bid;
import io.grapevine.scheduler.SchedulerEffect;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Computes how many jobs a worker may prefetch beyond its slots, and hold until a slot is free.
 * Between two runs there is a <em>gap</em>, in which the result is transferred, an award is stored,
 * and the next payload is transferred. To hide this latency, a worker gets as many extra jobs as it
 * can finish during the gap (Little's law).
 *
 * <p>For example, a worker has one slot, and a video takes 2 s to download, 3 s to convert and 2 s
 * to upload. With two extra jobs, one is downloaded and one is uploaded while the third runs. If
 * the conversion took an hour, the gap would be too small to justify a held job.
 *
 * <p>Estimates can be wrong, so credit grows only with successes, like TCP's congestion window
 * during slow start.
 */
public final class Credit {
  /** The fraction of a run time below which the gap is too small to justify held jobs. */
  private static final double NEGLIGIBLE = 0.03;

  /**
   * Safety factor for the award latency, which varies and does not include the transfer time of
   * small results.
   */
  private static final int AWARD_MARGIN = 2;

  /** Jobs count as short if the median of their latest run times does not exceed this value. */
  private static final double SHORT_SECONDS = 0.2;

  /**
   * The size in bytes up to which content shares a stream with other jobs. The transfer time of
   * such content says nothing about the link's bandwidth.
   */
  private static final int SMALL_SIZE = SchedulerEffect.SendPayload.MAX_EARLY_SIZE;

  /**
   * The memory and disk budgets for the payloads and results of held jobs, in bytes. Large content
   * counts against the disk budget.
   */
  private static final long MEMORY_BUDGET = 8L << 20;

  private static final long DISK_BUDGET = 2L << 30;

  private final RunTimes runTimes = new RunTimes();
  private final RunTimes awardTimes = new RunTimes();

  /**
   * The number of slots that the worker has reserved for this requester, according to its latest
   * bid.
   */
  private int slots = 1;

  private Usage latest = new Usage(Duration.ZERO, 0, 0);

  /** The number of successes since the last call to {@link #stop}. */
  private int successes;

  // Exponentially decaying sums over the measured transfers; each new transfer halves the old
  // values.
  private double linkSeconds;
  private double linkBytes;

  /** The slot used by the latest successful job. Awards of held jobs refer to its reservation. */
  private @Nullable Slot slot;

  public void setSlots(int count) {
    slots = Math.max(1, count);
  }

  /**
   * Lowers the slot count. This is needed because no bid is sent when a worker removes slots, for
   * example through its adaptive limit.
   */
  void hasAtMost(int count) {
    slots = Math.min(slots, count);
  }

  /** Records how long it took to store an award and have it confirmed. */
  public void confirmed(Duration after) {
    awardTimes.add(after.toNanos() / 1e9);
  }

  /**
   * Updates the estimates after a successful job.
   *
   * @param seconds the time in seconds from the award to the result
   * @param mayHaveWaited whether {@code seconds} may include waiting for a slot, which makes it
   *     only an upper bound for the transfer time
   * @return the seconds that the job would have taken with a free slot, and without the transfer of
   *     large content, which tells how fast the link is and not the machine
   */
  public double succeeded(Slot used, Usage usage, double seconds, boolean mayHaveWaited) {
    double run = usage.runTime().toNanos() / 1e9;
    runTimes.add(run);
    latest = usage;
    slot = used;
    successes = Math.min(successes + 1, Bid.MAX_HELD);
    double bytes = (double) usage.payloadSize() + usage.resultSize();
    double moving = Math.max(0, seconds - run - awardTimes.expected());
    if (bytes > SMALL_SIZE
        && (!mayHaveWaited
            || bytes > 2 * linkBytes
            || moving < transferSeconds(usage.payloadSize()))) {
      linkSeconds = linkSeconds / 2 + moving;
      linkBytes = linkBytes / 2 + bytes;
    }
    return mayHaveWaited || bytes > SMALL_SIZE
        ? Math.min(seconds, run + awardTimes.expected())
        : seconds;
  }

  /** Stops prefetching: the worker gets no more held jobs until its next success. */
  public void stop() {
    successes = 0;
  }

  void forgetLink() {
    linkSeconds = 0;
    linkBytes = 0;
  }

  public boolean isShort() {
    return slot != null
        && runTimes.expected() <= SHORT_SECONDS
        && latest.resultSize() <= SMALL_SIZE;
  }

  long usualPayloadSize() {
    return latest.payloadSize();
  }

  /**
   * Returns the expected run time in seconds. The median lags when jobs become longer, so the
   * latest run is used if it was longer.
   */
  double runSeconds() {
    return Math.max(1e-6, Math.max(runTimes.expected(), latest.runTime().toNanos() / 1e9));
  }

  /**
   * Returns the seconds needed to transfer a payload of the given size and a typical result; 0
   * until a transfer has been measured.
   */
  public double transferSeconds(long payloadSize) {
    return linkBytes == 0
        ? 0
        : ((double) payloadSize + latest.resultSize()) * linkSeconds / linkBytes;
  }

  private double gap(long payloadSize) {
    return awardTimes.expected() + transferSeconds(payloadSize);
  }

  /** Returns the number of jobs beyond the slots that are needed to hide the gap. */
  private int wanted(long payloadSize) {
    double run = runSeconds();
    if (slot == null || gap(payloadSize) < NEGLIGIBLE * run) {
      return 0;
    }
    // Cap the transfer time: if the link is the bottleneck, more jobs would only queue for it.
    double hidden =
        AWARD_MARGIN * awardTimes.expected() + Math.min(transferSeconds(payloadSize), 2 * run);
    return (int)
        Math.min(
            Math.ceil(slots * hidden / run),
            Math.min(fitting(payloadSize), fitting(latest.resultSize())));
  }

  private static int fitting(long size) {
    return (int)
        Math.min(
            Bid.MAX_HELD,
            (size > Bytes.MAX_PIECE ? DISK_BUDGET : MEMORY_BUDGET) / Math.max(1, size));
  }

  /** Whether the given number of attempts exceeds the worker's slots. */
  boolean exceeds(int attempts) {
    return attempts > slots;
  }

  /**
   * Whether the newest of the given number of attempts may find its slot taken by a held job.
   * Awards with large payloads use separate streams, so a later award can arrive first and take the
   * slot.
   */
  boolean isCrowded(int attempts, long payloadSize) {
    return (exceeds(attempts) || payloadSize > SMALL_SIZE) && wanted(payloadSize) > 0;
  }

  /**
   * Returns how many more jobs of this payload size the worker may hold, given its current number
   * of attempts.
   */
  public int remaining(int attempts, long payloadSize) {
    int held = Math.min(wanted(payloadSize), 2 * successes * slots);
    return held == 0 || attempts == 0 ? 0 : Math.max(0, slots + held - attempts);
  }

  /**
   * Returns the seconds between consecutive results while the worker is saturated. The link is
   * assumed to be full duplex.
   */
  private double pace(long payloadSize) {
    return Math.max(Math.max(runSeconds(), 1e-3), transferSeconds(payloadSize) / 2) / slots;
  }

  /**
   * Returns the expected seconds until the result of a job that is queued behind the given number
   * of attempts. The first attempt is assumed to be half done.
   */
  public double secondsBehind(int attempts, long payloadSize) {
    return runSeconds() + Math.max(gap(payloadSize), (attempts - slots + 0.5) * pace(payloadSize));
  }

  /**
   * Returns how many more typical jobs the worker can finish within the given time, after its
   * current attempts.
   */
  double jobsWithin(double seconds, int attempts) {
    long size = usualPayloadSize();
    return Math.max(0, Math.ceil((seconds - secondsBehind(attempts, size)) / pace(size)));
  }

  /** Whether the worker is known to have a local queue of held jobs. */
  boolean isHolding(int attempts) {
    return successes > 0 && exceeds(attempts) && wanted(usualPayloadSize()) > 0;
  }

  /**
   * Returns the slot that the award of a held job refers to. Requires {@link #remaining} to be
   * positive.
   */
  Slot slot() {
    Slot used = Objects.requireNonNull(slot);
    return new Slot(used.reservation(), used.origin().afterUse());
  }
}
