/** Keeps a machine from sleeping while it works. */
@NullMarked
package io.grapevine.run.awake;

import org.jspecify.annotations.NullMarked;
