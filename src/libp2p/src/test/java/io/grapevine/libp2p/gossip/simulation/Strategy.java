package io.grapevine.libp2p.gossip.simulation;

/** The behaviour of an attacker. All attackers GRAFT every connected peer. */
enum Strategy {
  /** Takes a place in meshes and forwards nothing. */
  SILENT,
  /** The same, and advertises messages every second that it never sends. */
  PROMISER,
  /** The same as silent, and GRAFTs every peer again every second, also inside the back-off. */
  SPAMMER,
  /** The same as silent, and sends two messages with wrong signatures every second. */
  FORGER,
  /** Forwards everything until the attack begins, and is silent from then on. */
  COVERT
}
