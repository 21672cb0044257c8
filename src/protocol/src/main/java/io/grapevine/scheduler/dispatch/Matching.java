package io.grapevine.scheduler.dispatch;

import static io.grapevine.limits.Comparables.max;
import static io.grapevine.limits.Comparables.min;

import io.grapevine.job.JobSpec;
import io.grapevine.job.message.Sample;
import io.grapevine.job.selection.ChoiceReason;
import io.grapevine.job.selection.Requirement;
import io.grapevine.job.selection.SelectionPolicy;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.scheduler.market.KnownWorker;
import io.grapevine.scheduler.market.QuarantinePolicy;
import io.grapevine.scheduler.market.WaitingJob;
import io.grapevine.scheduler.market.WorkerRegistry;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.ToDoubleFunction;

/**
 * Chooses the worker for the job at the head of a queue, or decides that the job is better off
 * waiting. The aim is the earliest expected result, which is not always the first free slot.
 *
 * <ol>
 *   <li>A worker is eligible if it accepts the job, and is held back neither by the {@link
 *       QuarantinePolicy} nor by the {@code Throttle}. A worker that has already tried this job is
 *       a last resort. So is one that keeps failing, until a healthy worker has run such a job and
 *       shown whether the worker or the jobs are at fault.
 *   <li>The slot with the soonest expected result wins. Estimates within 25 % count as equal, and
 *       then the least used worker wins, as masa-oracle issue 507 requires. Missing a soft
 *       requirement is penalized like a longer run time. With the policy {@link
 *       SelectionPolicy#FAIR}, the worker that has done the least work wins instead.
 *   <li>If a better worker has spare capacity but no reserved slot, or responses to an offer are
 *       outstanding, the job may wait for them for up to 250 ms, as in delay scheduling (Zaharia
 *       and others, 2010).
 *   <li>A slow worker gets no job if the faster ones, though busy, will have emptied the whole
 *       queue before it could finish. This avoids a straggler at the end of a burst.
 * </ol>
 *
 * <p>For example, a desktop with one slot needs 1 s for a job and has just begun one, and an idle
 * laptop needs 10 s. In those 10 s the desktop can finish nine more jobs. So if five jobs are
 * waiting, the laptop gets none and the last result arrives after 6 s. If fifty are waiting, the
 * laptop gets one immediately.
 */
public final class Matching {
  /** Expected times within this factor of the shortest one are treated as equal. */
  private static final double EQUAL_FACTOR = 1.25;

  /** Expected times below this number of seconds are all treated as equal. */
  private static final double EQUAL_SECONDS = 0.1;

  /**
   * The factor by which a worker's expected time is penalised if it misses all soft requirements.
   */
  private static final double PREFERENCE = 3;

  /**
   * A job that is expected to run for at least this many seconds waits briefly for all responses to
   * an offer.
   */
  private static final double LONG_SECONDS = 1;

  /**
   * A job waits for responses to an offer for at most its expected run time divided by this value.
   */
  private static final int WAIT_DIVISOR = 50;

  private static final Duration MIN_WAIT = Duration.ofMillis(20);

  /**
   * The maximum wait for responses to an offer, or for a bid from a better worker with spare
   * capacity.
   */
  private static final Duration MAX_WAIT = Duration.ofMillis(250);

  /**
   * How many times a job that waits for a faster worker is reconsidered during the slower worker's
   * run time.
   */
  private static final int RECHECKS_PER_RUN = 16;

  /**
   * The number of steps to which CPU load is rounded. Comparing exact values would send all
   * requesters to the same worker.
   */
  private static final int LOAD_STEPS = 8;

  private final SelectionPolicy policy;
  private final ToDoubleFunction<PeerId> workDone;
  private Instant recheckAt = Instant.MAX;

  public record Choice(KnownWorker worker, ChoiceReason reason) {}

  /**
   * An eligible worker, with its estimates for one job.
   *
   * @param seconds the time in seconds until the result, once the job has a slot
   * @param cost the seconds, multiplied by up to {@link #PREFERENCE} if the worker misses soft
   *     requirements
   */
  private record Option(KnownWorker worker, boolean isFree, double seconds, double cost) {}

  private record Ranked(Option option, ChoiceReason reason) {}

  /**
   * Creates the matcher for one requester.
   *
   * @param workDone the seconds of work that each worker has done for any requester
   */
  public Matching(SelectionPolicy policy, ToDoubleFunction<PeerId> workDone) {
    this.policy = policy;
    this.workDone = workDone;
  }

  /** Begins a new pass over the waiting jobs. */
  public void begin() {
    recheckAt = Instant.MAX;
  }

