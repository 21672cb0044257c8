/**
 * What a peer needs from its machine: the clock, the load, the host name, and private and temporary
 * files.
 */
@NullMarked
package io.grapevine.coordination.machine;

import org.jspecify.annotations.NullMarked;
