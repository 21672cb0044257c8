/** Basic types for bytes, digests and text, on which the other job values are built. */
@NullMarked
package io.grapevine.job.data;

import org.jspecify.annotations.NullMarked;
