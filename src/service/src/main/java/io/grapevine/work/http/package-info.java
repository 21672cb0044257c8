/**
 * Work types that are HTTP endpoints. {@link io.grapevine.work.http.HttpForwardHandler} posts the
 * payload to a configured URL. {@link io.grapevine.work.http.BoundedHttpClient} is the HTTP client
 * of all handlers, and {@link io.grapevine.work.http.TargetPolicy} decides which addresses it may
 * dial on behalf of a client.
 */
@NullMarked
package io.grapevine.work.http;

import org.jspecify.annotations.NullMarked;
