package io.grapevine.rest.access;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.rest.access.KeyAuthentication.Evidence;
import io.grapevine.storage.sql.Database;
import io.grapevine.testing.Databases;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The tokens and links of browsers, in an SQLite store. The clock stands still. */
class TokensTest {
  private static final String KEY = "ann-0123456789abcdefgh";

  @TempDir private Path data;
  private final Database database = Databases.temporary("service");
  private final LoginStore store = LoginStore.open(database);
  private Instant now = Instant.parse("2030-01-01T00:00:00Z");
  private Tokens tokens;
  private KeyAuthentication ann;

  @BeforeEach
  void start() {
    tokens = new Tokens(access(KEY), store, () -> now);
    ann = new KeyAuthentication(access(KEY).keys().getFirst(), Evidence.KEY, null);
  }

  @AfterEach
  void closeStore() {
    database.close();
  }

  @Test
  void linkWorksOnce() {
    String link = link(ann);

    assertThat(tokens.redeem(link)).map(KeyAuthentication::getName).hasValue("ann");
    assertThat(tokens.redeem(link)).isEmpty();
  }

  @Test
  void linkEndsAfterTenMinutesAndATokenAfterThirtyDays() {
    String link = link(ann);
    String token = tokens.token(ann);

    now = now.plus(Duration.ofMinutes(10));
    assertThat(tokens.redeem(link)).isEmpty();
    assertThat(tokens.redeem(token)).isPresent();

    now = now.plus(Duration.ofDays(30));
    assertThat(tokens.redeem(token)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void logoutWithAnyTokenEndsAllTokensAndLinksOfThatLogin(int loggingOut) {
    String first = tokens.token(ann);
    String second = derivedFrom(first);
    String third = derivedFrom(second);
    List<String> ofLogin = List.of(first, second, third, link(holderOf(third)));
    String ofAnotherLogin = tokens.token(ann);

    tokens.logOut(holderOf(ofLogin.get(loggingOut)));

    assertThat(ofLogin).allMatch(secret -> tokens.redeem(secret).isEmpty());
    assertThat(tokens.redeem(ofAnotherLogin)).isPresent();
  }

  @Test
  void derivedTokenDoesNotProlongItsLogin() {
    String first = tokens.token(ann);
    now = now.plus(Duration.ofDays(29));
    String second = derivedFrom(first);
    now = now.plus(Duration.ofDays(2));
    assertThat(tokens.redeem(second)).isEmpty();
  }

  @Test
  void tokenWorksOnlyWhereItsKeyIsUnchanged() {
    String token = tokens.token(ann);

    assertThat(new Tokens(access(KEY), store, () -> now).redeem(token)).isPresent();
    assertThat(new Tokens(access(KEY + "-new"), store, () -> now).redeem(token)).isEmpty();
  }

  @Test
  void tokensAndLinksEndWithTheirProcess() {
    String ofCommands = requireNonNull(tokens.forCommands());
    List<String> secrets = List.of(ofCommands, tokens.token(ann), link(ann));
    assertThat(tokens.redeem(ofCommands)).isPresent();

    Tokens restarted = new Tokens(access(KEY), LoginStore.open(database), () -> now);

    assertThat(secrets).allMatch(secret -> restarted.redeem(secret).isEmpty());
  }

  @Test
  void floodOfTokensEndsOnlyThoseOfTheSameKey() {
    String ofOwner = tokens.token(new KeyAuthentication(access(KEY).own(), Evidence.KEY, null));
    String first = tokens.token(ann);

    now = now.plusSeconds(1);
    for (int i = 0; i < LoginStore.MAX_PER_CLIENT; i++) {
      var _ = tokens.token(ann);
    }

    assertThat(tokens.redeem(first)).isEmpty();
    assertThat(tokens.redeem(ofOwner)).isPresent();
  }

  private Access access(String keyOfAnn) {
    var keys = Map.of("ann", new AccessProperties.Key(keyOfAnn, AccessLevel.SUBMIT));
    Path file = data.resolve("peer/access.key");
    return new Access(new AccessProperties(false, file, keys));
  }

  private KeyAuthentication holderOf(String secret) {
    return tokens.redeem(secret).orElseThrow();
  }

  private String link(KeyAuthentication client) {
    return tokens.link(client).substring("#login=".length());
  }

  /** The token that another device gets for a link which the holder of this token has made. */
  private String derivedFrom(String token) {
    return tokens.token(holderOf(link(holderOf(token))));
  }
}
