package io.grapevine.service.doctor;

import io.grapevine.coordination.monitoring.Finding;
import io.grapevine.libp2p.host.Swarm;
import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.peer.PeerId;
import java.util.List;

/**
 * Reports the bootstrap peers that are not connected. It replaces {@link NetworkCheck} on
 * jvm-libp2p, which does not report why a dial failed.
 *
 * @param bootstrap the configured addresses, each with a peer id
 */
record BootstrapCheck(Swarm host, List<Multiaddr> bootstrap) implements Finding.Check {

  @Override
  public List<Finding> examine() {
    List<Finding> missing =
        bootstrap.stream().filter(this::isMissing).map(BootstrapCheck::warning).toList();
    return missing.isEmpty()
        ? List.of(Finding.ok("network", "No bootstrap peer is missing."))
        : missing;
  }

  private boolean isMissing(Multiaddr address) {
    return PeerId.at(address)
        .filter(peer -> !peer.equals(host.peerId()) && !host.isConnected(peer))
        .isPresent();
  }

  private static Finding warning(Multiaddr address) {
    return Finding.warning(
        "bootstrap",
        "The peer at %s is not connected.".formatted(address),
        "Check that it is running, that it still has this address and id, and that its network is"
            + " open.");
  }
}
