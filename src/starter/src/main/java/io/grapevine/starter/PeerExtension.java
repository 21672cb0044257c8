package io.grapevine.starter;

/**
 * A hook through which the service adds a stream protocol to a peer. Each bean of this type is
 * called once for the main peer, and once for each additional worker in the same process.
 */
@FunctionalInterface
public interface PeerExtension {

  /**
   * Registers protocols on {@link Peer#host}. The peer is already listening but has not dialled any
   * other peer yet, so the peers that it dials learn of the protocols immediately.
   */
  void install(Peer peer);
}
