package io.grapevine.interop;

/** {@link RelaySuite} with js-libp2p. */
class JsRelayIT extends RelaySuite {
  JsRelayIT() {
    super(PeerKind.JS);
  }
}
