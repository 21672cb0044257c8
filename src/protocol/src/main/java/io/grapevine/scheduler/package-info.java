/**
 * The requester as a pure state machine, which takes {@link io.grapevine.scheduler.SchedulerEvent}s
 * with the time and returns {@link io.grapevine.scheduler.SchedulerEffect}s. From the bottom, its
 * parts are the packages {@code queue}, {@code market}, {@code attempt}, {@code dispatch} and
 * {@code core}.
 *
 * <p>Four terms describe a worker's capacity:
 *
 * <ul>
 *   <li>A <em>slot</em> is the capacity to run one job at a time.
 *   <li>A <em>reservation</em> is a worker's promise, in a bid, to keep slots for one requester.
 *   <li><em>Credit</em> is the number of jobs that a requester may send beyond its reserved slots.
 *   <li>A <em>grant</em> is the requester's decision to use a slot or credit. It becomes an
 *       <em>award</em> once it has a job.
 * </ul>
 */
@NullMarked
package io.grapevine.scheduler;

import org.jspecify.annotations.NullMarked;
