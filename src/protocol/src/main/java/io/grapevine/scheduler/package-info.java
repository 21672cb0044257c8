/**
 * The requester as a pure state machine. {@link io.grapevine.scheduler.Scheduler} takes {@link
 * io.grapevine.scheduler.SchedulerEvent}s with the time and returns {@link
 * io.grapevine.scheduler.SchedulerEffect}s. {@link io.grapevine.scheduler.queue.JobQueue} decides
 * which job is next, {@link io.grapevine.scheduler.Matching} chooses the worker, and {@link
 * io.grapevine.scheduler.Offers} asks for slots. {@link io.grapevine.scheduler.JobAttempts} runs
 * the attempts of one job, {@link io.grapevine.scheduler.FailureDetector} decides when a worker is
 * lost, {@link io.grapevine.scheduler.WriteAhead} delays its messages until the entries that they
 * depend on are durable, and {@link io.grapevine.scheduler.JobRecovery} reloads jobs after a store
 * failure.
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
