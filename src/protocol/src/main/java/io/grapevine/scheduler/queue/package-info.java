/** The queue of waiting jobs: its order and its limits. */
@NullMarked
package io.grapevine.scheduler.queue;

import org.jspecify.annotations.NullMarked;
