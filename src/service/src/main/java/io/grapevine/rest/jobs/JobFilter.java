package io.grapevine.rest.jobs;

import io.grapevine.coordination.JobQuery;
import io.grapevine.coordination.PeerNames;
import io.grapevine.job.JobId;
import io.grapevine.rest.Parameters;
import jakarta.servlet.http.HttpServletRequest;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/** The filters that the list of jobs and the stream of all jobs have in common, as text. */
record JobFilter(@Nullable String status, @Nullable String type, @Nullable String worker) {

  /** The query for jobs that also have the labels in the request, and that its client may use. */
  JobQuery toQuery(
      HttpServletRequest request,
      PeerNames names,
      @Nullable Instant after,
      @Nullable Instant before,
      @Nullable JobId cursor,
      int limit,
      JobQuery.Scope scope) {
    return new JobQuery(
        Parameters.status(status, any -> true),
        Parameters.workType(type),
        Parameters.labels(request),
        Parameters.peer("worker", worker, names),
        after,
        before,
        cursor,
        limit,
        scope,
        Callers.local(request));
  }
}
