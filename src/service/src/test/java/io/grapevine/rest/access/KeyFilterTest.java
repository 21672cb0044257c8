package io.grapevine.rest.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.storage.sql.Database;
import io.grapevine.testing.Databases;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.mock.web.MockFilterChain;
import org.springframework.mock.web.MockHttpServletRequest;
import org.springframework.mock.web.MockHttpServletResponse;
import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.security.oauth2.server.resource.authentication.JwtAuthenticationConverter;

/** Guesses of keys. The clock stands still. */
class KeyFilterTest {
  private static final String SHORT = "short-0123456789";
  private static final String LONG = "0123456789abcdef0123456789abcdef";
  private static final String HERE = "127.0.0.1";

  @TempDir private Path data;
  private final Database database = Databases.temporary("service");
  private final Instant now = Instant.parse("2030-01-01T00:00:00Z");

  @AfterEach
  void forgetTheClient() {
    database.close();
    SecurityContextHolder.clearContext();
  }

  @Test
  void keyGuessingIsRateLimitedPerAddressWithoutLockingOutKeysInUse() throws Exception {
    Machine peer = new Machine(SHORT);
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
    Machine peer = new Machine(LONG);
    for (int i = 0; i < GuessLimit.BURST; i++) {
      assertThat(peer.status("guess-" + i, HERE)).isEqualTo(401);
    }

    assertThat(peer.guesses.reserve(HERE, Tokens.digest("a"))).hasValue(GuessLimit.INTERVAL);
    assertThat(peer.guesses.reserve(HERE, Tokens.digest("b")))
        .hasValue(GuessLimit.INTERVAL.multipliedBy(2));
    peer.useUpTurns(HERE);
    assertThat(peer.status(LONG, HERE)).isEqualTo(200);
  }

  /** A peer with one configured key. */
  private final class Machine {
    final Access access;
    final Tokens tokens;
    final GuessLimit guesses = new GuessLimit(() -> now);
    final KeyFilter filter;

    Machine(String key) {
      var keys = Map.of("ann", new AccessProperties.Key(key, AccessLevel.SUBMIT));
      Path file = data.resolve("peer/access.key");
      access = new Access(new AccessProperties(false, file, keys));
      tokens = new Tokens(access, LoginStore.open(database), () -> now);
      var check = new KeyCheck(access, null, new JwtAuthenticationConverter());
      var problems = new AccessProblems(new AccessRules(Map::of));
      filter = new KeyFilter(access, check, tokens, guesses, problems);
    }

    String token() {
      return tokens.token(
          new KeyAuthentication(access.keys().getFirst(), KeyAuthentication.Evidence.KEY, null));
    }

    void useUpTurns(String address) {
      while (guesses.reserve(address, Tokens.digest("wrong")).isPresent()) {}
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
  }
}
