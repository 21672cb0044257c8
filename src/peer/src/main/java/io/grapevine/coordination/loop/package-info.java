/**
 * The event loop of a peer: one thread, a mailbox with priorities, and deadlines. {@link
 * io.grapevine.coordination.loop.EventLoop} runs what others post.
 */
@NullMarked
package io.grapevine.coordination.loop;

import org.jspecify.annotations.NullMarked;
