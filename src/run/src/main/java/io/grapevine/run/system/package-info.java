/** Calls the worker's operating system, and finds the programs that are installed on it. */
@NullMarked
package io.grapevine.run.system;

import org.jspecify.annotations.NullMarked;
