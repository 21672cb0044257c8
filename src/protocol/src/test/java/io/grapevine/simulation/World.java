package io.grapevine.simulation;

import static io.grapevine.testing.JobSamples.START;

import io.grapevine.job.JobId;
import io.grapevine.testing.JobSamples;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.random.RandomGenerator;

/** Time and chance: everything happens one after the other, by instant and then by sequence. */
final class World {
  private final PriorityQueue<Happening> queue =
      new PriorityQueue<>(
          Comparator.comparing(Happening::at).thenComparingLong(Happening::sequence));
  private final RandomGenerator random;
  private final Transcript transcript;
  private Instant now = START;
  private long sequence;
  private int jobs;
  private FaultRates faults;
  private Duration lateness = Duration.ZERO;

  private record Happening(Instant at, long sequence, Runnable what) {}

  World(RandomGenerator random, FaultRates faults, Transcript transcript) {
    this.random = random;
    this.faults = faults;
    this.transcript = transcript;
  }

  Instant now() {
    return now;
  }

  RandomGenerator random() {
    return random;
  }

  Transcript transcript() {
    return transcript;
  }

  FaultRates faults() {
    return faults;
  }

  /** From now on faults come as this says. */
  void turn(FaultRates next) {
    lateness = lateness();
    faults = next;
  }

  /** How late a timer may be; one that was set in earlier faults goes off as late as was usual. */
  Duration lateness() {
    Duration now = Duration.ofMillis(faults.lateTimerMillis());
    return now.compareTo(lateness) > 0 ? now : lateness;
  }

  /** An id that is later than all before. */
  JobId nextJob() {
    return JobSamples.job(++jobs);
  }

  /** The id that {@link #nextJob} gives next. */
  JobId peekJob() {
    return JobSamples.job(jobs + 1);
  }

  /** Something happens after a while. */
  void after(Duration wait, Runnable what) {
    queue.add(new Happening(now.plus(wait), sequence++, what));
  }

  /** Lets time pass, and everything happen that is due by then. */
  void runFor(Duration time) {
    Instant end = now.plus(time);
    while (!queue.isEmpty() && !queue.peek().at().isAfter(end)) {
      Happening next = queue.remove();
      now = next.at();
      next.what().run();
    }
    now = end;
  }

  /** Whether something of this probability happens. */
  boolean chance(double probability) {
    return random.nextDouble() < probability;
  }

  /** A duration of up to so many milliseconds. */
  Duration upTo(long millis) {
    return Duration.ofNanos(random.nextLong(millis * 1_000_000 + 1));
  }

  /** A duration between these, both included. */
  Duration between(long minMillis, long maxMillis) {
    return Duration.ofMillis(minMillis).plus(upTo(maxMillis - minMillis));
  }
}
