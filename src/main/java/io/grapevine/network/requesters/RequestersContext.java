package io.grapevine.network.requesters;

import io.grapevine.coordination.HandOverStore;
import io.grapevine.coordination.OtherRequesters;
import io.grapevine.coordination.PeerNames;
import io.grapevine.libp2p.host.Host;
import io.grapevine.libp2p.peer.PeerId;
import java.time.InstantSource;

/** What the parts of this package share. */
record RequestersContext(
    Host host,
    RequestersConfig config,
    OtherRequesters.Local local,
    HandOverStore store,
    PeerNames names,
    Contacts contacts,
    HandOverChains chains,
    InstantSource clock) {
  PeerId self() {
    return host.peerId();
  }
}
