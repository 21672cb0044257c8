/**
 * What a peer knows about its machine: the clock, the load, the host name, its own URL, and whether
 * the owner has paused it.
 */
@NullMarked
package io.grapevine.coordination.machine;

import org.jspecify.annotations.NullMarked;
