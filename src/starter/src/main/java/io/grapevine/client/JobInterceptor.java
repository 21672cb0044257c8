package io.grapevine.client;

import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/**
 * A bean that intercepts every submission and every run of a {@link JobHandler}. Interceptors are
 * called in {@code @Order}. This example propagates a tenant as a label:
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
   * Called on the thread that submits a job or creates a schedule. It may set options, or throw to
   * reject the job. It is not called for the jobs of scheduled methods, or for retries and
   * children. Retries and children inherit the original job's labels.
   */
  default void beforeSubmit(String type, JobBuilder job) {}

  /**
   * Wraps one attempt and returns its result. Runs on the handler's thread, outside the method's
   * transaction. {@code next} propagates the method's exceptions.
   */
  default @Nullable Object aroundRun(JobContext job, Callable<@Nullable Object> next)
      throws Exception {
    return next.call();
  }
}
