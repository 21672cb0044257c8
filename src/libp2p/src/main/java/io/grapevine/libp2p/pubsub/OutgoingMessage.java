package io.grapevine.libp2p.pubsub;

import io.grapevine.libp2p.gossip.GossipMessage;
import io.grapevine.libp2p.gossip.RpcEncoder;
import io.grapevine.libp2p.multiformats.UnsignedVarint;
import java.io.IOException;
import java.io.OutputStream;

/**
 * A message that waits for one or more receivers.
 *
 * @param isCopy whether it is forwarded for others: its receivers may get it elsewhere too, so it
 *     can wait a little
 */
record OutgoingMessage(GossipMessage message, boolean isCopy) {
  /** Bytes on the stream. */
  int size() {
    int rpcBytes = RpcEncoder.rpcBytes(message);
    return UnsignedVarint.sizeOf(rpcBytes) + rpcBytes;
  }

  void writeTo(OutputStream out) throws IOException {
    out.write(RpcEncoder.frameHead(message));
    out.write(message.encoded());
  }
}
