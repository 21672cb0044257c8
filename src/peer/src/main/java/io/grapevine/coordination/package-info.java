/**
 * A peer's coordination service and the interfaces that it depends on. {@link
 * io.grapevine.coordination.CoordinationService} is the entry point for clients. The package {@code
 * peer} runs the scheduler and the worker on one thread, and executes their effects through {@link
 * io.grapevine.coordination.JobNetwork}, {@link io.grapevine.coordination.JobRunner} and {@link
 * io.grapevine.coordination.store.JobStore}. A {@link
 * io.grapevine.coordination.monitoring.CoordinationListener} receives the peer's events. The loop
 * thread never blocks on the store. A message that depends on a history entry is held back until
 * the entry is stored; see {@code WriteAhead} in the package {@code scheduler}.
 */
@NullMarked
package io.grapevine.coordination;

import org.jspecify.annotations.NullMarked;
