package io.grapevine.rest.access;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.job.Digest;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.limits.BoundedMap;
import io.grapevine.rest.access.Access.HashedKey;
import io.grapevine.rest.access.KeyAuthentication.Evidence;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Stand-ins for keys, which exist in the memory of this process only.
 *
 * <p>A client on loopback cannot tell who listens on the port: while the peer restarts, any program
 * of the machine can take it. So the page and the commands never send a key, but a token that has
 * the rights of one. Whoever gets the port gets only a token that has died with the peer.
 *
 * <p>The commands read their token from a file of the peer. A browser gets one for the code of a
 * login link, which works once, so that the browser's history holds nothing of value. Tokens and
 * codes have the form {@code token~ISSUER~SECRET} and {@code link~ISSUER~SECRET}; {@link
 * ReplicaTokens} uses the id of the issuer. Safe for use by many threads.
 */
public final class Tokens {
  /** Most tokens and links of one key. A further one ends the one that was used longest ago. */
  static final int PER_KEY_MAX = 256;

  static final Duration LINK_LIFE = Duration.ofMinutes(10);

  private static final String TOKEN = "token~";
  private static final String LINK = "link~";
  private static final SecureRandom RANDOM = new SecureRandom();

  private final Access access;
  private final PeerId self;
  private final InstantSource clock;
  private final String forCommands;

  /** For each key, the ends of its tokens and links by their digests. */
  private final Map<HashedKey, BoundedMap<Digest, Instant>> issued = new HashMap<>();

  Tokens(Access access, PeerId self, InstantSource clock) {
    this.access = access;
    this.self = self;
    this.clock = clock;
    forCommands = generate(TOKEN);
  }

  /** The token of the commands and of the Python package; null if clients need no key. */
  public @Nullable String forCommands() {
    return access.isOpen() ? null : forCommands;
  }

  /** What follows the address of the page in a login link for the peer's own key; may be empty. */
  public String ownLink() {
    return access.isOpen() ? "" : link(access.own());
  }

  /** What follows the address of the page in a link that logs in once, within ten minutes. */
  String link(HashedKey key) {
    return "#login=" + issue(LINK, key, clock.instant().plus(LINK_LIFE));
  }

  /** A token that works until the peer stops, or until it is {@linkplain #revoke revoked}. */
  String token(HashedKey key) {
    return issue(TOKEN, key, Instant.MAX);
  }

  private synchronized String issue(String kind, HashedKey key, Instant end) {
    String secret = generate(kind);
    issued.computeIfAbsent(key, _ -> new BoundedMap<>(PER_KEY_MAX)).put(digest(secret), end);
    return secret;
  }

  private String generate(String kind) {
    byte[] secret = new byte[16];
    RANDOM.nextBytes(secret);
    return kind + self + "~" + HexFormat.of().formatHex(secret);
  }

  synchronized void revoke(String token) {
    issued.values().forEach(all -> all.remove(digest(token)));
  }

  /** The client of a token or link with this digest. A link is used up by this call. */
  synchronized Optional<KeyAuthentication> redeem(Digest digest) {
    if (!access.isOpen() && digest.equals(digest(forCommands))) {
      return Optional.of(new KeyAuthentication(access.own(), Evidence.TOKEN));
    }
    for (var ofKey : issued.entrySet()) {
      Instant end = ofKey.getValue().remove(digest);
      if (Objects.equals(end, Instant.MAX)) {
        ofKey.getValue().put(digest, Instant.MAX);
        return Optional.of(new KeyAuthentication(ofKey.getKey(), Evidence.TOKEN));
      } else if (end != null && clock.instant().isBefore(end)) {
        return Optional.of(new KeyAuthentication(ofKey.getKey(), Evidence.LINK));
      }
    }
    return Optional.empty();
  }

  /** The peer that a token or a link names as its issuer; empty for any other text. */
  static Optional<PeerId> issuerOf(String text) {
    String[] parts = text.split("~", -1);
    return parts.length == 3 && (isLink(text) || text.startsWith(TOKEN))
        ? PeerId.ofText(parts[1])
        : Optional.empty();
  }

  static boolean isLink(String text) {
    return text.startsWith(LINK);
  }

  static Digest digest(String secret) {
    return Digest.of(secret.getBytes(UTF_8));
  }
}
