package io.grapevine.scheduler.market;

import io.grapevine.job.JobSpec;
import io.grapevine.job.SlotOrigin;
import io.grapevine.job.selection.ReservationId;
import io.grapevine.scheduler.RepeatRules;

/**
 * A slot that a worker has reserved for this requester.
 *
 * @param reservation the id that an award must include to use the slot
 * @param origin the offer and the bid that obtained the slot, which are recorded in the history of
 *     each job that uses it
 */
public record Slot(ReservationId reservation, SlotOrigin origin) {
  /** Whether the worker may hold the job for this slot, given the options that it has declared. */
  public boolean mayHold(JobSpec job) {
    return RepeatRules.mayBeHeld(job.under(origin.declared()));
  }
}
