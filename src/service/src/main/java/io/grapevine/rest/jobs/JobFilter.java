package io.grapevine.rest.jobs;

import io.grapevine.coordination.Caller;
import io.grapevine.coordination.directory.PeerNames;
import io.grapevine.coordination.store.JobQuery;
import io.grapevine.job.Concurrency;
import io.grapevine.job.JobId;
import io.grapevine.job.JobStatus;
import io.grapevine.job.WorkType;
import io.grapevine.rest.Parameters;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.util.MultiValueMap;

/**
 * The query parameters that filter jobs in lists, change streams and bulk operations.
 *
 * @param retried whether a retry of the job exists
 * @param worker the id or the name of a peer
 * @param retrying whether the job is waiting for another attempt
 * @param after matches only the jobs that have this job as a predecessor
 */
record JobFilter(
    @Nullable Boolean retried,
    @Nullable WorkType type,
    @Nullable String worker,
    @Nullable Boolean retrying,
    @Nullable JobId after) {

  /**
   * Builds a query from this filter and the remaining request parameters, restricted to the jobs
   * that the caller may access.
   */
  JobQuery toQuery(
      MultiValueMap<String, String> parameters,
      Caller caller,
      PeerNames names,
      @Nullable Instant since,
      @Nullable Instant before,
      @Nullable JobId cursor,
      int limit,
      JobQuery.Scope scope) {
    return JobQuery.builder(limit)
        .scope(scope)
        .statuses(statuses(parameters.getOrDefault("status", List.of())))
        .isRetried(retried)
        .type(type)
        .labels(
            Parameters.labels(parameters.getOrDefault("label", List.of()).toArray(String[]::new)))
        .worker(Parameters.peer("worker", worker, names))
        .submittedAfter(since)
        .submittedBefore(before)
        .before(cursor)
        .caller(caller)
        .submitter(text(parameters, "submitter"))
        .concurrencyKey(text(parameters, "concurrencyKey"))
        .isRetrying(retrying)
        .error(text(parameters, "error"))
        .predecessor(after)
        .build();
  }

  private static @Nullable String text(MultiValueMap<String, String> parameters, String name) {
    List<String> values = parameters.getOrDefault(name, List.of());
    if (values.size() > 1 || !values.stream().allMatch(Concurrency::isKey)) {
      throw Parameters.invalidParameter(name, "must be given once, with 1 to 255 characters");
    }
    return parameters.getFirst(name);
  }

  /** Parses statuses, which may be comma-separated or given as repeated parameters. */
  private static Set<JobStatus> statuses(List<String> values) {
    return values.stream()
        .flatMap(value -> Arrays.stream(value.split(",", -1)))
        .map(JobFilter::status)
        .collect(Collectors.toSet());
  }

  private static JobStatus status(String text) {
    try {
      return JobStatus.valueOf(text.toUpperCase(Locale.ROOT));
    } catch (IllegalArgumentException unknown) {
      throw Parameters.invalidParameter(
          "status", "must be one or more of " + List.of(JobStatus.values()));
    }
  }
}
