package io.grapevine.storage.jobs;

import io.grapevine.coordination.journal.EventCodec;
import io.grapevine.job.CallbackStatus;
import io.grapevine.job.Delivery;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobStatus;
import io.grapevine.job.Outcome;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.storage.sql.GroupWriter;
import io.grapevine.storage.sql.Write;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;

/**
 * Ends unfinished jobs whose history is damaged. Such a job must not continue from the events that
 * are left, because a lost one may have been an award. It must not stay unfinished either, because
 * clients and the retention would wait for it for ever.
 */
final class DamagedJobs {
  private static final Duration WRITE_LIMIT = Duration.ofSeconds(30);

  private final PeerId self;
  private final GroupWriter writer;
  private final JobTables tables;
  private final SqlCallbackStore callbacks;
  private final Lease lease;

  DamagedJobs(
      PeerId self, GroupWriter writer, JobTables tables, SqlCallbackStore callbacks, Lease lease) {
    this.self = self;
    this.writer = writer;
    this.tables = tables;
    this.callbacks = callbacks;
    this.lease = lease;
  }

  /**
   * Replaces the history from the damage on with a failure, and waits until that is durable. If the
   * submission itself is damaged, the job only stops counting as unfinished.
   *
   * @return the history with its outcome; empty if the submission is damaged
   * @throws CompletionException if the store cannot be written now
   */
  List<JobEvent> end(JobId id, Instant now) {
    List<JobEvent> sound = tables.soundBeginning(id);
    Optional<Job> job =
        Optional.of(sound).filter(events -> !events.isEmpty()).flatMap(UnfinishedJob::foldIfSound);
    Write end =
        batch -> {
          lease.fence(batch);
          tables.markFailed(batch, id, now);
          if (job.isPresent()) {
            var concluded = new JobEvent.Concluded(id, now, outcome(job.get()));
            JobTables.replaceEnd(batch, id, sound.size(), EventCodec.encode(concluded));
            if (job.get().spec().options().callback() != null) {
              callbacks.insert(batch, job.get().spec(), CallbackStatus.dueAt(now));
            }
          }
        };
    writer.submit(end).orTimeout(WRITE_LIMIT.toSeconds(), TimeUnit.SECONDS).join();
    return job.isPresent() ? tables.fullHistory(id) : List.of();
  }

  private Outcome outcome(Job job) {
    Failure failure =
        new Failure(
            FailureCode.INTERNAL,
            "The stored history of the job is damaged on the disk of its requester, so it is"
                + " unknown whether the job has run. Check that disk.",
            job.spec().options().delivery() == Delivery.AT_LEAST_ONCE);
    return new Outcome(
        job.id(),
        job.spec().type(),
        JobStatus.FAILED,
        self,
        job.worker(),
        job.attempts().size(),
        failure,
        null);
  }
}
