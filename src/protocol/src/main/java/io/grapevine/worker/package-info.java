/**
 * The worker's side of a peer as a pure state machine: {@link io.grapevine.worker.WorkerEvent} and
 * the time go in, {@link io.grapevine.worker.WorkerEffect} comes out.
 *
 * <ul>
 *   <li>{@link io.grapevine.worker.Worker} handles the events, and runs what was awarded.
 *   <li>{@link io.grapevine.worker.Bidder} answers offers and reserves slots.
 *   <li>{@link io.grapevine.worker.UnacknowledgedResults} keeps results until their requesters have
 *       them.
 *   <li>{@link io.grapevine.worker.Capacity} counts the slots that all of them use, and {@link
 *       io.grapevine.worker.AdaptiveLimit} finds how many there should be.
 * </ul>
 */
@NullMarked
package io.grapevine.worker;

import org.jspecify.annotations.NullMarked;
