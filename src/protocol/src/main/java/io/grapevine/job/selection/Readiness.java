package io.grapevine.job.selection;

import org.jspecify.annotations.Nullable;

/**
 * Describes whether a handler can currently run a job. The worker checks this before it bids.
 *
 * @param obstacle a short reason why this worker cannot run the job now, such as "the printer is
 *     off"; null if it can
 * @param isFault whether the obstacle is a fault that an operator should fix
 * @param attributes attributes that jobs can require in addition to the worker's, such as the type
 *     of paper in a printer
 * @param slots the concurrency limit for jobs whose readiness has the same attributes; 0 if only
 *     the work type's limit applies
 * @param slotGroup the name of a group whose jobs share these slots, whatever their attributes; may
 *     be empty
 */
public record Readiness(
    @Nullable String obstacle,
    boolean isFault,
    Attributes attributes,
    int slots,
    String slotGroup) {
  /** Indicates that the worker can run the job. */
  public static final Readiness READY = new Readiness(Attributes.NONE);

  /** Creates a readiness that accepts the job, with additional attributes. */
  public Readiness(Attributes attributes) {
    this(null, false, attributes, 0, "");
  }

  /** Returns a copy with the given concurrency limit. */
  public Readiness withSlots(int limit) {
    return withSlots(limit, slotGroup);
  }

  /**
   * Returns a copy with a concurrency limit for all jobs of a group, such as all jobs that use the
   * same model under different aliases.
   */
  public Readiness withSlots(int limit, String group) {
    return new Readiness(obstacle, isFault, attributes, limit, group);
  }

  /** Whether the jobs covered by the two instances count against the same slot limit. */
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

  /**
   * Reports that this machine lacks something that the jobs need. This is not treated as a fault.
   */
  public static Readiness unequipped(String obstacle) {
    return new Readiness(obstacle, false, Attributes.NONE, 0, "");
  }
}
