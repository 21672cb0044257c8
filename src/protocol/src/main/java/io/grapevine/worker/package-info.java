/**
 * The worker's side of a peer as a pure state machine: {@link io.grapevine.worker.WorkerEvent} and
 * the time go in, {@link io.grapevine.worker.WorkerEffect} comes out.
 *
 * <ul>
 *   <li>{@link io.grapevine.worker.Worker} handles the events, and runs awarded jobs.
 *   <li>{@link io.grapevine.worker.Bidder} answers offers and reserves slots.
 *   <li>{@link io.grapevine.worker.UnacknowledgedResults} retains results until their requesters
 *       acknowledge them.
 *   <li>{@link io.grapevine.worker.Capacity} counts the slots in use, and {@link
 *       io.grapevine.worker.AdaptiveLimit} determines the number of slots.
 * </ul>
 */
@NullMarked
package io.grapevine.worker;

import org.jspecify.annotations.NullMarked;
