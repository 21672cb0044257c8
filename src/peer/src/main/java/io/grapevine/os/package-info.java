/**
 * Detects the operating system, controls child processes, and hands out GPUs. Any package may use
 * this one, except for the protocol's state machines and the network stack.
 */
@NullMarked
package io.grapevine.os;

import org.jspecify.annotations.NullMarked;
