package io.grapevine.network.membership;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.job.data.Digest;
import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.pnet.PreSharedKey;
import io.grapevine.membership.MemberList;
import java.util.List;

/**
 * The secret that the peers of a cluster share. Each derives the same network from it, and so can
 * act for the founder without asking any other. {@code docs/develop/clusters.md} has the design.
 */
public final class ClusterSecret {

  /**
   * An invited machine knows a value that is derived from the secret, and could guess a short one.
   */
  private static final int MIN_LENGTH = 32;

  private final byte[] bytes;

  /**
   * @param text any random text; white space around it is ignored
   * @throws MalformedException if it has fewer than {@value #MIN_LENGTH} characters
   */
  public ClusterSecret(String text) throws MalformedException {
    if (text.strip().length() < MIN_LENGTH) {
      throw new MalformedException("a secret needs at least " + MIN_LENGTH + " random characters");
    }
    bytes = text.strip().getBytes(UTF_8);
  }

  /** The key that invitations hold. It does not reveal the secret. */
  public PreSharedKey networkKey() throws MalformedException {
    return PreSharedKey.of(derive("network key").toBytes());
  }

  /** The first state of the network, for a {@link MembershipStore}. */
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
