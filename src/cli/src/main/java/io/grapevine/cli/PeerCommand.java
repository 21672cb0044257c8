package io.grapevine.cli;

import java.util.concurrent.Callable;

/** A command that calls the REST API of a peer. */
abstract class PeerCommand implements Callable<Integer> {
  final Terminal terminal;
  final PeerClient peer;

  PeerCommand(Terminal terminal, PeerClient peer) {
    this.terminal = terminal;
    this.peer = peer;
  }
}
