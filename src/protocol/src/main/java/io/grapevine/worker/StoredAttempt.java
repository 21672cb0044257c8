package io.grapevine.worker;

import io.grapevine.job.Client;
import io.grapevine.job.Content;
import io.grapevine.job.Kind;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * What a worker needs to resume an attempt of a long-running work type after a restart.
 *
 * @param endsAt the job's deadline
 * @param submitter absent if the requester names none
 */
public record StoredAttempt(
    Assignment assignment,
    Kind kind,
    Content payload,
    Instant endsAt,
    @Nullable Client submitter) {}
