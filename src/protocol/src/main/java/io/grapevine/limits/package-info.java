/** Limits for memory, waits and rates. No class here reads a clock or starts a thread. */
@NullMarked
package io.grapevine.limits;

import org.jspecify.annotations.NullMarked;
