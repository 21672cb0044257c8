package io.grapevine.rest;

import static org.assertj.core.api.Assertions.assertThat;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.RSASSASigner;
import com.nimbusds.jose.jwk.RSAKey;
import com.nimbusds.jose.jwk.gen.RSAKeyGenerator;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Base64;
import java.util.Date;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;

/** The settings of the guide on OIDC, with which a user cannot gain a right by asking for it. */
@Tag("slow")
class TokenRolesTest extends RestTest {
  private static final String JWT = "spring.security.oauth2.resourceserver.jwt.";

  @SuppressWarnings("NullAway.Init") // Spring calls issuer() first.
  private static RSAKey key;

  @DynamicPropertySource
  static void issuer(DynamicPropertyRegistry properties) throws IOException, JOSEException {
    key = new RSAKeyGenerator(2048).generate();
    Path file = Files.createTempFile("issuer", ".pem");
    file.toFile().deleteOnExit();
    Files.writeString(
        file,
        "-----BEGIN PUBLIC KEY-----\n%s\n-----END PUBLIC KEY-----\n"
            .formatted(Base64.getEncoder().encodeToString(key.toPublicKey().getEncoded())));
    properties.add("grapevine.access.open", () -> false);
    properties.add(JWT + "public-key-location", () -> file.toUri().toString());
    properties.add(JWT + "audiences", () -> "grapevine");
    properties.add(JWT + "authorities-claim-name", () -> "roles");
  }

  @Test
  void tokenHasTheRightsOfItsRolesAndNotOfItsScopes() throws Exception {
    assertThat(withAdminScope(List.of("read")).body())
        .isEqualTo("{\"name\":\"oidc:alice\",\"rights\":[\"metrics\",\"read\"]}");
    assertThat(withAdminScope(null).statusCode()).isEqualTo(403);
  }

  private HttpResponse<String> withAdminScope(@Nullable List<String> roles) throws Exception {
    JWTClaimsSet claims =
        new JWTClaimsSet.Builder()
            .subject("alice")
            .audience("grapevine")
            .claim("scope", "openid admin")
            .claim("roles", roles)
            .expirationTime(Date.from(Instant.now().plusSeconds(600)))
            .build();
    SignedJWT token = new SignedJWT(new JWSHeader(JWSAlgorithm.RS256), claims);
    token.sign(new RSASSASigner(key));
    return get("/api/v1/session", "Authorization", "Bearer " + token.serialize());
  }
}
