/**
 * The HTTP API. The endpoints are in {@code jobs}, for jobs, batches, queues and schedules, and in
 * {@code network}, for peers and outcomes.
 *
 * <p>The endpoints share {@code server} (the web server and its filters), {@code access} (keys and
 * rights), {@code problem} (errors), {@code model} (JSON responses), and this package, which
 * contains the {@link io.grapevine.rest.Contract} and parses request parameters.
 */
@NullMarked
package io.grapevine.rest;

import org.jspecify.annotations.NullMarked;
