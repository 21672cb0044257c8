package io.grapevine.scheduler;

import io.grapevine.job.selection.ReservationId;
import io.grapevine.job.selection.SlotOrigin;

/**
 * A worker's place for one job at a time.
 *
 * @param reservation the id that an award quotes to use the slot
 * @param origin the offer and the bid that won it, for the history of each job that it serves
 */
record Slot(ReservationId reservation, SlotOrigin origin) {}
