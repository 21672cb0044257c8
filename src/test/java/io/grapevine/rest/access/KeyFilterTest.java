package io.grapevine.rest.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.coordination.PeerHttp;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.rest.access.KeyAuthentication.Evidence;
import io.grapevine.testing.FakeCoordinationService.Peers;
import java.io.IOException;
import java.io.InputStream;
import java.net.SocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.mock.web.MockFilterChain;
import org.springframework.mock.web.MockHttpServletRequest;
import org.springframework.mock.web.MockHttpServletResponse;
import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.security.oauth2.server.resource.authentication.JwtAuthenticationConverter;

/** Tokens, links and guesses at peers that ask each other directly. The clock stands still. */
class KeyFilterTest {
  private static final String SHORT = "short-0123456789";
  private static final String LONG = "0123456789abcdef0123456789abcdef";
  private static final String HERE = "127.0.0.1";

  @TempDir private Path data;

  private final Map<PeerId, Machine> running = new HashMap<>();
  private Instant now = Instant.parse("2030-01-01T00:00:00Z");

  @AfterEach
  void forgetTheClient() {
    SecurityContextHolder.clearContext();
  }

  @Test
  void tokensAndLinksDieWithTheirPeer() throws Exception {
    Machine before = new Machine(1, SHORT);
    String ofCommands = Objects.requireNonNull(before.tokens.forCommands());
    List<String> secrets = List.of(ofCommands, before.token(), before.link());
    assertThat(before.status(ofCommands, HERE)).isEqualTo(200);

    Machine after = new Machine(1, SHORT);

    for (String secret : secrets) {
      assertThat(after.status(secret, HERE)).isEqualTo(401);
    }
  }

  @Test
  void linkEndsAfterTenMinutes() throws Exception {
    Machine peer = new Machine(1, SHORT);
    String link = peer.link();
    now = now.plus(Tokens.LINK_LIFE);

    assertThat(peer.status(link, HERE)).isEqualTo(401);
  }

  @Test
  void floodOfTokensEndsOnlyThoseOfTheSameKey() {
    Machine peer = new Machine(1, SHORT);
    String ofOwner = peer.tokens.token(peer.access.own());
    String first = peer.token();
    for (int i = 0; i < Tokens.PER_KEY_MAX; i++) {
      peer.token();
    }

    assertThat(peer.tokens.redeem(Tokens.digest(first))).isEmpty();
    assertThat(peer.tokens.redeem(Tokens.digest(ofOwner)))
        .map(it -> it.evidence)
        .hasValue(Evidence.TOKEN);
  }

  @Test
  void tokenWorksAtAReplicaWhileItsIssuerRunsAndALinkWorksOnceAmongAll() throws Exception {
    Machine issuer = new Machine(1, SHORT);
    Machine replica = new Machine(2, SHORT);
    String token = issuer.token();
    String link = issuer.link();

    assertThat(replica.status(token, HERE)).isEqualTo(200);
    assertThat(replica.status(link, HERE)).isEqualTo(200);
    assertThat(replica.status(link, HERE)).isEqualTo(401);
    assertThat(issuer.status(link, HERE)).isEqualTo(401);

    running.remove(issuer.id);
    now = now.plus(ReplicaTokens.CACHE_TIME);
    assertThat(replica.status(token, HERE)).isEqualTo(401);
  }

  @Test
  void memberWithoutTheKeyCannotVouchForAToken() throws Exception {
    Machine victim = new Machine(1, SHORT);
    Machine member = new Machine(2, LONG);

    assertThat(victim.status(member.token(), HERE)).isEqualTo(401);
  }

