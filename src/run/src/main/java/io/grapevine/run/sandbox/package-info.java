/** Decides which peers may run commands on this machine, and what those commands see of it. */
@NullMarked
package io.grapevine.run.sandbox;

import org.jspecify.annotations.NullMarked;
