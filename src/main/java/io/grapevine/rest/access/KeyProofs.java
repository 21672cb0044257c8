package io.grapevine.rest.access;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.job.Bytes;
import io.grapevine.job.Digest;
import io.grapevine.job.JobId;
import io.grapevine.job.KeyedDigest;
import io.grapevine.libp2p.peer.PeerId;
import java.security.MessageDigest;
import java.util.List;
import java.util.Optional;
import org.springframework.security.core.Authentication;

/**
 * Shows a requester that the peer which forwards a call has one of the requester's keys, without
 * sending the key. A proof is an HMAC of both peers and the job, so it is of no use to any other
 * peer, at any other peer, or for any other job.
 */
public record KeyProofs(PeerId requester, PeerId forwarder, JobId job) {
  /** Most proofs of one call. */
  public static final int COUNT_MAX = 16;

  /** The proof of the key that a client sent. This peer need not know the key. */
  public String ofKey(String key) {
    return proof(Digest.of(key.getBytes(UTF_8)), "");
  }

  /**
   * Proofs that an administrator vouches for a client, one for each such key of this peer.
   *
   * @param client its name; empty to act as the administrator
   */
  public List<String> ofAdministrators(Access access, String client) {
    return access.keys().stream()
        .filter(key -> key.right() == Right.ADMIN)
        .limit(COUNT_MAX)
        .map(key -> proof(key.digest(), client))
        .toList();
  }

  /**
   * The client of this peer that the proofs show; empty if they fit none of its keys.
   *
   * @param client the name for which an administrator may have vouched. The forwarder has checked
   *     the rights of that client.
   */
  public Optional<Authentication> check(Access access, List<String> proofs, String client) {
    for (Access.HashedKey key : access.keys()) {
      if (contains(proofs, proof(key.digest(), ""))) {
        return Optional.of(Access.authenticated(key.name(), key.right()));
      }
      if (key.right() == Right.ADMIN && contains(proofs, proof(key.digest(), client))) {
        return Optional.of(Access.authenticated(client, Right.SUBMIT));
      }
    }
    return Optional.empty();
  }

  private static boolean contains(List<String> proofs, String wanted) {
    return proofs.stream()
        .limit(COUNT_MAX)
        .anyMatch(given -> MessageDigest.isEqual(wanted.getBytes(UTF_8), given.getBytes(UTF_8)));
  }

  private String proof(Digest key, String client) {
    String statement = "grapevine-proof %s %s %s %s".formatted(requester, forwarder, job, client);
    KeyedDigest proof = new KeyedDigest(Bytes.wrap(key.toBytes()));
    proof.add(Bytes.wrap(statement.getBytes(UTF_8)));
    return proof.finish().hex();
  }
}
