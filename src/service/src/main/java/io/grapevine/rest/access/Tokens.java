package io.grapevine.rest.access;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNullElse;

import io.grapevine.job.data.Digest;
import io.grapevine.rest.access.Access.HashedKey;
import io.grapevine.rest.access.KeyAuthentication.Evidence;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HexFormat;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Issues and verifies the tokens that clients use instead of keys.
 *
 * <p>A client on loopback cannot verify who listens on the port: while the peer restarts, any local
 * program can bind it. So instead of a key, the web UI and the command line send a token with the
 * same rights. The command line reads its token from a file, and that token is valid only until
 * this process exits. A browser gets its token in exchange for the code in a login link. The code
 * works only once, so the browser history contains no usable credential.
 *
 * <p>Browser tokens are kept in the {@link LoginStore}, so they work on every requester that has
 * the same store and the same key. A logged-in browser can create a link for another device. All
 * tokens derived in this way belong to one <em>login</em>. They all become invalid when any of them
 * is used to log out, or when the original token expires. This class is thread-safe.
 */
public final class Tokens {
  static final Duration LINK_LIFE = Duration.ofMinutes(10);
  static final Duration TOKEN_LIFE = Duration.ofDays(30);

  private static final String TOKEN = "token~";
  private static final String LINK = "link~";
  private static final Pattern FORM = Pattern.compile("(token|link)~[0-9a-f]{32}");
  private static final SecureRandom RANDOM = new SecureRandom();

  private final Access access;
  private final LoginStore store;
  private final InstantSource clock;
  private final String forCommands = generate(TOKEN);

  Tokens(Access access, LoginStore store, InstantSource clock) {
    this.access = access;
    this.store = store;
    this.clock = clock;
  }

  /** The token for the command line, or null if the API is open. */
  public @Nullable String forCommands() {
    return access.isOpen() ? null : forCommands;
  }

  /** The URL fragment of a login link for the peer's generated key; empty if the API is open. */
  public String ownLink() {
    return access.isOpen() ? "" : link(new KeyAuthentication(access.own(), Evidence.KEY, null));
  }

  /** The URL fragment of a single-use login link that is valid for ten minutes. */
  String link(KeyAuthentication client) {
    return "#login=" + issue(LINK, client, LINK_LIFE);
  }

  /** Issues a token for a browser. */
  String token(KeyAuthentication client) {
    return issue(TOKEN, client, TOKEN_LIFE);
  }

  private String issue(String kind, KeyAuthentication client, Duration life) {
    String secret = generate(kind);
    HashedKey key = client.key;
    Instant end = clock.instant().plus(life);
    store.add(
        new LoginStore.Token(digest(secret), seal(secret, key), key.name(), client.login, end));
    return secret;
  }

  private static String generate(String kind) {
    byte[] secret = new byte[16];
    RANDOM.nextBytes(secret);
    return kind + HexFormat.of().formatHex(secret);
  }

  /** Logs a browser out. This has no effect on a key or on the command line's token. */
  void logOut(KeyAuthentication client) {
    if (client.login != null) {
      var _ = store.remove(client.login);
    }
  }

  /**
   * Authenticates a token or link code, and consumes the link. Returns empty if it is unknown,
   * expired or revoked.
   */
  Optional<KeyAuthentication> redeem(String secret) {
    Digest id = digest(secret);
    if (id.equals(digest(forCommands))) {
      return Optional.of(new KeyAuthentication(access.own(), Evidence.TOKEN, null));
    }
    LoginStore.Token token = findValid(id).orElse(null);
    if (token == null || (token.login() != null && findValid(token.login()).isEmpty())) {
      return Optional.empty();
    }
    Optional<HashedKey> key =
        access.keys().stream().filter(one -> seal(secret, one).equals(token.seal())).findFirst();
    return isLink(secret)
        ? key.filter(_ -> store.remove(id))
            .map(one -> new KeyAuthentication(one, Evidence.LINK, token.login()))
        : key.map(
            one ->
                new KeyAuthentication(one, Evidence.TOKEN, requireNonNullElse(token.login(), id)));
  }

  private Optional<LoginStore.Token> findValid(Digest id) {
    return store.find(id).filter(token -> clock.instant().isBefore(token.expiresAt()));
  }

  /** Whether the text has the format of a token or link code, as opposed to a key. */
  static boolean isToken(String text) {
    return FORM.matcher(text).matches();
  }

  static boolean isLink(String text) {
    return text.startsWith(LINK);
  }

  static Digest digest(String secret) {
    return Digest.of(secret.getBytes(UTF_8));
  }

  private static Digest seal(String secret, HashedKey key) {
    return digest(secret + " " + key.name() + " " + key.digest().hex());
  }
}
