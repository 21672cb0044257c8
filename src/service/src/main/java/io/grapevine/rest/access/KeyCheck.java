package io.grapevine.rest.access;

import io.grapevine.job.Client;
import java.util.Collection;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.security.authentication.AuthenticationManager;
import org.springframework.security.authentication.AuthenticationServiceException;
import org.springframework.security.core.Authentication;
import org.springframework.security.core.GrantedAuthority;
import org.springframework.security.oauth2.jwt.BadJwtException;
import org.springframework.security.oauth2.jwt.JwtDecoder;
import org.springframework.security.oauth2.jwt.JwtDecoderInitializationException;
import org.springframework.security.oauth2.server.resource.InvalidBearerTokenException;
import org.springframework.security.oauth2.server.resource.authentication.BearerTokenAuthenticationToken;
import org.springframework.security.oauth2.server.resource.authentication.JwtAuthenticationConverter;
import org.springframework.security.oauth2.server.resource.authentication.JwtAuthenticationProvider;
import org.springframework.security.oauth2.server.resource.authentication.JwtAuthenticationToken;
import org.springframework.util.StringUtils;

/**
 * Authenticates bearer tokens: this peer's keys, and tokens of the OIDC issuer if one is
 * configured. The issuer's signing keys are fetched when its first token arrives.
 */
final class KeyCheck implements AuthenticationManager {
  private static final Logger LOG = LoggerFactory.getLogger(KeyCheck.class);
  private static final String NAMELESS =
      "the token lacks the claim that names its client, which is sub unless the peer sets"
          + " principal-claim-name";

  private static final String NO_EXPIRY = "the token lacks the claim exp, so it would never expire";

  private final AtomicBoolean issuerFailing = new AtomicBoolean();
  private final Access access;
  private final @Nullable JwtAuthenticationProvider issuer;

  /**
   * @param scopes the converter that extracts a token's authorities; authorities that are not
   *     access rights are ignored
   */
  KeyCheck(Access access, @Nullable JwtDecoder decoder, JwtAuthenticationConverter scopes) {
    this.access = access;
    this.issuer = decoder == null ? null : new JwtAuthenticationProvider(decoder);
    if (issuer != null) {
      issuer.setJwtAuthenticationConverter(
          token -> {
            if (token.getExpiresAt() == null) {
              throw new InvalidBearerTokenException(NO_EXPIRY, new BadJwtException(NO_EXPIRY));
            }
            Authentication client = scopes.convert(token);
            if (!StringUtils.hasText(client.getName())) {
              // All such tokens would be one client, and read each other's jobs.
              throw new InvalidBearerTokenException(NAMELESS, new BadJwtException(NAMELESS));
            }
            Collection<GrantedAuthority> rights = AccessLevel.among(client.getAuthorities());
            return new JwtAuthenticationToken(token, rights, Client.SUBJECT + client.getName());
          });
    }
  }

  /**
   * @throws AuthenticationServiceException if the issuer cannot be reached
   */
  @Override
  public Authentication authenticate(Authentication request) {
    BearerTokenAuthenticationToken bearer = (BearerTokenAuthenticationToken) request;
    Authentication owner = access.find(bearer.getToken());
    if (owner != null) {
      return owner;
    }
    boolean isJwt = bearer.getToken().chars().filter(c -> c == '.').count() == 2;
    if (issuer == null || !isJwt) {
      throw new InvalidBearerTokenException("this peer does not recognize it");
    }
    try {
      Authentication client = issuer.authenticate(bearer);
      issuerFailing.set(false);
      return client;
    } catch (JwtDecoderInitializationException | AuthenticationServiceException unreachable) {
      if (!issuerFailing.getAndSet(true)) {
        LOG.warn(
            "Tokens cannot be verified, because the OIDC issuer cannot be reached: {}",
            NestedExceptionUtils.getMostSpecificCause(unreachable).toString());
      }
      throw new AuthenticationServiceException("the issuer cannot be reached", unreachable);
    }
  }
}
