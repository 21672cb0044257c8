/**
 * Runs a peer. {@link io.grapevine.coordination.peer.PeerCoordination} is the entry point, and
 * {@link io.grapevine.coordination.peer.PeerComponents} holds its dependencies. {@link
 * io.grapevine.coordination.peer.SchedulerDriver} runs the scheduler, and {@link
 * io.grapevine.coordination.peer.WorkerDriver} runs the worker.
 */
@NullMarked
package io.grapevine.coordination.peer;

import org.jspecify.annotations.NullMarked;
