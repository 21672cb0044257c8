/**
 * Starts a command and owns its processes, terminals and ports.
 *
 * <p>On Linux and macOS a small shell script supervises a command, and all its state is in files.
 * So it survives a restart of the peer. {@code Runner} and {@code Supervisor} are the seam behind
 * which the systems differ.
 */
@NullMarked
package io.grapevine.run.supervisor;

import org.jspecify.annotations.NullMarked;
