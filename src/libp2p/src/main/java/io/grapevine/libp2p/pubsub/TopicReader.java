package io.grapevine.libp2p.pubsub;

import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.peer.PeerId;

/**
 * Decodes and checks the messages of one topic. It may be called concurrently and must return
 * quickly. If it throws an unchecked exception, the message is dropped without a penalty.
 */
@FunctionalInterface
public interface TopicReader {
  /**
   * Reads a message whose signature was checked.
   *
   * @param author the peer that signed it, which is not always the one that sent it here
   * @param message the payload, which must not be modified
   * @return the action that delivers the message; it runs at most once and must not block
   * @throws MalformedException if the message is malformed; it is rejected and not forwarded
   */
  Runnable read(PeerId author, byte[] message) throws MalformedException;
}
