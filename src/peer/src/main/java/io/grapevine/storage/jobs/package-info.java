/**
 * Jobs in SQL. {@link io.grapevine.storage.jobs.SqlJobStore} implements the port {@code JobStore}.
 * A requester owns its unfinished jobs by a {@link io.grapevine.storage.jobs.Lease}; other
 * requesters on the same database take them over when it expires.
 */
@NullMarked
package io.grapevine.storage.jobs;

import org.jspecify.annotations.NullMarked;
