package io.grapevine.coordination.store;

import io.grapevine.job.Content;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A job with its history and result, in memory. Safe for use by many threads. */
final class JobInMemory {
  private final List<JobEvent> history = new ArrayList<>();
  private Job job;
  private @Nullable Content result;

  JobInMemory(JobEvent.Submitted first) {
    this.job = Job.submitted(first);
    history.add(first);
  }

  synchronized void append(JobEvent event, @Nullable Content delivered) {
    job = job.apply(event);
    if (delivered != null) {
      result = delivered;
    }
    if (JobStore.isKept(event, history.size())) {
      history.add(event);
    }
  }

  synchronized Job job() {
    return job;
  }

  synchronized Optional<Content> result() {
    return Optional.ofNullable(result);
  }

  synchronized List<JobEvent> history() {
    return List.copyOf(history);
  }
}
