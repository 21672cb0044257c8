package io.grapevine.coordination.store;

import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.StoreAccessException;
import io.grapevine.job.Content;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobOptionsBuilder;
import io.grapevine.job.JobSpec;
import io.grapevine.job.JobStatus;
import io.grapevine.job.ListTypes;
import io.grapevine.job.OptionRules;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.StringJoiner;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Retries dead jobs. A retry is a new job for the same client, and the original job keeps its
 * outcome.
 *
 * <p>Retries preserve dependencies between jobs. For example, a payment fails, so the shipment that
 * depends on it is cancelled. Retrying the shipment is refused until the payment has been retried.
 * Retrying the payment also retries the shipment, which then waits for the new payment job.
 */
public record Retries(JobReader store, CoordinationService service) {
  /** Thrown if a job cannot be retried. The message explains why, and what to do instead. */
  public static final class NotRetriedException extends Exception {
    NotRetriedException(String detail) {
      super(detail);
    }
  }

  private static final int PAGE = 100;

  /** The longest wait for the cancellation of one successor. */
  private static final Duration CANCELLATION_LIMIT = Duration.ofSeconds(10);

  /**
   * Builds the cancellation reason for the successor of an unsuccessful job. The first line is the
   * original error, so that it propagates along the chain.
   */
  public static String cancellationBy(JobId predecessor, JobStatus outcome, String error) {
    return "%s\nThe job was cancelled, because its predecessor %s ended as %s."
        .formatted(error, predecessor, outcome);
  }

  /**
   * Retries a job, and the successors that were cancelled because it failed. The call is
   * idempotent, so repeating it completes an interrupted retry. Blocks on the store.
   *
   * @param changes overrides for the time and attempt options, applied only to this job's retry
   * @param submit a function that submits a request, or throws if that is refused
   * @return the value that {@code submit} returned for this job
   * @throws StoreAccessException if the store is too slow to cancel the successors. Nothing has
   *     been retried then.
   */
  public <T> T retry(Job dead, JobOptions changes, Function<JobRequest, T> submit)
      throws NotRetriedException {
    JobRequest request = requestFor(dead, changes);
    // Successors are cancelled some time after the failure, so a prompt retry would miss them.
    walkSuccessors(dead.id(), this::awaitCancellation);
    T retry = submit.apply(request);
    walkSuccessors(dead.id(), successor -> retrySuccessor(successor, submit));
    return retry;
  }

  /**
   * Visits the jobs that need the success of the first one. Once the visitor has accepted a job,
   * the walk goes on to that job's successors, and does not visit it again.
   *
   * <p>The successors of a retry include those of the job that it repeats. One of them may have
   * stayed behind, because another of its predecessors was dead at the time.
   */
  private void walkSuccessors(JobId first, Predicate<Job> visitor) {
    Set<JobId> accepted = new HashSet<>();
    Deque<JobId> open = new ArrayDeque<>(List.of(first));
    while (!open.isEmpty()) {
      JobId predecessor = open.remove();
      store.find(predecessor).map(it -> it.spec().options().retryOf()).ifPresent(open::add);
      JobId after = null;
      do {
        JobPage page =
            store.list(
                JobQuery.builder(PAGE)
                    .scope(new JobQuery.Scope.OldestFirst(after))
                    .predecessor(predecessor)
                    .build());
        for (Job successor : page.jobs()) {
          if (successor.spec().options().needsSuccessOf(predecessor)
              && !accepted.contains(successor.id())
              && !hasDeadRetry(successor)
              && visitor.test(successor)) {
            accepted.add(successor.id());
            open.add(successor.id());
          }
        }
        after = page.next();
      } while (after != null);
    }
  }

  /** Whether the job's retry is dead too, and so takes its place in a walk. */
  private boolean hasDeadRetry(Job job) {
    return store
        .retriedBy(job.id())
        .flatMap(store::find)
        .filter(it -> it.status().isDead())
        .isPresent();
  }

  /** Waits for the end of a dead job's successor, and says whether a predecessor caused it. */
  private boolean awaitCancellation(Job job) {
    try {
      if (!job.status().isFinal()
          && service
              .await(job.id(), CANCELLATION_LIMIT)
              .filter(it -> !it.status().isFinal())
              .isPresent()) {
        throw new StoreAccessException(
            "The successor %s of a dead job has not been cancelled yet.".formatted(job.id()));
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new StoreAccessException("The retry was interrupted.", interrupted);
    }
    return store.isCancelledByPredecessor(job.id());
  }

  private boolean retrySuccessor(Job job, Function<JobRequest, ?> submit) {
    if (!store.isCancelledByPredecessor(job.id())) {
      return false;
    }
    try {
      var _ = submit.apply(requestFor(job, JobOptions.DEFAULTS));
      return true;
    } catch (NotRetriedException _) {
      // Another predecessor may still be dead. Retrying that predecessor will revisit this job.
      return false;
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
        "The job is a child of %s. Retry the parent instead, which reuses the children that have succeeded."
            .formatted(job.parent()));
    require(
        !job.payload().mediaType().equals(ListTypes.COMMON_ITEMS),
        "Batches no longer support common members. Submit the items that have not succeeded as a"
            + " new batch.");
    Content payload =
        store
            .payload(job.id())
            .orElseThrow(() -> new NotRetriedException("The job has just been deleted."));
    require(
        !store.files().isAnyGone(job.id(), payload) || store.retriedBy(job.id()).isPresent(),
        "One of the job's files was deleted to free disk space. Submit the job again.");
    JobOptions options =
        withPredecessors(dead, OptionRules.forRetry(job.options(), changes))
            .payloadFrom(sourceOf(job, payload))

            // Drop runAt if the job has already run. It may have been started early, in which case
            // runAt could still be in the future and would delay the retry.
            .runAt(dead.attempts().isEmpty() ? job.options().runAt() : null)
            .retryOf(job.id())
            .build();
    return new JobRequest(job.type(), payload, options, job.client(), null);
  }

  private JobOptionsBuilder withPredecessors(Job dead, JobOptions options)
      throws NotRetriedException {
    // A job can end while waiting for its predecessors only by being cancelled. Any other outcome,
    // or any attempt, shows that it got past them.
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
        "The job depends on %s, which did not succeed. Retry that dependency first, or submit this job again."
            .formatted(obstacles));
    return options.toBuilder().after(after).afterAny(afterAny);
  }

  /**
   * Returns the job whose result the retry needs as its payload, or null if the dead job already
   * had its payload.
   */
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
