package io.grapevine.libp2p.host;

import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.pnet.PrivateNetwork;
import io.grapevine.libp2p.resources.NetworkRange;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Configures a host; only the key pair is required. */
public final class HostBuilder {
  private @Nullable KeyPair keyPair;
  List<Multiaddr> listenAddresses = List.of();
  String agentVersion = "grapevine";
  HostConfig config = HostConfig.DEFAULT;
  HostObserver observer = HostObserver.NOOP;
  List<NetworkRange> deniedNetworks = List.of();
  PrivateNetwork network = PrivateNetwork.NONE;
  Relaying relaying = Relaying.NONE;

  HostBuilder() {}

  public HostBuilder keyPair(KeyPair identity) {
    this.keyPair = identity;
    return this;
  }

  /**
   * Sets the listen addresses, which must be literal IP addresses with a TCP port. Port 0 selects a
   * free port. A host without listen addresses only dials.
   *
   * @throws MalformedException if an address is of another kind
   */
  public HostBuilder listenAddresses(List<Multiaddr> addresses) throws MalformedException {
    for (Multiaddr address : addresses) {
      if (address.ip().isEmpty() || !address.isPlainTcp()) {
        throw new MalformedException("cannot listen on " + address + ": need /ip4|ip6/…/tcp/…");
      }
    }
    this.listenAddresses = List.copyOf(addresses);
    return this;
  }

  /** Sets the agent version that is sent by Identify. */
  public HostBuilder agentVersion(String name) {
    this.agentVersion = name;
    return this;
  }

  public HostBuilder config(HostConfig limits) {
    this.config = limits;
    return this;
  }

  public HostBuilder observer(HostObserver counters) {
    this.observer = counters;
    return this;
  }

  /**
   * Sets the addresses that may neither connect nor be dialled. For a DNS name, each resolved
   * address is checked.
   */
  public HostBuilder deniedNetworks(List<NetworkRange> ranges) {
    this.deniedNetworks = List.copyOf(ranges);
    return this;
  }

  /** The private network that the host belongs to; none by default. */
  public HostBuilder network(PrivateNetwork members) {
    this.network = members;
    return this;
  }

  /**
   * Sets the host's role in circuit relay, which is {@code NONE} by default. Relaying is disabled
   * if any network is denied, because a relay hides the remote address.
   */
  public HostBuilder relaying(Relaying part) {
    this.relaying = part;
    return this;
  }

  public Host build() {
    if (keyPair == null) {
      throw new IllegalStateException("a host needs a key pair");
    }
    return new Host(this, keyPair);
  }
}
