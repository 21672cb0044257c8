package io.grapevine.scheduler;

import io.grapevine.job.AttemptEnd;
import io.grapevine.job.Delivery;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobStatus;
import io.grapevine.job.Outcome;
import java.util.List;

/** Creates the outcome of jobs that failed because of a defect of this software. */
final class FaultedJobs {
  private FaultedJobs() {}

  /** The state of the job after its history. */
  static Job fold(List<JobEvent> history) {
    Job job = Job.submitted((JobEvent.Submitted) history.getFirst());
    for (JobEvent event : history.subList(1, history.size())) {
      job = job.apply(event);
    }
    return job;
  }

  static Outcome outcome(Job job) {
    return new Outcome(
        job.id(),
        job.spec().type(),
        JobStatus.FAILED,
        job.requester(),
        job.worker(),
        job.attempts().size(),
        new Failure(
            FailureCode.INTERNAL,
            "The job failed because of a defect of Grapevine. The log of this peer has the cause,"
                + " with the job's id.",
            job.spec().options().delivery() == Delivery.AT_LEAST_ONCE),
        null);
  }

  static SchedulerEffect abandon(Job.Attempt attempt) {
    return new SchedulerEffect.AbandonAttempt(attempt.id(), AttemptEnd.CANCELLED);
  }
}
