/**
 * Authentication and rights over HTTP, with Spring Security: one chain of filters, no sessions.
 *
 * <p>{@link io.grapevine.rest.access.AccessLevel} says which right a call needs. A client has a
 * key, or a token of an OIDC issuer. {@code KeyFilter} finds the client of a request.
 */
@NullMarked
package io.grapevine.rest.access;

import org.jspecify.annotations.NullMarked;
