package io.grapevine.jvmlibp2p;

import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.multiformats.Multiaddr;
import io.libp2p.core.Host;
import io.libp2p.core.crypto.PrivKey;
import io.libp2p.core.dsl.Builder;
import io.libp2p.core.dsl.BuilderJKt;
import io.libp2p.core.mux.StreamMuxerProtocol;
import java.util.List;

/**
 * Builds jvm-libp2p hosts. The library's defaults are overridden, because they would generate a new
 * ECDSA identity and use mplex, which has no flow control.
 */
final class Hosts {
  /**
   * Maximum number of bytes that Yamux may buffer per connection. Each stream's {@link SendGate} is
   * stricter.
   */
  private static final int MAX_UNSENT = 64 << 20;

  /** Maximum number of unacknowledged streams per connection. */
  private static final int MAX_UNANSWERED = 256;

  private Hosts() {}

  static Host build(
      KeyPair keyPair,
      List<Multiaddr> listen,
      IdentifyExchange identifyExchange,
      Gossiping gossiping) {
    PrivKey identity = Translations.privateKey(keyPair);
    return BuilderJKt.hostJ(
        Builder.Defaults.Standard,
        builder -> {
          builder.getIdentity().setFactory(() -> identity);
          builder.getMuxers().add(StreamMuxerProtocol.getYamux(MAX_UNSENT, MAX_UNANSWERED));
          builder.getDebug().getMuxFramesHandler().addHandler(FrameWatch::install);
          builder.getProtocols().add(identifyExchange.protocol());
          builder.getProtocols().add(gossiping.protocol());
          builder.getConnectionHandlers().add(identifyExchange);
          listen.forEach(address -> builder.getNetwork().listen(address.toString()));
        });
  }
}
