package io.grapevine.rest.access;

import io.grapevine.job.Client;
import java.util.Collection;
import org.jspecify.annotations.Nullable;
import org.springframework.security.authentication.AuthenticationManager;
import org.springframework.security.authentication.AuthenticationServiceException;
import org.springframework.security.core.Authentication;
import org.springframework.security.core.GrantedAuthority;
import org.springframework.security.oauth2.jwt.JwtDecoder;
import org.springframework.security.oauth2.jwt.JwtDecoderInitializationException;
import org.springframework.security.oauth2.server.resource.InvalidBearerTokenException;
import org.springframework.security.oauth2.server.resource.authentication.BearerTokenAuthenticationToken;
import org.springframework.security.oauth2.server.resource.authentication.JwtAuthenticationConverter;
import org.springframework.security.oauth2.server.resource.authentication.JwtAuthenticationProvider;
import org.springframework.security.oauth2.server.resource.authentication.JwtAuthenticationToken;

/**
 * Authenticates bearer tokens: this peer's keys, and tokens of the OIDC issuer if one is
 * configured. The issuer's signing keys are fetched when its first token arrives.
 */
final class KeyCheck implements AuthenticationManager {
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
            Authentication client = scopes.convert(token);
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
      return issuer.authenticate(bearer);
    } catch (JwtDecoderInitializationException unreachable) {
      throw new AuthenticationServiceException("the issuer cannot be reached", unreachable);
    }
  }
}
