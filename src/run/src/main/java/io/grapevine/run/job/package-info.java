/**
 * The jobs of the type {@code run} as their requester sees them: their state, their channels, their
 * output, and the machines that could take them. The HTTP API and the user's own runs share it.
 */
@NullMarked
package io.grapevine.run.job;

import org.jspecify.annotations.NullMarked;
