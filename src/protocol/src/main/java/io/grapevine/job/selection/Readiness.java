package io.grapevine.job.selection;

import org.jspecify.annotations.Nullable;

/**
 * The readiness of a handler for a job, before its worker bids.
 *
 * @param obstacle why this worker cannot do the job now, in a few words, such as "the printer is
 *     off"; absent if it can
 * @param isFault whether the obstacle is something that an operator should remove
 * @param attributes attributes that jobs can require besides those of the worker, such as the paper
 *     in a printer
 * @param slots the maximum number of jobs at once among those that get the same attributes; 0 if
 *     only the limit of the work type applies
 * @param slotGroup the name of a group whose jobs share these slots, whatever their attributes; may
 *     be empty
 */
public record Readiness(
    @Nullable String obstacle,
    boolean isFault,
    Attributes attributes,
    int slots,
    String slotGroup) {
  /** The worker can do the job. */
  public static final Readiness READY = new Readiness(Attributes.NONE);

  /** The worker can do the job. */
  public Readiness(Attributes attributes) {
    this(null, false, attributes, 0, "");
  }

  /** Returns a copy with another concurrency limit. */
  public Readiness withSlots(int limit) {
    return withSlots(limit, slotGroup);
  }

  /**
   * Returns a copy with a concurrency limit for all jobs of a group, such as those for one model
   * under any of its names.
   */
  public Readiness withSlots(int limit, String group) {
    return new Readiness(obstacle, isFault, attributes, limit, group);
  }

  /** Whether the jobs of this readiness and the other one count against the same slot limit. */
  public boolean sharesSlotsWith(Readiness other) {
    return slotGroup.isEmpty()
        ? attributes.equals(other.attributes)
        : slotGroup.equals(other.slotGroup);
  }

  /**
   * Reports a fault that keeps the worker from running the job now, and that an operator should
   * fix.
   */
  public static Readiness unavailable(String obstacle) {
    return new Readiness(obstacle, true, Attributes.NONE, 0, "");
  }

  /** Reports that this machine lacks what such jobs need, which is not a fault. */
  public static Readiness unequipped(String obstacle) {
    return new Readiness(obstacle, false, Attributes.NONE, 0, "");
  }
}
