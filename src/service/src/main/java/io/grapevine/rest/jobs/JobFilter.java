package io.grapevine.rest.jobs;

import io.grapevine.coordination.Caller;
import io.grapevine.coordination.JobQuery;
import io.grapevine.coordination.PeerNames;
import io.grapevine.job.JobId;
import io.grapevine.job.JobStatus;
import io.grapevine.job.WorkType;
import io.grapevine.rest.Parameters;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.util.MultiValueMap;

/**
 * The filters that the list of jobs and the stream of all jobs have in common.
 *
 * @param worker the id or the name of a peer
 */
record JobFilter(@Nullable JobStatus status, @Nullable WorkType type, @Nullable String worker) {

  /**
   * The query for jobs that also have the labels in the parameters, and that the caller may use.
   */
  JobQuery toQuery(
      MultiValueMap<String, String> parameters,
      Caller caller,
      PeerNames names,
      @Nullable Instant after,
      @Nullable Instant before,
      @Nullable JobId cursor,
      int limit,
      JobQuery.Scope scope) {
    // Spring binds an empty text to an enum as null, which would match every job.
    if (status == null && parameters.containsKey("status")) {
      throw Parameters.wrong("status", "must be one of " + List.of(JobStatus.values()));
    }
    return new JobQuery(
        status,
        type,
        Parameters.labels(parameters.getOrDefault("label", List.of()).toArray(String[]::new)),
        Parameters.peer("worker", worker, names),
        after,
        before,
        cursor,
        limit,
        scope,
        caller);
  }
}
