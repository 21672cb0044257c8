/**
 * The HTTP API. Each group of endpoints has a package: {@code jobs} for work, {@code network} for
 * the peers and their outcomes.
 *
 * <p>The endpoints share {@code server} (the web server and its filters), {@code access} (keys and
 * rights), {@code problem} (errors), {@code model} (the JSON of responses), and this package, which
 * has the {@link io.grapevine.rest.Contract} and reads parameters and bodies.
 */
@NullMarked
package io.grapevine.rest;

import org.jspecify.annotations.NullMarked;
