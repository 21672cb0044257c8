package io.grapevine.coordination.store;

import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A page of jobs, newest first unless the query's scope is {@link JobQuery.Scope.Retriable}.
 *
 * @param next the cursor after which the next page starts, or null on the last page
 */
public record JobPage(List<Job> jobs, @Nullable JobId next) {}
