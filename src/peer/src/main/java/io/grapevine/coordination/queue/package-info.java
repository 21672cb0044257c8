/** The ports through which operators and quotas read and control the queues in the store. */
@NullMarked
package io.grapevine.coordination.queue;

import org.jspecify.annotations.NullMarked;
