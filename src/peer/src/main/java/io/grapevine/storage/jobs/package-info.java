/**
 * SQL storage for jobs. {@link io.grapevine.storage.jobs.SqlJobStore} implements {@code JobStore}.
 * A requester owns its unfinished jobs through a {@link io.grapevine.storage.jobs.Lease}; other
 * requesters on the same database take them over when it expires.
 */
@NullMarked
package io.grapevine.storage.jobs;

import org.jspecify.annotations.NullMarked;
