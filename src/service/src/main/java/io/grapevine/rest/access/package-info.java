/**
 * Authentication and authorization for the HTTP API, using a single stateless Spring Security
 * filter chain.
 *
 * <p>{@link io.grapevine.rest.access.AccessLevel} defines the rights that an endpoint can require.
 * A client presents either a key or an OIDC token, which {@code KeyFilter} authenticates.
 */
@NullMarked
package io.grapevine.rest.access;

import org.jspecify.annotations.NullMarked;
