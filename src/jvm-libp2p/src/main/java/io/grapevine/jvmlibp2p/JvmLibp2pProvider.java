package io.grapevine.jvmlibp2p;

import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.network.PeerNetwork;
import io.grapevine.network.StackProvider;
import java.io.IOException;

/** The entry point of the adapter, which {@code grapevine.network.stack=jvm-libp2p} selects. */
public final class JvmLibp2pProvider implements StackProvider {
  @Override
  public PeerNetwork start(KeyPair identity, Addresses addresses, String agent) throws IOException {
    return JvmLibp2pNetwork.start(identity, addresses, agent);
  }
}
