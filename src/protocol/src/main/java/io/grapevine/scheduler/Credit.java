package io.grapevine.scheduler;

import io.grapevine.job.RunTimes;
import io.grapevine.job.Usage;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.message.Bid;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The credit that one worker's bid gives beyond its slots, for jobs that the worker holds until a
 * slot is free. Between two runs there is a <em>gap</em>, in which a result travels, an award is
 * stored, and the next payload travels. A worker gets as many further jobs as it finishes in that
 * time, which is Little's law.
 *
 * <p>For example, a worker has one slot, and a video takes 2 s to arrive, 3 s to convert and 2 s to
 * return. With two further jobs, one arrives and one returns while the third runs. If the
 * conversion took an hour, the gap would not be worth a held job.
 *
 * <p>Estimates can be wrong, so credit grows only with successes, like the window of TCP in its
 * slow start.
 */
final class Credit {
  /** A gap below this part of a run is not hidden. */
  private static final double NEGLIGIBLE = 0.03;

  /**
   * The time of an award varies, and that of a small result is not measured, so an award counts so
   * many times.
   */
  private static final int AWARD_MARGIN = 2;

  /** A kind is short if the median of its latest runs is no longer than this. */
  private static final double SHORT_SECONDS = 0.2;

  /**
   * Up to this size a content shares its stream with others, and its time says nothing about the
   * link.
   */
  private static final int SMALL_SIZE = SchedulerEffect.SendPayload.MAX_EARLY_SIZE;

  /**
   * The budgets for the payloads and results of held jobs, in bytes. Large contents are on the
   * disk.
   */
  private static final long MEMORY_BUDGET = 8L << 20;

  private static final long DISK_BUDGET = 2L << 30;

  private final RunTimes runTimes = new RunTimes();
  private final RunTimes awardTimes = new RunTimes();

  /** The slots that the worker has given to this requester, by its latest bid. */
  private int slots = 1;

  private Usage latest = new Usage(Duration.ZERO, 0, 0);

  /** The successes since the holding was last stopped. */
  private int successes;

  // These sums over the measured transfers are halved with each new one.
  private double linkSeconds;
  private double linkBytes;

  /** The slot of the latest success, whose reservation the awards of held jobs quote. */
  private @Nullable Slot slot;

  void granted(int count) {
    slots = Math.max(1, count);
  }

  /** No bid says that slots were taken away, for example by the worker's adaptive limit. */
  void hasAtMost(int count) {
    slots = Math.min(slots, count);
  }

  /** An award became durable and was confirmed after this time. */
  void confirmed(Duration after) {
    awardTimes.add(after.toNanos() / 1e9);
  }

  /**
   * Learns from a success.
   *
   * @param seconds the time in seconds from the award to the result
   * @param mayHaveWaited whether the seconds may include a wait for a slot, so that they can only
   *     show the link to be faster
   * @return the seconds that the job would have taken with a free slot
   */
  double succeeded(Slot used, Usage usage, double seconds, boolean mayHaveWaited) {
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
    return mayHaveWaited ? Math.min(seconds, run + gap(usage.payloadSize())) : seconds;
  }

  /** Lets the worker hold no more jobs until its next success. */
  void stop() {
    successes = 0;
  }

  void forgetLink() {
    linkSeconds = 0;
    linkBytes = 0;
  }

  boolean isShort() {
    return slot != null
        && runTimes.expected() <= SHORT_SECONDS
        && latest.resultSize() <= SMALL_SIZE;
  }

  long usualPayloadSize() {
    return latest.payloadSize();
  }

  /** The median follows too late when the jobs become long, so one long run counts at once. */
  double runSeconds() {
    return Math.max(1e-6, Math.max(runTimes.expected(), latest.runTime().toNanos() / 1e9));
  }

  /**
   * The seconds for which such a payload and a usual result use the link; 0 until that is measured.
   */
  double transferSeconds(long payloadSize) {
    return linkBytes == 0
        ? 0
        : ((double) payloadSize + latest.resultSize()) * linkSeconds / linkBytes;
  }

  private double gap(long payloadSize) {
    return awardTimes.expected() + transferSeconds(payloadSize);
  }

  /** The number of jobs beyond the slots that would hide the gap. */
  private int wanted(long payloadSize) {
    double run = runSeconds();
    if (slot == null || gap(payloadSize) < NEGLIGIBLE * run) {
      return 0;
    }
    // A transfer that is longer than a run makes the link the limit, and further jobs would only
    // queue for it.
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

  /** Whether so many attempts are more than the worker has slots for. */
  boolean exceeds(int attempts) {
    return attempts > slots;
  }

  /**
   * Whether a held job may take the slot of the last of so many. Awards on streams of their own
   * overtake each other.
   */
  boolean isCrowded(int attempts, long payloadSize) {
    return (exceeds(attempts) || payloadSize > SMALL_SIZE) && wanted(payloadSize) > 0;
  }

  /** How many more such jobs the worker may get without a free slot, if it has so many already. */
  int room(int attempts, long payloadSize) {
    int held = Math.min(wanted(payloadSize), 2 * successes * slots);
    return held == 0 || attempts == 0 ? 0 : Math.max(0, slots + held - attempts);
  }

  /**
   * The seconds between two results while the worker has enough to do. Both directions of its link
   * work at once.
   */
  private double pace(long payloadSize) {
    return Math.max(Math.max(runSeconds(), 1e-3), transferSeconds(payloadSize) / 2) / slots;
  }

  /**
   * The seconds until the result of one more job, behind so many others. The first of those is
   * taken to be half done.
   */
  double secondsBehind(int attempts, long payloadSize) {
    return runSeconds() + Math.max(gap(payloadSize), (attempts - slots + 0.5) * pace(payloadSize));
  }

  /** How many further usual jobs the worker can finish within this time, behind so many others. */
  double jobsWithin(double seconds, int attempts) {
    long size = usualPayloadSize();
    return Math.max(0, Math.ceil((seconds - secondsBehind(attempts, size)) / pace(size)));
  }

  /** Whether the worker is known to work through a queue of its own. */
  boolean isHolding(int attempts) {
    return successes > 0 && exceeds(attempts) && wanted(usualPayloadSize()) > 0;
  }

  /** The slot that a held job is said to wait for. There must be {@link #room}. */
  Slot slot() {
    Slot used = Objects.requireNonNull(slot);
    return new Slot(used.reservation(), used.origin().afterUse());
  }
}
