package io.grapevine.network.membership;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.job.data.Digest;
import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.pnet.PreSharedKey;
import io.grapevine.membership.MemberList;
import java.util.List;

/**
 * The secret shared by the peers of a cluster. Each peer derives the same network key and founder
 * key from it, so it can act for the founder without coordination. See {@code
 * docs/develop/clusters.md} for the design.
 */
public final class ClusterSecret {

  /**
   * Minimum secret length. Invited machines know a key derived from the secret, and could
   * brute-force a short secret.
   */
  private static final int MIN_LENGTH = 32;

  private final byte[] bytes;

  /**
   * @param text a random string; surrounding whitespace is ignored
   * @throws MalformedException if it has fewer than {@value #MIN_LENGTH} characters
   */
  public ClusterSecret(String text) throws MalformedException {
    if (text.strip().length() < MIN_LENGTH) {
      throw new MalformedException("a secret needs at least " + MIN_LENGTH + " random characters");
    }
    bytes = text.strip().getBytes(UTF_8);
  }

  /** Returns the network key, which is included in invitations. It does not reveal the secret. */
  public PreSharedKey networkKey() throws MalformedException {
    return PreSharedKey.of(derive("network key").toBytes());
  }

  /** Returns the initial network state, encoded for a {@link MembershipStore}. */
  public byte[] firstState() throws MalformedException {
    return MembershipFile.format(
        NetworkState.of(
            List.of(networkKey()), MemberList.foundForDelegates(founder(), derive("founding"))));
  }

  KeyPair founder() {
    return KeyPair.fromSeed(derive("founder key").toBytes());
  }

  private Digest derive(String label) {
    return Digest.hmac(bytes, label.getBytes(UTF_8));
  }
}
