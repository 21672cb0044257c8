package io.grapevine.client;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Makes a method of a bean the handler of a work type.
 *
 * {@snippet :
 * @JobHandler("letter")
 * Letter write(Visit visit) { return new Letter(visit.owner()); }
 * }
 *
 * <p>The method may take the payload, a {@link JobContext}, both or neither. Payload and result are
 * JSON, by the application's mapper. A payload with {@code @Valid} or constraints is checked by the
 * application's Bean Validation. If it is unreadable or invalid, the attempt fails with {@code
 * INPUT_REJECTED} and is repeated, since another version may accept it. The method is called
 * through the bean's proxy, so {@code @Transactional} applies. It must not be private, static or
 * final, and the job ends when it returns, so it must not return a future.
 *
 * <p>If it throws, the job is tried again while it has attempts left. A {@link WorkException} can
 * say otherwise. A job may run more than once, and several jobs run at the same time.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface JobHandler {
  /** The work type: 1 to 64 lower-case letters, digits, dots and hyphens. */
  String value();

  /**
   * A cron expression with five fields, or six with the seconds first. Each tick makes one job for
   * all instances that share a store, and is skipped while the previous job is unfinished. The
   * method then takes no payload. {@code "-"} switches the schedule off. Placeholders such as
   * {@code ${report.cron}} are resolved, here and in the texts below.
   *
   * <p>The schedule fires only at a requester. An application that is only a worker runs the jobs,
   * and logs at its start how to create the schedule.
   */
  String cron() default "";

  /** The time zone of {@link #cron}, such as {@code Europe/Berlin}; by default that of the JVM. */
  String zone() default "";

  /**
   * Gives this handler so many slots of its own in each instance. By default it shares {@code
   * grapevine.worker.slots} with the other handlers, and must not wait for other jobs.
   */
  int concurrency() default 0;

  /**
   * How often a job may be started; by default ten times. This and the following are defaults for
   * the jobs and schedules of this application, which a {@link JobBuilder} can override. They take
   * precedence over the queue's defaults. In an application that is only a worker they have no
   * effect, so it logs at its start how to set them for the queue.
   */
  int maxAttempts() default 0;

  /**
   * The pause after the first attempt, such as {@code 1m}. It doubles each time, up to six hours.
   * The default of 20 seconds spreads ten attempts over three hours.
   */
  String backoff() default "";

  /** The time for one attempt, such as {@code 2h}; by default ten minutes. */
  String attemptTimeout() default "";
}
