package io.grapevine.coordination.store;

import io.grapevine.job.JobId;
import io.grapevine.job.JobStatus;
import org.jspecify.annotations.Nullable;

/**
 * What the columns of a job's row say about it. Reading them is much cheaper than decoding the
 * job's history.
 *
 * @param hasPlainResult whether the job has succeeded without children, and its result is JSON that
 *     has no files and is stored in the row
 * @param resultBytes what the row holds of the result, which excludes large content and files
 * @param historyBytes the stored size of the submission and the history
 */
public record JobHead(
    JobId id,
    String client,
    @Nullable JobId parent,
    JobStatus status,
    boolean hasPlainResult,
    long resultBytes,
    long historyBytes) {}
