package io.grapevine.coordination.store;

import io.grapevine.job.AttemptEnd;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobStatus;
import io.grapevine.job.Outcome;
import io.grapevine.job.Receipt;
import io.grapevine.job.Usage;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.Digest;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The compact stored form of a successful attempt. The attempt's start and end events and the job's
 * outcome are reconstructed from these values and the award.
 *
 * @param startedAt when the attempt started, or null if the start was stored earlier
 * @param result the digest in the worker's receipt
 */
public record Success(
    @Nullable Instant startedAt,
    Instant at,
    Digest result,
    Usage usage,
    long reward,
    @Nullable String codeVersion) {

  /**
   * Returns the compact form of a job's final events, or empty if they could not be reconstructed
   * exactly from it.
   */
  public static Optional<Success> of(List<JobEvent> events, Job job) {
    Outcome outcome = job.outcome();
    Receipt receipt = outcome == null ? null : outcome.receipt();
    if (outcome == null || receipt == null || job.attempts().isEmpty()) {
      return Optional.empty();
    }
    Instant startedAt = events.getFirst() instanceof JobEvent.AttemptStarted it ? it.at() : null;
    return Optional.of(
            new Success(
                startedAt,
                events.getLast().at(),
                receipt.result(),
                receipt.usage(),
                outcome.reward(),
                job.codeVersion()))
        .filter(it -> it.events(job).equals(events));
  }

  /** Derives the events for the latest attempt of a job. */
  public List<JobEvent> events(Job job) {
    Job.Attempt last = job.attempts().getLast();
    Receipt receipt =
        new Receipt(
            last.id(), job.requester(), last.worker(), result, usage, Bytes.wrap(new byte[0]));
    Outcome outcome =
        new Outcome(
            job.id(),
            job.spec().type(),
            JobStatus.SUCCEEDED,
            job.requester(),
            last.worker(),
            job.attempts().size(),
            null,
            receipt,
            reward);
    JobEvent ended =
        new JobEvent.AttemptEnded(
            job.id(), at, last.id(), AttemptEnd.SUCCEEDED, "", null, codeVersion);
    JobEvent concluded = new JobEvent.Concluded(job.id(), at, outcome);
    return startedAt == null
        ? List.of(ended, concluded)
        : List.of(
            new JobEvent.AttemptStarted(job.id(), startedAt, last.id(), true), ended, concluded);
  }
}