  /** When to reconsider the jobs that were left waiting although a slot was free. */
  public Instant recheckAt() {
    return recheckAt;
  }

  /**
   * Chooses the worker for a job.
   *
   * @param registry the workers for this kind of job
   * @param waiting the number of waiting jobs of this kind, this one included
   * @param askedAt when the offer whose responses are outstanding was published; the distant past
   *     if all have arrived
   * @return the choice, or empty if the job has to wait, or is better off waiting
   */
  public Optional<Choice> choose(
      WaitingJob job, WorkerRegistry registry, int waiting, Instant askedAt, Instant now) {
    if (registry.workers().stream().allMatch(worker -> worker.free(now) == 0)) {
      return Optional.empty();
    }
    List<Option> options = options(job, registry, now);
    List<Option> open =
        options.stream().filter(one -> one.isFree || one.worker.hasSpareCapacity()).toList();
    if (open.isEmpty()) {
      return Optional.empty();
    }
    Ranked ranked = best(job.spec(), open);
    Option best = ranked.option;
    if (!best.isFree) {
      Instant until = min(registry.awaitBid(now), best.worker.awaitBid(now)).plus(MAX_WAIT);
      if (now.isBefore(until)) {
        return waitUntil(until);
      }
      best.worker.forgetSpareCapacity();
      return choose(job, registry, waiting, askedAt, now);
    }
    boolean isTried = job.hasTried(best.worker.id());
    boolean isWorthAnswers =
        best.worker.running() > 0
            || isTried
            || best.seconds >= LONG_SECONDS
            || best.cost > best.seconds;
    Instant answersBy = askedAt.plus(isTried ? MAX_WAIT : part(best.seconds, WAIT_DIVISOR));
    if (isWorthAnswers && now.isBefore(answersBy)) {
      return waitUntil(answersBy);
    }
    // While the sample is still widening, more workers will be discovered. Assume that they
    // resemble the known ones.
    double reach = Math.max(1, (double) registry.offers().inReach(now) / options.size());
    if (!isTried
        && policy == SelectionPolicy.SOONEST
        && reach * jobsDoneSooner(best, options, registry.usualSeconds(), now) >= waiting) {
      return waitUntil(now.plus(part(best.seconds, RECHECKS_PER_RUN)));
    }
    return Optional.of(new Choice(best.worker, ranked.reason));
  }

  /**
   * Chooses a worker to hold the job until one of its slots is free, preferring the worker that
   * would finish it first. A job is held only if no worker has a slot to bid, and the other workers
   * would not drain the queue in the meantime.
   *
   * @param waiting the number of waiting jobs of this kind, this one included
   * @return the choice, or empty if the job has to wait at the requester
   */
  Optional<Choice> chooseHolder(WaitingJob job, WorkerRegistry registry, int waiting, Instant now) {
    JobSpec spec = job.spec();
    if (policy != SelectionPolicy.SOONEST
        || registry.workers().stream().allMatch(worker -> worker.holds(spec) == 0)) {
      return Optional.empty();
    }
    List<KnownWorker> eligible = eligible(job, registry, now);
    if (eligible.stream().anyMatch(worker -> worker.free(now) == 0 && worker.hasSpareCapacity())) {
      return Optional.empty();
    }
    return eligible.stream()
        .filter(
            worker -> worker.holds(spec) > 0 && !registry.throttle().isLimited(worker.id(), now))
        .min(
            Comparator.comparingDouble(
                worker -> worker.credit().secondsBehind(worker.running(), spec.payload().size())))
        .filter(holder -> isHeldInTime(job, holder, 1, registry, waiting, now))
        .map(holder -> new Choice(holder, ChoiceReason.SHORTEST_QUEUE));
  }

  /**
   * Whether the holder would finish {@code count} additional jobs before the other workers could
   * drain the rest of the queue and run the last of those jobs themselves.
   */
  boolean isHeldInTime(
      WaitingJob job,
      KnownWorker holder,
      int count,
      WorkerRegistry registry,
      int waiting,
      Instant now) {
    double seconds = holder.secondsIfHeld(job.spec(), count, now);
    double jobs = 0;
    if (seconds > EQUAL_SECONDS) {
      for (KnownWorker other : eligible(job, registry, now)) {
        if (other != holder) {
          double each =
              Math.max(1e-3, other.expectedSeconds(job.spec(), registry.usualSeconds(), now));
          jobs +=
              other.jobsWithin(seconds, each, now) + other.free(now) * Math.floor(seconds / each);
        }
      }
    }
    return jobs + count <= waiting;
  }

  private Optional<Choice> waitUntil(Instant instant) {
    recheckAt = min(recheckAt, instant);
    return Optional.empty();
  }

