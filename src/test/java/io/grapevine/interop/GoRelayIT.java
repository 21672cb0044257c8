package io.grapevine.interop;

/** {@link RelaySuite} with go-libp2p. */
class GoRelayIT extends RelaySuite {
  GoRelayIT() {
    super(PeerKind.GO);
  }
}
