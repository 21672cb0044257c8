/**
 * Meters, traces and log messages of a peer. These classes only observe the peer and never affect
 * its behaviour. {@link io.grapevine.observability.GrapevineMeter} documents every meter.
 */
@NullMarked
package io.grapevine.observability;

import org.jspecify.annotations.NullMarked;
