/**
 * Periodic maintenance of the store. {@link io.grapevine.storage.maintenance.Retention} deletes
 * finished jobs, {@link io.grapevine.storage.maintenance.FileRetention} evicts files, and {@link
 * io.grapevine.storage.maintenance.QueueCounts} counts jobs for quotas and meters.
 */
@NullMarked
package io.grapevine.storage.maintenance;

import org.jspecify.annotations.NullMarked;
