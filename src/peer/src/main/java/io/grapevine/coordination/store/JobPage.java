package io.grapevine.coordination.store;

import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Part of a list of jobs, the newest first unless its scope is {@link JobQuery.Scope.OldestFirst}.
 *
 * @param next the job behind which the next page begins; absent on the last one
 */
public record JobPage(List<Job> jobs, @Nullable JobId next) {}
