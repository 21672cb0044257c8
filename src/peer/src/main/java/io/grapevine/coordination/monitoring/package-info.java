/** The ports through which meters, traces and the doctor observe a peer. */
@NullMarked
package io.grapevine.coordination.monitoring;

import org.jspecify.annotations.NullMarked;
