/**
 * Access to the database: an SQLite file of this process alone, or a PostgreSQL database that
 * several requesters share. {@code storage.jobs} and {@code storage.ledger} keep jobs and outcomes
 * with it. No other package of this module uses SQL.
 *
 * <p>{@link io.grapevine.storage.sql.Database} opens the database and brings its tables up to date.
 * Queries go through {@link io.grapevine.storage.sql.Database#query}, on a small pool of
 * connections. Changes go through {@link io.grapevine.storage.sql.GroupWriter}: one thread with one
 * connection commits many {@link io.grapevine.storage.sql.Write}s in one transaction and completes
 * their futures after the commit.
 *
 * <h2>Adding a table</h2>
 *
 * <p>Until the first release, change {@code
 * src/peer/src/main/resources/io/grapevine/storage/migration/V1__schema.sql}. After it, add {@code
 * V<next number>__<what>.sql} there. Write SQL that both databases accept. Where they differ, use
 * the placeholders of {@link io.grapevine.storage.sql.Dialect}: {@code ${bytes}} is the type of a
 * binary column, {@code ${clustered}} ends a table whose rows are small and are found by their
 * primary key. Never change a migration that was released: a peer keeps its checksum in every
 * database and refuses a database that differs. Times are whole numbers, of nanoseconds since 1970
 * where they are compared with a job's times.
 *
 * <p>A table that only another module uses belongs to that module, which has migrations of its own:
 * see {@link io.grapevine.storage.sql.Database#migrate}.
 *
 * <h2>Adding a write</h2>
 *
 * <p>Submit a {@link io.grapevine.storage.sql.Write}: {@code writer.submit(batch ->
 * batch.add(sql.get("release_job").with("id", job)))}. {@link io.grapevine.storage.sql.SqlParser}
 * explains how statements are written. Keep the texts of statements constant: each is prepared once
 * per connection, and all its rows go out in one batch. A group runs all INSERTs first, then the
 * UPDATEs, then the DELETEs. A write is repeated if the result of its commit is unknown or if
 * another write of its group failed, so it must change nothing the second time ({@code ON CONFLICT
 * ... DO NOTHING}). Writes become durable in the order in which they were submitted.
 */
@NullMarked
package io.grapevine.storage.sql;

import org.jspecify.annotations.NullMarked;
