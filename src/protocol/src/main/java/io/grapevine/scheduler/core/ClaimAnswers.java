package io.grapevine.scheduler.core;

import io.grapevine.job.AwardToken;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.scheduler.Effects;
import io.grapevine.scheduler.SchedulerEffect;
import io.grapevine.scheduler.SchedulerEvent;
import io.grapevine.scheduler.dispatch.Dispatcher;
import io.grapevine.scheduler.market.Market;
import io.grapevine.scheduler.queue.FairQueue;
import io.grapevine.scheduler.queue.JobQueue;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Brings the jobs of a claim into memory, and frees the slots that it has not used. */
record ClaimAnswers(
    ActiveJobs jobs,
    Resumption resumption,
    Dispatcher dispatcher,
    Market market,
    JobQueue queue,
    Effects effects) {
  /**
   * Starts the claimed jobs that the store has awarded, and matches the remaining ones in memory.
   */
  void claimed(SchedulerEffect.Claim claim, SchedulerEvent.Claimed answer, FairQueue.Place first) {
    Set<AwardToken> used = new LinkedHashSet<>();
    answer.jobs().forEach(job -> newAward(job).ifPresent(award -> used.add(award.token())));
    claim.grants().stream()
        .filter(grant -> !used.contains(grant.token()))
        .forEach(grant -> dispatcher.release(claim, grant, effects.now()));
    if (answer.rest() == SchedulerEvent.Claimed.Rest.LIMITED) {
      market.startBudgets().refused(claim.sample());
    }
    boolean keepsTurn = jobs.awardsJobs();
    for (SchedulerEvent.Recovered job : answer.jobs()) {
      FairQueue.Place place = queue.fairQueue().behind(first);
      Optional<JobEvent.Awarded> award = newAward(job);
      if (award.isPresent()) {
        start(job, award.get(), place);
      } else {
        resumption.recovered(job, place);
        keepsTurn = keepsTurn && awardInTurnOfLane(job.history().getFirst().job());
      }
    }
  }

  /**
   * Returns the award that the claim stored for a job. Empty if there is none, or if a fault
   * occurred in the meantime and the job must be resumed instead.
   */
  private Optional<JobEvent.Awarded> newAward(SchedulerEvent.Recovered job) {
    JobEvent last = job.history().getLast();
    boolean isKnown = queue.has(last.job()) || jobs.recovery.has(last.job());
    boolean isDamaged = JobEvent.submission(job.history()).spec().payload().isDamaged();
    return jobs.owned && !isKnown && !isDamaged && last instanceof JobEvent.Awarded award
        ? Optional.of(award)
        : Optional.empty();
  }

  private void start(
      SchedulerEvent.Recovered claimed, JobEvent.Awarded award, FairQueue.Place place) {
    List<JobEvent> before = claimed.history().subList(0, claimed.history().size() - 1);
    JobSpec spec = JobEvent.submission(before).spec();
    queue.enter(spec, place);
    queue.start(spec.id());
    jobs.addJob(spec, resumption.dueAt(claimed));
    effects.add(new SchedulerEffect.Resumed(before, true));
    if (before.getLast() instanceof JobEvent.Claimed claim && claim.at().equals(award.at())) {
      effects.add(new SchedulerEffect.Notify(claim));
    }
    effects.add(new SchedulerEffect.Notify(award));
    jobs.step(spec.id(), "its award", job -> job.awardedInStore(before, award));
  }

  /**
   * Awards a claimed job immediately, because its lane's claim already used a turn in the fair
   * queue. Returns false if the job has to wait.
   */
  private boolean awardInTurnOfLane(JobId id) {
    if (queue.fairQueue().has(id)) {
      dispatcher
          .grantOutOfTurn(jobs.job(id).next, effects.now())
          .ifPresent(
              grant -> {
                queue.fairQueue().remove(id);
                jobs.award(id, grant);
              });
    }
    return !queue.fairQueue().has(id);
  }
}
