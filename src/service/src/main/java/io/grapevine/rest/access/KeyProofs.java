package io.grapevine.rest.access;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.coordination.channel.PeerHttp;
import io.grapevine.job.JobId;
import io.grapevine.job.data.Digest;
import io.grapevine.libp2p.peer.PeerId;
import jakarta.servlet.http.HttpServletRequest;
import java.security.MessageDigest;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.springframework.security.core.Authentication;
import org.springframework.security.web.authentication.preauth.PreAuthenticatedAuthenticationToken;

/**
 * Shows a requester that the peer which forwards a call has one of the requester's keys, without
 * sending the key. A proof is an HMAC of both peers and the job, so it is of no use to any other
 * peer, at any other peer, or for any other job.
 */
public record KeyProofs(PeerId requester, PeerId forwarder, JobId job) {
  /** The maximum number of proofs in one call. */
  public static final int MAX_COUNT = 16;

  /** The proof of the key that a client sent. This peer need not know the key. */
  public String ofKey(String key) {
    return ofDigest(Digest.of(key.getBytes(UTF_8)));
  }

  /** The proof of the key with this digest. */
  public String ofDigest(Digest key) {
    return proof(key, "");
  }

  /**
   * Creates proofs that vouch for a client, one with each administrator key of this peer.
   *
   * @param client its name; empty to act as the administrator
   */
  public List<String> ofAdministrators(Access access, String client) {
    return access.keys().stream()
        .filter(key -> key.right() == AccessLevel.ADMIN)
        .limit(MAX_COUNT)
        .map(key -> proof(key.digest(), client))
        .toList();
  }

  /**
   * Verifies the proofs of a forwarded call, and returns the local client that they identify; empty
   * if they match no key. If an administrator vouches for the client, the forwarder has checked the
   * client's rights.
   */
  public Optional<Authentication> check(Access access, HttpServletRequest call) {
    String client = Objects.requireNonNullElse(call.getHeader(PeerHttp.CLIENT), "");
    List<String> proofs =
        List.of(Objects.requireNonNullElse(call.getHeader(PeerHttp.PROOF), "").split(",", -1));
    for (Access.HashedKey key : access.keys()) {
      if (contains(proofs, proof(key.digest(), ""))) {
        return Optional.of(proven(key.name(), key.right(), key));
      }
      if (key.right() == AccessLevel.ADMIN && contains(proofs, proof(key.digest(), client))) {
        return Optional.of(proven(client, AccessLevel.SUBMIT, key));
      }
    }
    return Optional.empty();
  }

  /** The credentials of the result are the digest of the key whose proof was valid. */
  private static Authentication proven(String name, AccessLevel right, Access.HashedKey key) {
    return new PreAuthenticatedAuthenticationToken(name, key.digest(), right.authorities());
  }

  private static boolean contains(List<String> proofs, String wanted) {
    return proofs.stream()
        .limit(MAX_COUNT)
        .anyMatch(given -> MessageDigest.isEqual(wanted.getBytes(UTF_8), given.getBytes(UTF_8)));
  }

  private String proof(Digest key, String client) {
    String statement = "grapevine-proof %s %s %s %s".formatted(requester, forwarder, job, client);
    return Digest.hmac(key.toBytes(), statement.getBytes(UTF_8)).hex();
  }
}
