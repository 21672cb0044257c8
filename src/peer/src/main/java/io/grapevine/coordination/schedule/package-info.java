/** Cron schedules: their values, the service for clients, and the port to the store. */
@NullMarked
package io.grapevine.coordination.schedule;

import org.jspecify.annotations.NullMarked;
