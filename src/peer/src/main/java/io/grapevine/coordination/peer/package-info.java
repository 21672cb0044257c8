/**
 * Runs one peer. {@link io.grapevine.coordination.peer.PeerCoordination} is the peer, and {@link
 * io.grapevine.coordination.peer.PeerComponents} has its parts. {@link
 * io.grapevine.coordination.peer.SchedulerDriver} runs the scheduler, and {@link
 * io.grapevine.coordination.peer.WorkerDriver} the worker.
 */
@NullMarked
package io.grapevine.coordination.peer;

import org.jspecify.annotations.NullMarked;
