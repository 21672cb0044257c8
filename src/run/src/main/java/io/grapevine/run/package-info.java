/**
 * The feature {@code grapevine run}: a command runs on another machine as if it ran here.
 *
 * <p>A run is an ordinary job of the work type {@code run}. {@code command} is the user's command
 * line, which uploads the project and submits the job over HTTP. {@code api} has the calls and page
 * modules that the requester adds. {@code worker} executes the command in a sandbox. The service
 * does not know this package, and works without it.
 */
@NullMarked
package io.grapevine.run;

import org.jspecify.annotations.NullMarked;
