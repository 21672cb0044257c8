/** The interfaces for inspecting and controlling the queues in the store. */
@NullMarked
package io.grapevine.coordination.queue;

import org.jspecify.annotations.NullMarked;
