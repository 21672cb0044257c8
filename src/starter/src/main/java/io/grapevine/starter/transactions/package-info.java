/**
 * Makes a job part of the application's transaction. {@link
 * io.grapevine.starter.transactions.JobTransactions} has two subclasses. One inserts into the store
 * directly, and the other into an outbox in the application's database.
 */
@NullMarked
package io.grapevine.starter.transactions;

import org.jspecify.annotations.NullMarked;
