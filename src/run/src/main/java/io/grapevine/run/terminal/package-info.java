/** What the requester and the worker tell each other about the terminal of a run. */
@NullMarked
package io.grapevine.run.terminal;

import org.jspecify.annotations.NullMarked;
