package io.grapevine.libp2p.pubsub;

import io.grapevine.libp2p.gossip.GossipMessage;
import io.grapevine.libp2p.gossip.RpcEncoder;
import io.grapevine.libp2p.multiformats.UnsignedVarint;
import java.io.IOException;
import java.io.OutputStream;

/**
 * A message that is queued for one or more receivers.
 *
 * @param isCopy whether it is being forwarded, in which case it may be delayed briefly, because its
 *     receivers may also get it from another peer
 */
record OutgoingMessage(GossipMessage message, boolean isCopy) {
  /** Returns the size on the wire in bytes, including framing. */
  int size() {
    int rpcBytes = RpcEncoder.rpcBytes(message);
    return UnsignedVarint.sizeOf(rpcBytes) + rpcBytes;
  }

  void writeTo(OutputStream out) throws IOException {
    out.write(RpcEncoder.frameHead(message));
    out.write(message.encoded());
  }
}
