/**
 * Runs jobs on a worker. A work type implements {@link io.grapevine.work.WorkHandler}. {@link
 * io.grapevine.work.HandlerCatalog} has all handlers and checks payloads against their schemas.
 * {@link io.grapevine.work.HandlerRunner} runs each attempt and reports how it ended. {@link
 * io.grapevine.work.FileResultStore} keeps results until their requester has them. The packages
 * {@code echo}, {@code scrape}, {@code http} and {@code inference} have the built-in work types.
 */
@NullMarked
package io.grapevine.work;

import org.jspecify.annotations.NullMarked;
