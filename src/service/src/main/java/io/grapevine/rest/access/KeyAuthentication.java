package io.grapevine.rest.access;

import io.grapevine.job.data.Digest;
import io.grapevine.rest.access.Access.HashedKey;
import org.jspecify.annotations.Nullable;
import org.springframework.security.web.authentication.preauth.PreAuthenticatedAuthenticationToken;

/**
 * A client that has authenticated with one of this peer's keys, directly or through a login token.
 */
final class KeyAuthentication extends PreAuthenticatedAuthenticationToken {
  private static final long serialVersionUID = 1L;

  /** The kind of credential that the client presented. */
  enum Evidence {
    /** The key itself. */
    KEY,
    /** A token issued by {@link Tokens}. */
    TOKEN,
    /** The code of a single-use login link, which this request has consumed. */
    LINK
  }

  final transient HashedKey key;
  final Evidence evidence;

  /** The login that the token or link belongs to; null if there is none. */
  final transient @Nullable Digest login;

  KeyAuthentication(HashedKey key, Evidence evidence, @Nullable Digest login) {
    super(key.name(), "", key.right().authorities());
    this.key = key;
    this.evidence = evidence;
    this.login = login;
  }
}
