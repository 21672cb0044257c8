/**
 * Meters, traces, log lines and health of a peer. The classes listen to a peer and never change
 * what it does. {@link io.grapevine.observability.GrapevineMeter} documents every meter.
 */
@NullMarked
package io.grapevine.observability;

import org.jspecify.annotations.NullMarked;
