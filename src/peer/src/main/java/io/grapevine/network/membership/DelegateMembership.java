package io.grapevine.network.membership;

import io.grapevine.coordination.directory.PeerNames;
import io.grapevine.libp2p.host.Host;
import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.membership.MembershipException;
import java.io.IOException;
import java.time.InstantSource;
import java.util.Arrays;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Membership for peers that share one member list through a common store. They all sign with the
 * founder's key, and each shows other peers a signed statement to prove that it acts for the
 * founder, as a <em>delegate</em>.
 */
abstract sealed class DelegateMembership extends ListedMembership
    permits ApplicationMembership, ClusterMembership {
  private static final Logger LOG = LoggerFactory.getLogger(DelegateMembership.class);

  private final MembershipStore store;

  /** The state that {@link #refresh} read most recently. */
  private byte[] refreshed = new byte[0];

  DelegateMembership(KeyPair founder, MembershipStore store, InstantSource clock)
      throws IOException {
    super(founder, MembershipFile.parse(store.read()), store, clock);
    this.store = store;
  }

  @Override
  public void serve(Host host, PeerNames known) {
    delegates.put(host.peerId(), state().list().delegate(identity, host.peerId()));
    super.serve(host, known);
  }

  @Override
  public synchronized void refresh() {
    try {
      byte[] stored = store.read();
      if (!Arrays.equals(stored, refreshed)) {
        NetworkState next = MembershipFile.parse(stored);
        apply(next.withList(state().list().with(next.list().statements())));
        refreshed = stored;
      }
    } catch (IOException unreadable) {
      LOG.debug(
          "Failed to read the member list from the store; keeping the current list", unreadable);
    }
  }

  @Override
  public void appoint(PeerId peer) throws MembershipException {
    throw new MembershipException(
        "Administrators cannot be appointed here. Only the application's or cluster's own peers can"
            + " be administrators.");
  }
}
