/**
 * Runs work handlers. {@link io.grapevine.work.runner.HandlerCatalog} holds all handlers and
 * validates payloads against their schemas. {@link io.grapevine.work.runner.HandlerRunner} runs
 * each attempt and reports how it ended.
 */
@NullMarked
package io.grapevine.work.runner;

import org.jspecify.annotations.NullMarked;
