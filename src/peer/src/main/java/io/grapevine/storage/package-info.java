/**
 * The SQL store. Each layer uses only those before it:
 *
 * <ol>
 *   <li>{@code sql} accesses the database.
 *   <li>{@code files} records which jobs use which files.
 *   <li>{@code rows} reads and writes the rows of jobs.
 *   <li>{@code maintenance} counts and deletes in the background.
 *   <li>{@code queue} promotes waiting jobs, and has the claims and leases.
 *   <li>{@code jobs} implements {@code JobStore}.
 *   <li>{@code parents} and {@code schedules} create jobs of their own.
 *   <li>{@code backend} wires all these.
 * </ol>
 *
 * <p>{@code ledger}, {@code peers} and {@code results} store other things than jobs, and use only
 * {@code sql}.
 */
@NullMarked
package io.grapevine.storage;

import org.jspecify.annotations.NullMarked;
