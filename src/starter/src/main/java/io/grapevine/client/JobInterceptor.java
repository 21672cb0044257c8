package io.grapevine.client;

import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/**
 * A bean that takes part in each submission and each run of a {@link JobHandler}. Several are
 * called by their {@code @Order}. For example, a tenant travels as a label:
 *
 * <pre>{@code
 * public void beforeSubmit(String type, JobBuilder job) {
 *   job.label("tenant", TENANT.get());
 * }
 *
 * public Object aroundRun(JobContext job, Callable<Object> next) throws Exception {
 *   return ScopedValue.where(TENANT, job.labels().get("tenant")).call(next::call);
 * }
 * }</pre>
 */
public interface JobInterceptor {
  /**
   * Runs on the thread that submits a job or puts a schedule. It may set options, or throw to
   * refuse. Retries and children keep the labels of their job, and the jobs of scheduled methods do
   * not pass here.
   */
  default void beforeSubmit(String type, JobBuilder job) {}

  /**
   * Surrounds one attempt on its thread, outside the method's transaction, and returns its result.
   * {@code next} throws what the method throws.
   */
  default @Nullable Object aroundRun(JobContext job, Callable<@Nullable Object> next)
      throws Exception {
    return next.call();
  }
}
