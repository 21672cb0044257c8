package io.grapevine.client;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a bean method as the handler for a work type.
 *
 * {@snippet :
 * @JobHandler("letter")
 * Letter write(Visit visit) { return new Letter(visit.owner()); }
 * }
 *
 * <p>The method may take the payload, a {@link JobContext}, both or neither. The payload and result
 * are converted from and to JSON with the application's mapper. A payload with {@code @Valid} or
 * constraints is checked by the application's Bean Validation. If the payload is unreadable or
 * invalid, the attempt fails with {@code INPUT_REJECTED} and is retried, since another version may
 * accept it. The method is called through the bean's proxy, so {@code @Transactional} applies. It
 * must not be private, static or final. It must not return a future, because the job finishes when
 * the method returns.
 *
 * <p>If the method throws, the job is retried while it has attempts left. Throw a {@link
 * WorkException} to change that. A job may run more than once, and several jobs run concurrently.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface JobHandler {
  /** The work type: 1 to 64 lower-case letters, digits, dots and hyphens. */
  String value();

  /**
   * A cron expression with five fields as in a crontab, or six as in Spring. Each tick creates one
   * job across all instances that share a store, and is skipped if the previous job has not
   * finished. A scheduled method takes no payload. {@code "-"} disables the schedule. Placeholders
   * such as {@code ${report.cron}} are resolved here and in the string attributes below.
   *
   * <p>The schedule fires only on a requester. A worker-only application refuses to start unless
   * the schedule is disabled.
   */
  String cron() default "";

  /** The time zone for {@link #cron}, such as {@code Europe/Berlin}. Defaults to the JVM's zone. */
  String zone() default "";

  /**
   * An interval such as {@code 45m}, of at least one second, in place of {@link #cron}. The first
   * tick is one interval after the schedule is created, and a restart or deployment does not move
   * the ticks. In all other respects it behaves like {@code cron}.
   */
  String every() default "";

  /**
   * The number of slots dedicated to this handler in each instance. By default, the handler shares
   * {@code grapevine.worker.slots} with the other handlers. In that case it must not wait for other
   * jobs, because they may need the slot that it occupies.
   */
  int concurrency() default 0;

  /**
   * The maximum number of attempts, ten by default. This attribute and the following ones are
   * defaults for the handler's jobs and schedules, and a {@link JobBuilder} can override them. On a
   * requester that has this handler, they take precedence over the queue's defaults. A remote
   * worker declares its attempts, backoff and attempt timeout in its bids.
   */
  int maxAttempts() default 0;

  /**
   * The delay after the first attempt, such as {@code 1m}. It doubles after each attempt, up to six
   * hours. The default of 20 seconds spreads ten attempts over three hours.
   */
  String backoff() default "";

  /** The time limit for each attempt, such as {@code 2h}. Defaults to ten minutes. */
  String attemptTimeout() default "";
}
