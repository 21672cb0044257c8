/**
 * Makes a job part of the application's transaction. {@link
 * io.grapevine.starter.transactions.JobTransactions} chooses between a direct insertion into the
 * store, and an outbox in the application's database.
 */
@NullMarked
package io.grapevine.starter.transactions;

import org.jspecify.annotations.NullMarked;
