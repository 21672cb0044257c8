/** The plan, the progress and the results of a batch. */
@NullMarked
package io.grapevine.job.batch;

import org.jspecify.annotations.NullMarked;
