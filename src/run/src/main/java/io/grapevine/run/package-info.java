/**
 * The feature {@code grapevine run}: a command runs on another machine as if it ran here.
 *
 * <p>A run is an ordinary job of the work type {@code run}. The user's own peer owns it: {@code
 * command} carries out what a thin client sends over the {@code socket}, and {@code lifecycle}
 * takes each run to its end. {@code api} has the calls and page modules that the requester adds.
 * {@code worker} executes the command in a sandbox. The service does not know this package, and
 * works without it. The design is described in {@code docs/develop/run.md}.
 */
@NullMarked
package io.grapevine.run;

import org.jspecify.annotations.NullMarked;
