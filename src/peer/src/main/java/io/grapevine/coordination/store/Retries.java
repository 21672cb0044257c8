package io.grapevine.coordination.store;

import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.Submission;
import io.grapevine.job.Content;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobOptionsBuilder;
import io.grapevine.job.JobSpec;
import io.grapevine.job.JobStatus;
import io.grapevine.job.OptionRules;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Retries dead jobs. An outcome is final, so a retry is exactly one new job for the same client. A
 * job and its retries form a <em>series</em>, which is kept or deleted as one; see {@link
 * Deletions}.
 *
 * <p>A retry never retries other jobs. For example, a payment fails, so the shipment that depends
 * on it is cancelled. Retrying the shipment is refused until the payment has been retried, and the
 * new shipment then waits for the new payment. A retry by filter takes both in that order.
 *
 * <p>The retry of a parent reuses the children that have succeeded, as {@code
 * docs/develop/children.md} describes.
 */
public record Retries(JobReader store, CoordinationService service) {
  /** The maximum number of retries in a series, which is deleted in one transaction. */
  public static final int MAX_RETRIES = 100;

  /** Thrown if a job cannot be retried. The message explains why, and what to do instead. */
  public static final class NotRetriedException extends Exception {
    NotRetriedException(String detail) {
      super(detail);
    }
  }

  /**
   * Builds the cancellation reason for the successor of an unsuccessful job. The first line is the
   * original error, so that it propagates along the chain.
   */
  public static String cancellationBy(JobId predecessor, JobStatus outcome, String error) {
    return "%s\nThe job was cancelled, because its predecessor %s ended as %s."
        .formatted(error, predecessor, outcome);
  }

  /**
   * Submits the retry of a job, or returns the retry that it already has. Blocks on the store.
   *
   * @param changes new values for the timeouts, the number of attempts or the backoff. They also
   *     hold for the retry's descendants, and for later retries
   * @return the answer to the submission, which may be a refusal such as a full queue
   */
  public Submission retry(Job dead, JobOptions changes) throws NotRetriedException {
    require(
        dead.spec().parent() == null,
        "The job is a child of %s. Retry the parent instead, which reuses the children that have succeeded."
            .formatted(dead.spec().parent()));
    Optional<JobId> existing = store.retriedBy(dead.id());
    if (existing.isPresent()) {
      return new Submission.Repeated(
          store
              .find(existing.get())
              .orElseThrow(
                  () ->
                      new NotRetriedException(
                          "The job was retried as %s, which has been deleted. Submit the job again."
                              .formatted(existing.get()))));
    }
    JobRequest request = requestFor(dead, changes);
    Submission answer = service.submit(request);
    // The job or a predecessor may have been deleted since the request was built.
    boolean isOutdated =
        !(answer instanceof Submission.Accepted || answer instanceof Submission.Repeated)
            && !requestFor(dead, changes).options().equals(request.options());
    return isOutdated ? retry(dead, changes) : answer;
  }

  private JobRequest requestFor(Job dead, JobOptions changes) throws NotRetriedException {
    JobSpec job = dead.spec();
    require(
        dead.status().isDead(),
        "The job is %s. Only a job that has ended without success can be retried."
            .formatted(dead.status()));
    require(
        store.series().countRetries(job.id()) < MAX_RETRIES,
        "The job has already been retried %s times. Submit it as a new job, and delete the old one."
            .formatted(MAX_RETRIES));
    Content payload =
        store
            .payload(job.id())
            .orElseThrow(() -> new NotRetriedException("The job has just been deleted."));
    require(
        !store.files().isAnyGone(job.id(), payload),
        "One of the job's files was deleted to free disk space. Submit the job again.");
    requireReusableChildren(job);
    JobOptionsBuilder options = OptionRules.forRetry(job.options(), changes).toBuilder();
    linkToLatestPredecessors(job, payload, options);
    return new JobRequest(
        job.type(), payload, options.retryOf(job.id()).build(), job.client(), null);
  }

  /** Refuses a retry that would repeat successes, unless they are harmless parts of a split job. */
  private void requireReusableChildren(JobSpec job) throws NotRetriedException {
    require(
        !job.isBatch() || !store.series().hasUnusableList(job.id()),
        "The batch was refused or is damaged, or one of its files was deleted to free disk space."
            + " Submit the items that you still need as a new batch.");
    Optional<JobId> repeated = store.series().findRepeatedAtMostOnce(job.id());
    if (repeated.isPresent()) {
      throw new NotRetriedException(
          "A file of the job's tree was deleted or is damaged, so the retry would repeat the AT_MOST_ONCE job %s, which has succeeded. If that is acceptable, submit the job again."
              .formatted(repeated.get()));
    }
  }

  /** Replaces each predecessor by the latest job of its series, or drops it if it has succeeded. */
  private void linkToLatestPredecessors(JobSpec job, Content payload, JobOptionsBuilder retry)
      throws NotRetriedException {
    JobOptions options = job.options();
    boolean lacksPayload = payload.mediaType().equals(JobRequest.PENDING_PAYLOAD.mediaType());
    Set<JobId> met =
        options.predecessors().isEmpty() ? Set.of() : store.series().metPredecessors(job.id());
    List<JobId> after = new ArrayList<>();
    List<JobId> afterAny = new ArrayList<>();
    retry.payloadFrom(null);
    for (JobId predecessor : options.predecessors()) {
      boolean isSource = lacksPayload && predecessor.equals(options.payloadFrom());
      if (met.contains(predecessor) && !isSource) {
        continue;
      }
      // The last stored member has a retry only if an earlier build has deleted that retry.
      JobId last = store.series().latest(predecessor);
      JobId latest = store.retriedBy(last).orElse(last);
      // This reads the row, because the cache learns of a deletion only after its commit.
      JobStatus status =
          store.findAll(List.of(latest)).stream().findFirst().map(Job::status).orElse(null);
      if (!options.needsSuccessOf(predecessor)) {
        if (status != null && status != JobStatus.SUCCEEDED) {
          afterAny.add(latest);
        }
      } else if (status == null) {
        throw new NotRetriedException(
            "The job depends on %s, which has been deleted. Submit the job again."
                .formatted(latest));
      } else if (status.isDead()) {
        throw new NotRetriedException(
            "The job depends on %s, which is dead (%s). Retry that job first."
                .formatted(latest, status));
      } else if (isSource) {
        require(
            store.result(latest).filter(it -> store.files().isAnyGone(latest, it)).isEmpty(),
            "The job needs the result of %s, one of whose files has been deleted. Submit both jobs again."
                .formatted(latest));
        retry.payloadFrom(latest);
      } else if (!status.isFinal()) {
        after.add(latest);
      }
    }
    retry.after(after).afterAny(afterAny);
  }

  private static void require(boolean condition, String detail) throws NotRetriedException {
    if (!condition) {
      throw new NotRetriedException(detail);
    }
  }
}
