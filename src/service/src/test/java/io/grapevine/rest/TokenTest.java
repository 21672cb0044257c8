package io.grapevine.rest;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JOSEObjectType;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.RSASSASigner;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.RSAKey;
import com.nimbusds.jose.jwk.gen.RSAKeyGenerator;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.http.HttpResponse;
import java.time.Instant;
import java.util.Date;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.NullAndEmptySource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;

/** Tokens of an OIDC issuer, which is down while the peer starts. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("slow")
class TokenTest extends RestTest {
  private static final String ECHO = "{\"type\":\"echo\",\"payload\":1}";

  @SuppressWarnings("NullAway.Init") // Spring calls issuer() first.
  private static HttpServer issuer;

  private static RSAKey key;
  private static RSAKey otherKey;
  private static volatile boolean up;

  @BeforeAll
  static void makeKeys() throws JOSEException {
    key = new RSAKeyGenerator(2048).keyID("one").generate();
    otherKey = new RSAKeyGenerator(2048).keyID("one").generate();
  }

  @DynamicPropertySource
  static void issuer(DynamicPropertyRegistry properties) throws IOException {
    issuer = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    issuer.createContext("/", TokenTest::answer);
    issuer.start();
    properties.add("grapevine.access.open", () -> false);
    properties.add("spring.security.oauth2.resourceserver.jwt.issuer-uri", () -> address());
    properties.add("spring.security.oauth2.resourceserver.jwt.audiences", () -> "grapevine");
  }

  @AfterAll
  static void stopIssuer() {
    issuer.stop(0);
  }

  private static String address() {
    return "http://127.0.0.1:" + issuer.getAddress().getPort();
  }

  private static void answer(HttpExchange exchange) throws IOException {
    String path = exchange.getRequestURI().getPath();
    String body =
        path.equals("/keys")
            ? new JWKSet(key).toString()
            : "{\"issuer\":\"%1$s\",\"jwks_uri\":\"%1$s/keys\"}".formatted(address());
    exchange.getResponseHeaders().add("Content-Type", "application/json");
    exchange.sendResponseHeaders(up ? 200 : 503, body.getBytes(UTF_8).length);
    exchange.getResponseBody().write(body.getBytes(UTF_8));
    exchange.close();
  }

  /** Comes first, since the peer keeps the issuer's keys once it has them. */
  @Test
  @Order(1)
  void tokenHasTheRightsOfItsScopes() throws Exception {
    up = false;
    HttpResponse<String> early = with(token(key, "grapevine", "openid submit", 60));
    problem(early, 503, "issuer-unreachable", "Issuer is unreachable");
    assertThat(header(early, "Retry-After")).isEqualTo("5");
    up = true;

    String token = token(key, "grapevine", "openid submit", 60);
    assertThat(with(token).body())
        .isEqualTo("{\"name\":\"oidc:alice\",\"rights\":[\"metrics\",\"read\",\"submit\"]}");
    assertThat(submit(ECHO, "Authorization", "Bearer " + token).statusCode()).isEqualTo(202);
    assertThat(service.requests().getFirst().client()).isEqualTo("oidc:alice");
    assertThat(with(token(key, "grapevine", "openid", 60)).statusCode()).isEqualTo(403);
  }

  @Test
  void tokenForAnotherAudienceIsRefused() throws Exception {
    up = true;

    assertThat(with(token(key, "another-service", "admin", 60)).statusCode()).isEqualTo(401);
    assertThat(with(token(key, "grapevine", "admin", -3600)).statusCode()).isEqualTo(401);
    assertThat(with(token(otherKey, "grapevine", "admin", 60)).statusCode()).isEqualTo(401);
    problem(with("a.b.c"), 401, "unauthenticated", "Key needed");
    problem(get("/api/v1/session"), 401, "unauthenticated", "Key needed");
  }

  @ParameterizedTest
  @CsvSource({"JWT, 200", "at+jwt, 200", "application/at+JWT, 200", "logout+jwt, 401"})
  void tokenMustHaveTheTypeOfAnAccessToken(String type, int status) throws Exception {
    up = true;
    var header = new JOSEObjectType(type);

    assertThat(with(token(header, key, "grapevine", "read", 60)).statusCode()).isEqualTo(status);
    assertThat(with(token(header, key, "another", "read", 60)).statusCode()).isEqualTo(401);
    assertThat(with(token(header, key, "grapevine", "read", -3600)).statusCode()).isEqualTo(401);
  }

  @ParameterizedTest
  @NullAndEmptySource
  @ValueSource(strings = " ")
  void tokenThatNamesNoClientIsRefused(@Nullable String subject) throws Exception {
    up = true;

    HttpResponse<String> refused =
        with(sign(null, key, claims("grapevine", "read", 60).subject(subject)));

    problem(refused, 401, "unauthenticated", "Key needed");
    assertThat(refused.body()).contains("principal-claim-name").doesNotContain("access.key");
  }

  @Test
  void tokenThatNeverExpiresIsRefused() throws Exception {
    up = true;

    HttpResponse<String> refused =
        with(sign(null, key, claims("grapevine", "read", 60).expirationTime(null)));

    problem(refused, 401, "unauthenticated", "Key needed");
    assertThat(refused.body()).contains("lacks the claim exp");
  }

  private HttpResponse<String> with(String token) throws IOException, InterruptedException {
    return get("/api/v1/session", "Authorization", "Bearer " + token);
  }

  private static String token(RSAKey signer, String audience, String scope, int seconds)
      throws JOSEException {
    return token(null, signer, audience, scope, seconds);
  }

  private static String token(
      @Nullable JOSEObjectType type, RSAKey signer, String audience, String scope, int seconds)
      throws JOSEException {
    return sign(type, signer, claims(audience, scope, seconds));
  }

  private static JWTClaimsSet.Builder claims(String audience, String scope, int seconds) {
    return new JWTClaimsSet.Builder()
        .issuer(address())
        .subject("alice")
        .audience(audience)
        .claim("scope", scope)
        .expirationTime(Date.from(Instant.now().plusSeconds(seconds)));
  }

  private static String sign(
      @Nullable JOSEObjectType type, RSAKey signer, JWTClaimsSet.Builder claims)
      throws JOSEException {
    SignedJWT token =
        new SignedJWT(
            new JWSHeader.Builder(JWSAlgorithm.RS256).type(type).keyID("one").build(),
            claims.build());
    token.sign(new RSASSASigner(signer));
    return token.serialize();
  }
}
