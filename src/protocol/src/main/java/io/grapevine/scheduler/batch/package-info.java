/**
 * Batches: many small items under one id. The scheduler cuts them into shares, which are jobs;
 * {@link io.grapevine.scheduler.batch.ItemQueue} has the waiting items, and {@link
 * io.grapevine.scheduler.batch.ItemTally} the state of each item.
 */
@NullMarked
package io.grapevine.scheduler.batch;

import org.jspecify.annotations.NullMarked;