  @Test
  void guesserLearnsNothingBeyondItsTurnsAndLocksOutNoKeyInUse() throws Exception {
    Machine peer = new Machine(1, SHORT);
    assertThat(peer.status(SHORT, HERE)).isEqualTo(200);
    for (String address : List.of("127.0.0.2", "192.0.2.1", "2001:db8::1")) {
      peer.useUpTurns(address);
    }

    assertThat(peer.status("wrong-0123456789", HERE)).isEqualTo(503);
    assertThat(peer.status(SHORT, "192.0.2.1")).isEqualTo(503);
    assertThat(peer.status(SHORT, "2001:db8::2")).isEqualTo(503);
    assertThat(peer.status(SHORT, HERE)).isEqualTo(200);
    assertThat(peer.status(SHORT, "192.0.2.2")).isEqualTo(200);
    for (String unguessable : List.of("" + peer.access.ownKey(), peer.token())) {
      assertThat(peer.status(unguessable, "192.0.2.1")).isEqualTo(200);
    }
  }

  @Test
  void wrongKeysUseUpTheBurstAndThenWaitLongerEachTime() throws Exception {
    Machine peer = new Machine(1, LONG);
    for (int i = 0; i < GuessLimit.BURST; i++) {
      assertThat(peer.status("guess-" + i, HERE)).isEqualTo(401);
    }

    assertThat(peer.guesses.book(HERE, Tokens.digest("a"))).hasValue(GuessLimit.INTERVAL);
    assertThat(peer.guesses.book(HERE, Tokens.digest("b")))
        .hasValue(GuessLimit.INTERVAL.multipliedBy(2));
    peer.useUpTurns(HERE);
    assertThat(peer.status(LONG, HERE)).isEqualTo(200);
  }

  /** A peer with one configured key. */
  private final class Machine implements PeerHttp {
    final PeerId id;
    final Access access;
    final Tokens tokens;
    final ReplicaTokens replicas;
    final GuessLimit guesses = new GuessLimit(() -> now);
    final KeyFilter filter;

    Machine(int number, String key) {
      id = Peers.numbered(number);
      var keys = Map.of("ann", new AccessProperties.Key(key, Right.SUBMIT, null));
      Path file = data.resolve(number + "/access.key");
      access = new Access(new AccessProperties(false, false, file, keys), false, false);
      tokens = new Tokens(access, id, () -> now);
      replicas = new ReplicaTokens(access, tokens, this, id, () -> now);
      var check = new KeyCheck(access, null, new JwtAuthenticationConverter());
      var problems = new AccessProblems(new AccessRules(List.of()));
      filter = new KeyFilter(access, id, check, replicas, guesses, (_, _) -> false, problems);
      running.put(id, this);
    }

    String token() {
      return tokens.token(access.keys().getFirst());
    }

    String link() {
      return tokens.link(access.keys().getFirst()).substring("#login=".length());
    }

    void useUpTurns(String address) {
      while (guesses.book(address, Tokens.digest("wrong")).isPresent()) {}
    }

    /** The status of a login, which accepts all kinds of secret. */
    int status(String secret, String address) throws Exception {
      var request = new MockHttpServletRequest("POST", SessionController.TOKENS);
      request.setServletPath(SessionController.TOKENS);
      request.setRemoteAddr(address);
      request.addHeader("Authorization", "Bearer " + secret);
      var response = new MockHttpServletResponse();
      filter.doFilter(request, response, new MockFilterChain());
      return response.getStatus();
    }

    @Override
    public Response call(
        PeerId peer, String method, String target, Map<String, String> headers, Duration limit)
        throws IOException {
      Machine called = running.get(peer);
      if (called == null) {
        throw new IOException(peer + " is off");
      }
      var request = new MockHttpServletRequest();
      request.addHeader(CALLER, id.toString());
      request.setParameter("token", target.substring(target.indexOf('=') + 1));
      var response = new MockHttpServletResponse();
      called.replicas.answer(request, response);
      Map<String, String> proof = Map.of(PROOF, String.valueOf(response.getHeader(PROOF)));
      return new Response(response.getStatus(), proof, InputStream.nullInputStream(), () -> {});
    }

    @Override
    public void serve(Supplier<SocketAddress> server, String contextPath) {}
  }
}
