package io.grapevine.cli.common;

import java.util.concurrent.Callable;

/** A command that calls the REST API of a peer. */
public abstract class PeerCommand implements Callable<Integer> {
  public final Terminal terminal;
  public final PeerClient peer;

  public PeerCommand(Terminal terminal, PeerClient peer) {
    this.terminal = terminal;
    this.peer = peer;
  }
}
