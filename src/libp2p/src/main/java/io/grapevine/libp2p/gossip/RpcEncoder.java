package io.grapevine.libp2p.gossip;

import com.google.protobuf.ByteString;
import com.google.protobuf.WireFormat;
import io.grapevine.libp2p.gossip.config.RpcLimits;
import io.grapevine.libp2p.multiformats.UnsignedVarint;
import io.grapevine.libp2p.wire.RpcControl;
import io.grapevine.libp2p.wire.RpcFrame;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Encodes RPCs, splitting them to stay within the size limit. An oversized first RPC would make the
 * remote close the stream, and the next stream would start with the same RPC. Entries are never
 * split, but a long list of ids is spread over several entries.
 */
public final class RpcEncoder {

  private static final byte PUBLISH_TAG =
      RpcFrame.MESSAGES_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED;

  /** Maximum overhead per id in bytes: the field tag and the length. */
  private static final int ID_OVERHEAD_BYTES = 6;

  private final int limit;
  private final List<byte[]> encoded = new ArrayList<>();
  private final RpcFrame.Builder frame = RpcFrame.newBuilder();

  /**
   * Total size of the entries in the current frame. This is an upper bound, since merging never
   * makes entries larger.
   */
  private int frameBytes;

  private RpcEncoder(int limit) {
    this.limit = limit;
  }

  /** Encodes the RPC as one or more non-empty frames, each within the size limit. */
  public static List<byte[]> encode(Rpc rpc, RpcLimits limits) {
    RpcEncoder encoder = new RpcEncoder(limits.maxRpcBytes());
    for (Rpc.Subscription subscription : rpc.subscriptions()) {
      encoder.add(
          one ->
              one.addSubscriptionsBuilder()
                  .setSubscribe(subscription.subscribe())
                  .setTopic(subscription.topic()));
    }
    for (String topic : rpc.grafts()) {
      encoder.control(one -> one.addGraftBuilder().setTopic(topic));
    }
    for (Rpc.Prune prune : rpc.prunes()) {
      encoder.control(
          one ->
              one.addPruneBuilder()
                  .setTopic(prune.topic())
                  .setBackoffSeconds(prune.backoffSeconds()));
    }
    for (Rpc.Ihave ihave : rpc.ihaves()) {
      encoder.ids(
          ihave.ids(), (one, ids) -> one.addIhaveBuilder().setTopic(ihave.topic()).addAllIds(ids));
    }
    encoder.ids(rpc.iwants(), (one, ids) -> one.addIwantBuilder().addAllIds(ids));
    encoder.ids(rpc.idontwants(), (one, ids) -> one.addIdontwantBuilder().addAllIds(ids));
    for (DecodedMessage message : rpc.messages()) {
      if (message instanceof GossipMessage valid) {
        encoder.add(one -> one.addMessages(ByteString.copyFrom(valid.encoded())));
      }
    }
    encoder.finish();
    return encoder.encoded;
  }

  /**
   * Returns the header that precedes {@link GossipMessage#encoded()} in an RPC with a single
   * message: frame length, field tag and message length. Writing it separately avoids copying the
   * message for each peer.
   */
  public static byte[] frameHead(GossipMessage message) {
    int size = message.size();
    int rpcBytes = rpcBytes(message);
    ByteBuffer head = ByteBuffer.allocate(UnsignedVarint.sizeOf(rpcBytes) + rpcBytes - size);
    UnsignedVarint.write(rpcBytes, head);
    head.put(PUBLISH_TAG);
    UnsignedVarint.write(size, head);
    return head.array();
  }

  /**
   * Returns the size in bytes of an RPC that contains only this message, excluding the length
   * prefix.
   */
  public static int rpcBytes(GossipMessage message) {
    return 1 + UnsignedVarint.sizeOf(message.size()) + message.size();
  }

  /** Adds the ids as control entries, each of which fills at most half a frame. */
  private void ids(List<MessageId> ids, BiConsumer<RpcControl.Builder, List<ByteString>> entry) {
    List<ByteString> batch = new ArrayList<>();
    int batchBytes = 0;
    for (MessageId id : ids) {
      ByteString value = ByteString.copyFrom(id.toBytes());
      if (!batch.isEmpty() && batchBytes + value.size() + ID_OVERHEAD_BYTES > limit / 2) {
        control(one -> entry.accept(one, batch));
        batch.clear();
        batchBytes = 0;
      }
      batch.add(value);
      batchBytes += value.size() + ID_OVERHEAD_BYTES;
    }
    if (!batch.isEmpty()) {
      control(one -> entry.accept(one, batch));
    }
  }

  private void control(Consumer<RpcControl.Builder> entry) {
    add(one -> entry.accept(one.getControlBuilder()));
  }

  /**
   * Builds a single-entry RPC and merges it into the current frame, starting a new frame if it does
   * not fit.
   */
  private void add(Consumer<RpcFrame.Builder> entry) {
    RpcFrame.Builder builder = RpcFrame.newBuilder();
    entry.accept(builder);
    RpcFrame one = builder.build();
    if (frameBytes + one.getSerializedSize() > limit) {
      finish();
    }
    frame.mergeFrom(one);
    frameBytes += one.getSerializedSize();
  }

  private void finish() {
    if (frameBytes > 0) {
      encoded.add(frame.build().toByteArray());
    }
    frame.clear();
    frameBytes = 0;
  }
}
