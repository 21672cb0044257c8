/**
 * Moves stored jobs towards a requester. {@link io.grapevine.storage.queue.Promotion} advances a
 * job that waits for a predecessor, a time or a concurrency key, and {@link
 * io.grapevine.storage.queue.QueueWatch} runs it. {@link io.grapevine.storage.queue.Claims} loads
 * the jobs that the scheduler asks for. A requester owns those through its {@link
 * io.grapevine.storage.queue.Lease}, and others take them over when that expires.
 */
@NullMarked
package io.grapevine.storage.queue;

import org.jspecify.annotations.NullMarked;
