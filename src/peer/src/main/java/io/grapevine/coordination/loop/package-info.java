/**
 * A peer's event loop: a single thread with a prioritized mailbox and timers. {@link
 * io.grapevine.coordination.loop.EventLoop} runs the tasks that other threads post.
 */
@NullMarked
package io.grapevine.coordination.loop;

import org.jspecify.annotations.NullMarked;
