package io.grapevine.jvmlibp2p;

import com.google.protobuf.ByteString;
import identify.pb.IdentifyOuterClass;
import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.multiformats.Multiaddr;
import io.libp2p.core.Connection;
import io.libp2p.core.ConnectionHandler;
import io.libp2p.core.Host;
import io.libp2p.protocol.Identify;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.WeakHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Sends an Identify request on every new connection, because the library only answers such
 * requests. It also supplies our Identify response, so that it lists the bound ports instead of the
 * configured ones.
 */
final class IdentifyExchange implements ConnectionHandler {
  private static final String PROTOCOL_VERSION = "ipfs/0.1.0";
  private static final int MAX_ANSWER_SECONDS = 10;

  private final KeyPair keyPair;
  private final String agent;
  private final Map<Connection, String> agents = Collections.synchronizedMap(new WeakHashMap<>());
  private final Identify identify;

  IdentifyExchange(KeyPair keyPair, String agent) {
    this.keyPair = keyPair;
    this.agent = agent;
    this.identify = new Identify(message(List.of(), List.of()));
  }

  Identify protocol() {
    return identify;
  }

  /** Returns the remote's agent version, or an empty string if it is unknown. */
  String agent(Connection connection) {
    return agents.getOrDefault(connection, "");
  }

  /** Updates the addresses and protocols in our Identify response. */
  void refresh(Host host, List<Multiaddr> addresses) {
    List<String> protocols =
        host.getProtocols().stream()
            .flatMap(binding -> binding.getProtocolDescriptor().getAnnounceProtocols().stream())
            .distinct()
            .toList();
    identify.getProtocol().setIdMessage(message(addresses, protocols));
  }

  @Override
  public void handleConnection(Connection connection) {
    var asking = connection.muxerSession().createStream(List.of(identify));
    var _ =
        asking
            .getController()
            .thenCompose(controller -> controller.id())
            .orTimeout(MAX_ANSWER_SECONDS, TimeUnit.SECONDS)
            .thenAccept(answer -> agents.put(connection, answer.getAgentVersion()));
  }

  private IdentifyOuterClass.Identify message(List<Multiaddr> addresses, List<String> protocols) {
    IdentifyOuterClass.Identify.Builder message =
        IdentifyOuterClass.Identify.newBuilder()
            .setAgentVersion(agent)
            .setProtocolVersion(PROTOCOL_VERSION)
            .setPublicKey(ByteString.copyFrom(keyPair.publicKey().encoded()))
            .addAllProtocols(protocols);
    for (Multiaddr address : addresses) {
      message.addListenAddrs(ByteString.copyFrom(address.toBytes()));
    }
    return message.build();
  }
}
