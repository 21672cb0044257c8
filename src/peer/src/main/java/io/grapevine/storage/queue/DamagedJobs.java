package io.grapevine.storage.queue;

import io.grapevine.job.CallbackStatus;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.storage.rows.JobTables;
import io.grapevine.storage.rows.JobUpdates;
import io.grapevine.storage.sql.GroupWriter;
import io.grapevine.storage.sql.StoreFailures;
import io.grapevine.storage.sql.Write;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * Fails claimed jobs that cannot be read or written. Such a job must not resume from its remaining
 * events, because a lost event may have been an award.
 */
public record DamagedJobs(JobTables tables, JobUpdates updates, Lease lease, JobSignals signals) {
  private static final Duration WRITE_TIMEOUT = Duration.ofSeconds(30);

  /** Returns a substitute history for the job, which is empty if not even its start is readable. */
  List<JobEvent> fail(JobId id, JobTables.Fault fault) {
    GroupWriter writer = tables.database().writer();
    Instant now = tables.clock().instant();
    Write end =
        batch -> {
          lease.fence(batch);
          updates.markDamaged(batch, id, fault, now);
        };
    StoreFailures.await(writer.submit(end), WRITE_TIMEOUT);
    Optional<Job> failed = Optional.ofNullable(tables.findAll(List.of(id)).get(id));
    failed.ifPresent(
        job -> {
          if (job.spec().options().callback() != null) {
            StoreFailures.await(
                writer.submit(
                    batch ->
                        updates.callbacks().insert(batch, job.spec(), CallbackStatus.dueAt(now))),
                WRITE_TIMEOUT);
          }
          signals.concluded(job);
        });
    return failed.isPresent()
        ? StoreFailures.read(() -> tables.find(id)).map(JobTables.Stored::history).orElse(List.of())
        : List.of();
  }
}
