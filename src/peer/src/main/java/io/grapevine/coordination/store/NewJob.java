package io.grapevine.coordination.store;

import io.grapevine.coordination.JobRequest;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobSpec;
import org.jspecify.annotations.Nullable;

/**
 * A job that has been admitted, and is about to be stored.
 *
 * @param key its idempotency key, or null if the client gave none
 */
public record NewJob(JobEvent.Submitted entry, JobRequest.@Nullable Key key) {
  public JobSpec spec() {
    return entry.spec();
  }
}
