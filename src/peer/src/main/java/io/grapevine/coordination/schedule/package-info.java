/** Cron schedules: the model, the service for clients, and the storage interface. */
@NullMarked
package io.grapevine.coordination.schedule;

import org.jspecify.annotations.NullMarked;
