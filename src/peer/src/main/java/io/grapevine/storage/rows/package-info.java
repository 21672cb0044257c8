/**
 * The rows of jobs: the statements that read and write them, and the stored form of a history. Each
 * write joins a transaction of its caller, and must be idempotent, because the writer may retry it.
 * {@code docs/develop/tables.md} shows the tables.
 */
@NullMarked
package io.grapevine.storage.rows;

import org.jspecify.annotations.NullMarked;
