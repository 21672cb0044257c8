package io.grapevine.rest.access;

import io.grapevine.coordination.PeerHttp;
import io.grapevine.job.Digest;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.limits.BoundedMap;
import io.grapevine.rest.access.Access.HashedKey;
import io.grapevine.rest.access.KeyAuthentication.Evidence;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Lets the {@link Tokens} of one peer work at its replicas, since a load balancer sends each call
 * of the page to any of them.
 *
 * <p>The replica asks the issuer about the digest of the token, much as in OAuth's token
 * introspection (RFC 7662). The issuer answers with a {@linkplain KeyProofs proof} of the key that
 * the token stands for. So a member that lacks the key cannot vouch for a token, and a token still
 * dies with its issuer, at most ten seconds later. Safe for use by many threads.
 */
final class ReplicaTokens {
  /** Served to peers only, and therefore not in the contract. */
  static final String PATH = "/api/v1/session/introspection";

  static final Duration CACHE_TIME = Duration.ofSeconds(10);

  private static final Duration WAIT_MAX = Duration.ofSeconds(5);

  private final Access access;
  private final Tokens tokens;
  private final PeerHttp peers;
  private final PeerId self;
  private final InstantSource clock;
  private final Map<Digest, Confirmed> cache = Collections.synchronizedMap(new BoundedMap<>(1024));

  /**
   * Limits the questions about tokens that were never confirmed, since strangers can cause them.
   */
  private final Semaphore firstQuestions = new Semaphore(8, true);

  private record Confirmed(HashedKey key, Instant until) {}

  ReplicaTokens(Access access, Tokens tokens, PeerHttp peers, PeerId self, InstantSource clock) {
    this.access = access;
    this.tokens = tokens;
    this.peers = peers;
    this.self = self;
    this.clock = clock;
    peers.serveList(PATH);
  }

  /** The client of a token or link of any peer; empty if its issuer does not confirm it. */
  Optional<KeyAuthentication> redeem(PeerId issuer, String secret) {
    Digest digest = Tokens.digest(secret);
    if (issuer.equals(self) || !access.hasConfiguredKeys()) {
      return tokens.redeem(digest);
    }
    Confirmed known = cache.get(digest);
    if (known != null && clock.instant().isBefore(known.until())) {
      return Optional.of(new KeyAuthentication(known.key(), Evidence.TOKEN));
    }
    Optional<HashedKey> key = known == null ? askFirst(issuer, digest) : ask(issuer, digest);
    if (key.isEmpty() || Tokens.isLink(secret)) {
      cache.remove(digest);
      return key.map(one -> new KeyAuthentication(one, Evidence.LINK));
    }
    cache.put(digest, new Confirmed(key.get(), clock.instant().plus(CACHE_TIME)));
    return Optional.of(new KeyAuthentication(key.get(), Evidence.TOKEN));
  }

  private Optional<HashedKey> askFirst(PeerId issuer, Digest token) {
    try {
      if (firstQuestions.tryAcquire(WAIT_MAX.toMillis(), TimeUnit.MILLISECONDS)) {
        try {
          return ask(issuer, token);
        } finally {
          firstQuestions.release();
        }
      }
    } catch (InterruptedException stopping) {
      Thread.currentThread().interrupt();
    }
    return Optional.empty();
  }

  private Optional<HashedKey> ask(PeerId issuer, Digest token) {
    KeyProofs proofs = proofs(self, issuer, token);
    try (PeerHttp.Response answer =
        peers.call(issuer, "GET", PATH + "?token=" + token.hex(), Map.of(), WAIT_MAX)) {
      String proof = answer.headers().getOrDefault(PeerHttp.PROOF, "");
      return access.keys().stream().filter(key -> proofs.isOf(key.digest(), proof)).findFirst();
    } catch (IOException issuerIsOff) {
      return Optional.empty();
    }
  }

  /** Answers the question of a replica. */
  void answer(HttpServletRequest request, HttpServletResponse response) throws IOException {
    PeerId replica = PeerId.parse(request.getHeader(PeerHttp.CALLER));
    String hex = String.valueOf(request.getParameter("token"));
    if (hex.matches("[0-9a-f]{64}")) {
      Digest token = new Digest(hex);
      tokens
          .redeem(token)
          .map(client -> proofs(replica, self, token).ofDigest(client.key.digest()))
          .ifPresent(proof -> response.setHeader(PeerHttp.PROOF, proof));
    }
    response.setStatus(HttpServletResponse.SC_NO_CONTENT);
  }

  private static KeyProofs proofs(PeerId replica, PeerId issuer, Digest token) {
    return new KeyProofs(replica, issuer, "token:" + token.hex());
  }
}
