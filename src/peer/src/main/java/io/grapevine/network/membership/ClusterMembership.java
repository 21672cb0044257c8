package io.grapevine.network.membership;

import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.membership.MembershipException;
import java.io.IOException;
import java.time.InstantSource;
import java.util.List;

/** Membership for a cluster peer, which derives the founder's key from a {@link ClusterSecret}. */
final class ClusterMembership extends DelegateMembership {
  ClusterMembership(ClusterSecret secret, MembershipStore store, InstantSource clock)
      throws IOException {
    super(secret.founder(), store, clock);
  }

  /** Always fails, because a container's address is not reachable from outside its cluster. */
  @Override
  List<Multiaddr> defaultOutsideAddresses() throws MembershipException {
    throw new MembershipException(
        "This cluster has no external address to put in an invitation. Set"
            + " joinService.enabled and joinService.host with Helm, GRAPEVINE_JOIN_HOST with"
            + " Compose, or else grapevine.network.outside-addresses.");
  }
}
