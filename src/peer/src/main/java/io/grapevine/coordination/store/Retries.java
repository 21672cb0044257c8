package io.grapevine.coordination.store;

import io.grapevine.coordination.JobRequest;
import io.grapevine.job.Content;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobOptionsBuilder;
import io.grapevine.job.JobSpec;
import io.grapevine.job.JobStatus;
import io.grapevine.job.OptionRules;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.StringJoiner;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Makes the request that repeats a dead job. The retry is a new job of the same client, and the old
 * one keeps its outcome.
 *
 * <p>A retry keeps the order of the jobs. For example, a charge fails, so the shipment that waited
 * for it is cancelled. A retry of the shipment is refused until the charge has been retried. That
 * also retries the shipment, which waits for the new charge.
 */
public record Retries(JobReader store) {
  /** Says why a job cannot be retried, and what to do instead. */
  public static final class NotRetriedException extends Exception {
    NotRetriedException(String detail) {
      super(detail);
    }
  }

  private static final int PAGE = 100;

  /**
   * Why a successor is cancelled. The first line is the error that broke the chain, so it passes
   * from job to job.
   */
  public static String cancellationBy(JobId predecessor, JobStatus outcome, String error) {
    return "%s\nThe job was cancelled, because its predecessor %s ended as %s."
        .formatted(error, predecessor, outcome);
  }

  /**
   * Retries a job, and the successors that its failure has cancelled. Repeating the call gives the
   * same jobs, and so completes one that was cut off. Waits for the store.
   *
   * @param changes the options for time and attempts that the retry of this job gets in place of
   *     its own
   * @param submit a function that submits a request, or throws if that is refused
   * @return the value that {@code submit} returned for this job
   */
  public <T> T retry(Job dead, JobOptions changes, Function<JobRequest, T> submit)
      throws NotRetriedException {
    T retry = submit.apply(requestFor(dead, changes));
    Set<JobId> retried = new HashSet<>();
    Deque<JobId> open = new ArrayDeque<>(List.of(dead.id()));
    while (!open.isEmpty()) {
      JobId predecessor = open.remove();
      JobId after = null;
      do {
        JobPage page =
            store.list(
                JobQuery.builder(PAGE)
                    .scope(new JobQuery.Scope.OldestFirst(after))
                    .statuses(Set.of(JobStatus.CANCELLED))
                    .predecessor(predecessor)
                    .build());
        for (Job successor : page.jobs()) {
          if (!retried.contains(successor.id()) && retrySuccessor(successor, submit)) {
            retried.add(successor.id());
            open.add(successor.id());
          }
        }
        after = page.next();
      } while (after != null);
    }
    return retry;
  }

  private boolean retrySuccessor(Job job, Function<JobRequest, ?> submit) {
    if (!store.isCancelledByPredecessor(job.id())) {
      return false;
    }
    try {
      var _ = submit.apply(requestFor(job, JobOptions.DEFAULTS));
      return true;
    } catch (NotRetriedException _) {
      return false; // If another of its predecessors is still dead, the retry of that one comes
      // here again.
    }
  }

  private JobRequest requestFor(Job dead, JobOptions changes) throws NotRetriedException {
    JobSpec job = dead.spec();
    require(
        dead.status().isDead(),
        "The job is %s. Only a job that has ended without success can be retried."
            .formatted(dead.status()));
    require(
        job.parent() == null,
        "The job is a child of %s. Retry that one, which reuses the children that have succeeded."
            .formatted(job.parent()));
    Content payload =
        store
            .payload(job.id())
            .orElseThrow(() -> new NotRetriedException("The job has just been deleted."));
    require(
        !store.files().isAnyGone(job.id(), payload) || store.retriedBy(job.id()).isPresent(),
        "A file of the job was deleted to make room. Submit the job again.");
    JobOptions options =
        withPredecessors(dead, OptionRules.forRetry(job.options(), changes))
            .payloadFrom(sourceOf(job, payload))

            // A job that was made due early must not wait for its time again.
            .runAt(dead.attempts().isEmpty() ? job.options().runAt() : null)
            .retryOf(job.id())
            .build();
    return new JobRequest(job.type(), payload, options, job.client(), null);
  }

  private JobOptionsBuilder withPredecessors(Job dead, JobOptions options)
      throws NotRetriedException {
    // Only a cancellation ends a job that still waits for its predecessors.
    boolean hasPassed = dead.status() != JobStatus.CANCELLED || !dead.attempts().isEmpty();
    List<JobId> after = new ArrayList<>();
    List<JobId> afterAny = new ArrayList<>();
    StringJoiner obstacles = new StringJoiner(", ");
    for (JobId predecessor : options.predecessors()) {
      JobId latest = latestRetry(predecessor);
      JobStatus status = store.find(latest).map(Job::status).orElse(null);
      if (status != null && !status.isFinal()) {
        (options.needsSuccessOf(predecessor) ? after : afterAny).add(latest);
      } else if (options.needsSuccessOf(predecessor)
          && status != JobStatus.SUCCEEDED
          && !hasPassed) {
        obstacles.add(latest + " (" + Objects.toString(status, "deleted") + ")");
      }
    }
    require(
        obstacles.length() == 0 || store.retriedBy(dead.id()).isPresent(),
        "The job runs only after the success of %s. Retry that first, or submit this job again."
            .formatted(obstacles));
    return options.toBuilder().after(after).afterAny(afterAny);
  }

  /** The job whose result the retry still has to get; null if the dead job had its payload. */
  private @Nullable JobId sourceOf(JobSpec dead, Content payload) {
    JobId source = dead.options().payloadFrom();
    boolean isPending = payload.mediaType().equals(JobRequest.PENDING_PAYLOAD.mediaType());
    return source != null && isPending ? latestRetry(source) : null;
  }

  private JobId latestRetry(JobId job) {
    JobId latest = job;
    for (var next = store.retriedBy(job); next.isPresent(); next = store.retriedBy(latest)) {
      latest = next.get();
    }
    return latest;
  }

  private static void require(boolean condition, String detail) throws NotRetriedException {
    if (!condition) {
      throw new NotRetriedException(detail);
    }
  }
}
