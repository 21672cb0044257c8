/**
 * Database access, for either an SQLite file that is private to this process or a PostgreSQL
 * database shared by several requesters. No package of this module outside {@code storage} uses
 * SQL.
 *
 * <p>{@link io.grapevine.storage.sql.Database} opens the database and migrates its tables. Queries
 * go through {@link io.grapevine.storage.sql.Database#query}, on a small pool of connections.
 * Changes go through {@link io.grapevine.storage.sql.GroupWriter}: one thread with one connection
 * commits many {@link io.grapevine.storage.sql.Write}s in one transaction and completes their
 * futures after the commit.
 *
 * <h2>Adding a table</h2>
 *
 * <p>Add {@code V<next number>__<what>.sql} to {@code
 * src/peer/src/main/resources/io/grapevine/storage/migration}. Write SQL that both databases
 * accept. Where they differ, use the placeholders of {@link io.grapevine.storage.sql.Dialect}:
 * {@code ${bytes}} is the type of a binary column, and {@code ${clustered}} follows the definition
 * of a table whose rows are small and are looked up by primary key. Never change an existing
 * migration. The database records the checksum of each applied script, and a peer refuses to start
 * if its own script differs. Timestamps are stored as integers. Use nanoseconds since 1970 for
 * those that are compared with a job's timestamps. List the table in {@code
 * docs/develop/tables.md}.
 *
 * <p>A table that only another module uses belongs to that module, which has migrations of its own:
 * see {@link io.grapevine.storage.sql.Database#migrate}.
 *
 * <h2>Adding a write</h2>
 *
 * <p>Submit a {@link io.grapevine.storage.sql.Write}: {@code writer.submit(batch ->
 * batch.add(sql.get("release_job").with("id", job)))}. {@link io.grapevine.storage.sql.SqlParser}
 * explains how statements are written. Keep the SQL of each statement constant, because it is
 * prepared once per connection and all its rows are sent in one batch. A group runs all INSERTs
 * first, then the UPDATEs, then the DELETEs. A write is repeated if the result of its commit is
 * unknown or if another write of its group failed, so it must be idempotent ({@code ON CONFLICT ...
 * DO NOTHING}). Writes become durable in the order in which they were submitted.
 */
@NullMarked
package io.grapevine.storage.sql;

import org.jspecify.annotations.NullMarked;
