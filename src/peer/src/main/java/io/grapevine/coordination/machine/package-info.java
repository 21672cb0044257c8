/** What a peer knows about its machine: the clock, the load, the host name and its own URL. */
@NullMarked
package io.grapevine.coordination.machine;

import org.jspecify.annotations.NullMarked;
