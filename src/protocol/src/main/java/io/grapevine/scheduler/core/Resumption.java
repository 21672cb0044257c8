package io.grapevine.scheduler.core;

import static io.grapevine.limits.Comparables.min;

import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobStatus;
import io.grapevine.job.Outcome;
import io.grapevine.scheduler.Effects;
import io.grapevine.scheduler.SchedulerConfig;
import io.grapevine.scheduler.SchedulerEffect;
import io.grapevine.scheduler.SchedulerEvent;
import io.grapevine.scheduler.attempt.JobAttempts;
import io.grapevine.scheduler.queue.FairQueue;
import io.grapevine.scheduler.queue.JobQueue;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Continues jobs from their stored histories: after a restart, a take-over, a failed write, or a
 * claim without an award.
 */
record Resumption(SchedulerConfig config, ActiveJobs jobs, JobQueue queue, Effects effects) {
  /**
   * Resumes the jobs whose histories were reloaded. An exception affects only the job that caused
   * it.
   */
  void recover(Map<JobId, List<JobEvent>> histories) {

    for (Map.Entry<JobId, JobRecovery.Reason> read :
        jobs.recovery.finishRead(effects.now()).entrySet()) {
      JobId id = read.getKey();
      JobRecovery.Reason reason = read.getValue();
      List<JobEvent> history = histories.getOrDefault(id, List.of());
      if (history.isEmpty()) {

        forget(id);
      } else if (reason.endsJob() && !isOver(history)) {
        fail(id, history, reason);
      } else {
        jobs.leaveQueue(id);
        resume(new SchedulerEvent.Recovered(history), null, reason == JobRecovery.Reason.REFUSED);
      }
    }
  }

  /** Forgets a job that was never stored, or that belongs to another requester now. */
  private void forget(JobId id) {
    jobs.unpublished.remove(id);
    jobs.leaveQueue(id);
    jobs.cancellations.remove(id);
  }

  /**
   * Fails a job whose state machine threw an exception. If this also throws, the job is left
   * unchanged in the store.
   */
  private void fail(JobId id, List<JobEvent> history, JobRecovery.Reason reason) {
    try {
      Job job = Job.of(history);
      jobs.addJob(job.spec(), job.submittedAt()).faulted(job, reason == JobRecovery.Reason.DAMAGED);
    } catch (RuntimeException defect) {
      jobs.remove(id);
      forget(id);
      effects.add(new SchedulerEffect.Faulted(id, "its history", defect));
    }
  }

  private static boolean isOver(List<JobEvent> history) {
    return history.getLast() instanceof JobEvent.Concluded;
  }

  /**
   * Resumes a job after a restart, a take-over or a claim, unless it is active already.
   *
   * @param place the job's place in the queue, or null to put it behind the other jobs of its
   *     client
   */
  void recovered(SchedulerEvent.Recovered job, FairQueue.@Nullable Place place) {
    JobId id = job.history().getFirst().job();
    if (job.cancellation() != null) {
      jobs.cancellations.putIfAbsent(id, job.cancellation());
    }
    if (queue.has(id) && !(jobs.find(id).isPresent() && jobs.job(id).isOver())) {
      return;
    }
    if (effects.isWriting(id)) {
      jobs.recovery.add(id, JobRecovery.Reason.SUSPENDED, effects.now());
    } else {
      jobs.recovery.remove(id);
      resume(job, place, job.timeLeft() != null);
    }
  }

  /**
   * Continues a job from its history.
   *
   * @param wasWaiting whether the job was only waiting for a slot, rather than interrupted by a
   *     fault
   */
  private void resume(
      SchedulerEvent.Recovered found, FairQueue.@Nullable Place place, boolean wasWaiting) {
    List<JobEvent> history = new ArrayList<>(found.history());
    JobId id = history.getFirst().job();
    if (!jobs.owned) {
      // Defer the job. Until this requester regains its lease, another requester may change the
      // job's history.
      jobs.recovery.add(id, JobRecovery.Reason.SUSPENDED, effects.now());
      return;
    }
    Outcome signed = jobs.unpublished.remove(id);
    if (history.getLast() instanceof JobEvent.Concluded over) {
      jobs.cancellations.remove(id);
      effects.add(new SchedulerEffect.Notify(over));
      if (signed != null && signed.equals(over.outcome())) {
        effects.add(new SchedulerEffect.Publish(signed));
      }
      return;
    }
    JobAttempts resumed;
    boolean isClaim;
    try {
      JobEvent.Submitted entry = JobEvent.submission(history);
      Job before = Job.of(history);
      isClaim =
          (wasWaiting && before.openAttempt().isEmpty()) || before.status() == JobStatus.SCHEDULED;
      Instant dueAt = dueAt(found);
      queue.enter(entry.spec(), place == null ? queue.fairQueue().newPlace(entry.spec()) : place);
      resumed = jobs.addJob(entry.spec(), dueAt);
      if (isClaim && !before.isQueuedAt(config.self())) {
        history.add(new JobEvent.Claimed(id, effects.now(), config.self(), dueAt));
        resumed.writeAhead.record(history.getLast());
      }
      effects.add(new SchedulerEffect.Resumed(history, isClaim));
    } catch (RuntimeException defect) {
      jobs.abort(id, "its recovery", defect);
      return;
    }
    jobs.step(
        id,
        "its recovery",
        job -> {
          if (isClaim) {
            job.claimed(history);
          } else {
            job.resume(history);
          }
          jobs.cancelAgain(job);
        });
    if (resumed.hasWorker()) {
      queue.start(id);
    }
  }

  /**
   * Returns when the job's timeout started, capped at now so that a clock that was set back does
   * not extend it.
   */
  Instant dueAt(SchedulerEvent.Recovered job) {
    Instant now = effects.now();
    Instant dueAt =
        job.timeLeft() == null
            ? JobEvent.firstDueAt(job.history()).orElse(now)
            : now.plus(job.timeLeft()).minus(JobEvent.submission(job.history()).spec().timeout());
    return min(dueAt, now);
  }
}
