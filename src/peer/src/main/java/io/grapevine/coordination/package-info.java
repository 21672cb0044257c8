/**
 * The service of one peer, and its ports. {@link io.grapevine.coordination.CoordinationService} is
 * the service for clients. The package {@code peer} runs the scheduler and the worker on one
 * thread, and carries out their effects through the ports {@link
 * io.grapevine.coordination.JobNetwork}, {@link io.grapevine.coordination.JobRunner} and {@link
 * io.grapevine.coordination.store.JobStore}. A {@link
 * io.grapevine.coordination.monitoring.CoordinationListener} gets the events of the peer. The loop
 * thread never waits for the store. Messages that depend on an entry wait for it: see {@code
 * WriteAhead} in the package {@code scheduler}.
 */
@NullMarked
package io.grapevine.coordination;

import org.jspecify.annotations.NullMarked;
