package io.grapevine.rest.jobs;

import io.grapevine.coordination.store.JobPage;
import io.grapevine.coordination.store.JobQuery;
import io.grapevine.coordination.store.JobReader;
import io.grapevine.job.Job;
import io.grapevine.rest.model.JobView;
import io.grapevine.rest.model.PageView;
import java.util.Objects;
import java.util.concurrent.Semaphore;
import java.util.function.Predicate;
import org.springframework.stereotype.Component;

/**
 * Reads pages of jobs with limited concurrency. Rendering a large page is CPU-bound, and virtual
 * threads are not preempted, so many concurrent reads would starve health checks.
 */
@Component
final class JobPages {
  private final JobReader store;
  private final JobViews views;
  private final Semaphore readers =
      new Semaphore(Math.max(1, Runtime.getRuntime().availableProcessors() / 2), true);

  JobPages(JobReader store, JobViews views) {
    this.store = store;
    this.views = views;
  }

  /**
   * @param isShown an additional filter, applied after the query, so the page may have fewer items
   *     than its limit
   */
  PageView<JobView> read(JobQuery query, Predicate<Job> isShown) {
    readers.acquireUninterruptibly();
    try {
      JobPage page = store.list(query);
      return new PageView<>(
          page.jobs().stream().filter(isShown).map(views::summary).toList(),
          Objects.toString(page.next(), null));
    } finally {
      readers.release();
    }
  }
}
