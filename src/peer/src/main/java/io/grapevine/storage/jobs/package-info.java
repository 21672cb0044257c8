/**
 * {@link io.grapevine.storage.jobs.SqlJobStore}, which implements the port {@code JobStore} with
 * the rows and the queue.
 */
@NullMarked
package io.grapevine.storage.jobs;

import org.jspecify.annotations.NullMarked;
