/** The interfaces through which metrics, tracing and the doctor's checks observe a peer. */
@NullMarked
package io.grapevine.coordination.monitoring;

import org.jspecify.annotations.NullMarked;
