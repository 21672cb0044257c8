package io.grapevine.coordination.store;

import io.grapevine.coordination.Caller;
import io.grapevine.job.Concurrency;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.JobStatus;
import io.grapevine.job.WorkType;
import io.grapevine.libp2p.peer.PeerId;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Instant;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A filter for listing jobs. A null condition matches every job.
 *
 * @param statuses the statuses to match, or empty for all
 * @param isRetried whether the job has been retried as a new job. Only the store can evaluate this,
 *     so {@link #matches} ignores it
 * @param labels the labels that the job must have, with these values
 * @param worker the worker of the latest attempt
 * @param before the job at which the previous page ended; only older jobs match
 * @param limit the maximum number of jobs in the page, 1 to 1 000
 * @param caller the calling client; only jobs that it may access match
 * @param isRetrying the required value of {@link Job#isRetrying}
 * @param error the required value of {@link Job#error}. The store cannot filter by it in SQL, so a
 *     page may contain fewer jobs than the limit
 * @param predecessor a job that the matching jobs must run after
 */
@RecordBuilder
public record JobQuery(
    Set<JobStatus> statuses,
    @Nullable Boolean isRetried,
    @Nullable WorkType type,
    Map<String, String> labels,
    @Nullable PeerId worker,
    @Nullable Instant submittedAfter,
    @Nullable Instant submittedBefore,
    @Nullable JobId before,
    int limit,
    Scope scope,
    Caller caller,
    @Nullable String submitter,
    @Nullable String concurrencyKey,
    @Nullable Boolean isRetrying,
    @Nullable String error,
    @Nullable JobId predecessor) {
  /** The kind of jobs in a page. */
  public sealed interface Scope {
    /** Jobs without a parent, and also children if the query filters by worker. */
    record Jobs() implements Scope {}

    /**
     * Dead jobs without a parent or a retry, ordered by the first job of their series. A
     * predecessor therefore comes before its successors, however often either has been retried.
     *
     * @param after the cursor of the previous page
     * @param takesAllCancelled whether {@code CANCELLED} matches every cancelled job, and not only
     *     those whose predecessor did not succeed
     */
    record Retriable(@Nullable JobId after, boolean takesAllCancelled) implements Scope {}

    /** The children of one job. */
    record ChildrenOf(JobId parent) implements Scope {}
  }

  /**
   * Returns a builder that initially matches the top-level jobs of all clients, with the given page
   * size.
   */
  public static JobQueryBuilder builder(int limit) {
    return JobQueryBuilder.builder()
        .limit(limit)
        .statuses(Set.of())
        .labels(Map.of())
        .scope(new Scope.Jobs())
        .caller(Caller.ADMINISTRATOR);
  }

  public JobQuery {
    statuses = Set.copyOf(statuses);
    labels = Map.copyOf(labels);
  }

  /** Whether a job meets the conditions. */
  public boolean matches(Job job) {
    Concurrency key = job.spec().options().concurrency();
    return isInScope(job.spec())
        && (submitter == null || submitter.equals(job.spec().client()))
        && (concurrencyKey == null || (key != null && concurrencyKey.equals(key.key())))
        && (isRetrying == null || isRetrying == job.isRetrying())
        && (error == null || job.error().filter(error::equals).isPresent())
        && (predecessor == null || job.spec().options().predecessors().contains(predecessor))
        && caller.mayUse(job.spec())
        && (statuses.isEmpty() || statuses.contains(job.status()))
        && (type == null || type.equals(job.spec().type()))
        && (worker == null || Objects.equals(worker, job.worker()))
        && (submittedAfter == null || job.submittedAt().isAfter(submittedAfter))
        && (submittedBefore == null || job.submittedAt().isBefore(submittedBefore))
        && (before == null || job.id().compareTo(before) < 0)
        && job.spec().options().labels().entrySet().containsAll(labels.entrySet());
  }

  private boolean isInScope(JobSpec spec) {
    return switch (scope) {
      case Scope.Jobs() -> spec.parent() == null || worker != null;
      case Scope.Retriable _ -> spec.parent() == null;
      // Do not compare parent ids: a child that a retry has reused still refers to its original
      // parent.
      case Scope.ChildrenOf _ -> spec.parent() != null;
    };
  }
}
