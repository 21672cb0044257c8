/**
 * The SQL store, in layers. {@code sql} accesses the database, {@code files} stores the files of
 * jobs, {@code maintenance} counts and deletes in the background, and {@code jobs} implements the
 * queue on top of them. {@code ledger} stores outcomes.
 */
@NullMarked
package io.grapevine.storage;

import org.jspecify.annotations.NullMarked;
