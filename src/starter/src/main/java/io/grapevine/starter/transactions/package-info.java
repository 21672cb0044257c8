/**
 * Makes a job part of the application's transaction. {@link
 * io.grapevine.starter.transactions.JobTransactions} inserts it either into the store directly, or
 * into an outbox in the application's database.
 */
@NullMarked
package io.grapevine.starter.transactions;

import org.jspecify.annotations.NullMarked;
