package io.grapevine.job.selection;

import io.grapevine.job.message.Subtype;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The readiness of a handler for a job, before its worker bids.
 *
 * @param obstacle why this worker cannot do the job now, in a few words, such as "the printer is
 *     off"; absent if it can
 * @param runTime expected run time; absent to use that of earlier runs
 * @param isFault whether the obstacle is something that an operator should remove
 * @param attributes attributes that jobs can require besides those of the worker, such as the paper
 *     in a printer
 * @param slots most jobs at once among those that get the same attributes, such as the jobs of one
 *     {@link Subtype}; 0 if only the limit of the work type applies
 * @param subtype jobs with the same one share these slots, whatever their attributes; may be empty
 */
public record Readiness(
    @Nullable String obstacle,
    boolean isFault,
    @Nullable Duration runTime,
    Attributes attributes,
    int slots,
    String subtype) {
  /** The worker can do the job. */
  public static final Readiness READY = new Readiness(null, Attributes.NONE);

  /** The worker can do the job. */
  public Readiness(@Nullable Duration runTime, Attributes attributes) {
    this(null, false, runTime, attributes, 0, "");
  }

  /** Returns a copy with a concurrency limit for the jobs that get the same attributes. */
  public Readiness withSlots(int limit) {
    return withSlots(limit, "");
  }

  /**
   * Returns a copy with a concurrency limit for all jobs of a subtype, whichever of its names they
   * use.
   */
  public Readiness withSlots(int limit, String ofSubtype) {
    return new Readiness(obstacle, isFault, runTime, attributes, limit, ofSubtype);
  }

  /** Whether the jobs of this readiness and the other one count against the same slot limit. */
  public boolean sharesSlotsWith(Readiness other) {
    return subtype.isEmpty() ? attributes.equals(other.attributes) : subtype.equals(other.subtype);
  }

  /**
   * Reports a fault that keeps the worker from running the job now, and that an operator should
   * fix.
   */
  public static Readiness unavailable(String obstacle) {
    return new Readiness(obstacle, true, null, Attributes.NONE, 0, "");
  }

  /** Reports that this machine lacks what such jobs need, which is not a fault. */
  public static Readiness unequipped(String obstacle) {
    return new Readiness(obstacle, false, null, Attributes.NONE, 0, "");
  }
}