  private boolean isDelayedUntil(Instant instant, Instant now) {
    if (now.isBefore(instant)) {
      recheckAt = min(recheckAt, instant);
    }
    return now.isBefore(instant);
  }

  private static Duration part(double seconds, int parts) {
    return max(MIN_WAIT, min(Duration.ofNanos((long) (seconds * 1e9 / parts)), MAX_WAIT));
  }

  /** Returns the workers that are eligible for the job now, whether they are free or busy. */
  List<KnownWorker> eligible(WaitingJob job, WorkerRegistry registry, Instant now) {
    List<KnownWorker> workers = new ArrayList<>(registry.workers());
    workers.removeIf(
        one -> !(one.isPresent(now) || one.hasSpareCapacity()) || !job.mayStartAt(one, now));
    workers.removeIf(one -> isDelayedUntil(registry.throttle().nextAt(one.id()), now));
    workers.removeIf(one -> isDelayedUntil(registry.quarantine().allowedFrom(one, job, now), now));
    avoid(workers, one -> job.hasTried(one.id()), now);
    avoid(workers, one -> registry.quarantine().lacksBaseline(one, job, now), now);
    return workers;
  }

  /** Removes the matching workers, provided that another one can take the job now. */
  private static void avoid(
      List<KnownWorker> workers, Predicate<KnownWorker> isAvoided, Instant now) {
    if (workers.stream()
        .anyMatch(one -> !isAvoided.test(one) && (one.free(now) > 0 || one.hasSpareCapacity()))) {
      workers.removeIf(isAvoided);
    }
  }

  private List<Option> options(WaitingJob job, WorkerRegistry registry, Instant now) {
    List<Requirement> soft = job.spec().options().requirements().soft();
    double usual = registry.usualSeconds();
    List<Option> options = new ArrayList<>();
    double overrun = registry.overrun(usual, now);
    for (KnownWorker worker : eligible(job, registry, now)) {
      double least = Math.max(EQUAL_SECONDS, worker.secondsWithOverrun(overrun, usual));
      double seconds = Math.max(worker.expectedSeconds(job.spec(), usual, now), least);
      long missed =
          soft.isEmpty()
              ? 0
              : soft.stream().filter(one -> !one.isMetBy(worker.attributes())).count();
      double cost = seconds * (1 + (PREFERENCE - 1) * missed / Math.max(1, soft.size()));
      options.add(new Option(worker, worker.free(now) > 0, seconds, cost));
    }
    return options;
  }

  private Ranked best(JobSpec job, List<Option> open) {
    if (open.size() == 1) {
      return new Ranked(open.getFirst(), ChoiceReason.ONLY_AVAILABLE);
    }
    long salt = job.id().value().getLeastSignificantBits();
    Comparator<Option> leastUsed =
        Comparator.comparingDouble((Option one) -> one.worker.usage())
            .thenComparing(one -> !one.isFree)
            .thenComparing(one -> one.worker.hasRun())
            .thenComparingLong(one -> Math.round(one.worker.cpu() * LOAD_STEPS))
            .thenComparingLong(one -> Sample.hash(salt, one.worker.id()));
    return switch (policy) {
      case FAIR ->
          new Ranked(
              Collections.min(
                  open, Comparator.comparingDouble(this::work).thenComparing(leastUsed)),
              ChoiceReason.LEAST_WORK);
      case SOONEST -> {
        double soonest = open.stream().mapToDouble(Option::cost).min().orElseThrow();
        List<Option> soon =
            open.stream().filter(one -> one.cost <= soonest * EQUAL_FACTOR).toList();
        yield new Ranked(
            Collections.min(soon, leastUsed),
            soon.size() == 1 ? ChoiceReason.SOONEST : ChoiceReason.LEAST_LOADED);
      }
    };
  }

  /**
   * The seconds of work that a worker has done, plus an estimate for our attempts that are running
   * there.
   */
  private double work(Option option) {
    return workDone.applyAsDouble(option.worker.id()) + option.worker.running() * option.seconds;
  }

  /**
   * How many jobs faster workers can finish in the time that the chosen one needs for one. A worker
   * that is running late does not count, because its runs may last for any time.
   */
  private static double jobsDoneSooner(
      Option chosen, List<Option> options, double usual, Instant now) {
    double jobs = 0;
    for (Option other : options) {
      double times = chosen.cost / other.cost;
      if (times > EQUAL_FACTOR && !other.worker.isRunningLate(usual, now)) {
        jobs += other.worker.jobsWithin(times * other.seconds, other.seconds, now);
      }
    }
    return jobs;
  }
}
