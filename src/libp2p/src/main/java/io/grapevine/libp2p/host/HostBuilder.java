package io.grapevine.libp2p.host;

import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.pnet.PrivateNetwork;
import io.grapevine.libp2p.resources.AccessList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Configures a host; only the key pair is required. */
public final class HostBuilder {
  private @Nullable KeyPair keyPair;
  List<Multiaddr> listenAddresses = List.of();
  String agentVersion = "grapevine";
  HostConfig config = HostConfig.DEFAULT;
  HostObserver observer = HostObserver.NOOP;
  AccessList access = AccessList.ALL;
  PrivateNetwork network = PrivateNetwork.NONE;
  Relaying relaying = Relaying.NONE;

  HostBuilder() {}

  public HostBuilder keyPair(KeyPair identity) {
    this.keyPair = identity;
    return this;
  }

  /**
   * Where to listen: literal IP addresses with a TCP port, port 0 for any free one. Without
   * addresses the host only dials.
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

  /** The name of the software, as sent by Identify. */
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
   * Which peers and addresses may be connected, in both directions. A name is judged by each
   * address that it resolves to.
   */
  public HostBuilder access(AccessList allowed) {
    this.access = allowed;
    return this;
  }

  /** The private network that the host belongs to; none by default. */
  public HostBuilder network(PrivateNetwork members) {
    this.network = members;
    return this;
  }

  /**
   * The part in circuit relay; none by default. A host whose access list judges addresses takes
   * none, since a relay hides the address of the other end.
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
