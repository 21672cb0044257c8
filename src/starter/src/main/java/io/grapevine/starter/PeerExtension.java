package io.grapevine.starter;

/**
 * The hook by which the service adds a stream protocol to a peer. Each bean of this type is called
 * once for the peer of the process, and once for each further worker in the same process.
 */
@FunctionalInterface
public interface PeerExtension {

  /**
   * Registers protocols at {@link Peer#host}. The peer listens already, but it has not dialled any
   * other peer yet, so those that it dials learn of the protocols at once.
   */
  void install(Peer peer);
}
