/** Encodes and writes the histories of jobs. */
@NullMarked
package io.grapevine.coordination.store;

import org.jspecify.annotations.NullMarked;
