/** Bytes, digests and text, on which the other values of a job are built. */
@NullMarked
package io.grapevine.job.data;

import org.jspecify.annotations.NullMarked;
