/** Stores schedules, and the job of each tick in the same transaction. */
@NullMarked
package io.grapevine.storage.schedules;

import org.jspecify.annotations.NullMarked;
