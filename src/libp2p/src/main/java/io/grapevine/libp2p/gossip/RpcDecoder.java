package io.grapevine.libp2p.gossip;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.ExtensionRegistryLite;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import com.google.protobuf.WireFormat;
import io.grapevine.libp2p.gossip.config.RpcLimits;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.wire.Protobuf;
import io.grapevine.libp2p.wire.RpcControl;
import io.grapevine.libp2p.wire.RpcControl.Graft;
import io.grapevine.libp2p.wire.RpcControl.IdList;
import io.grapevine.libp2p.wire.RpcControl.Ihave;
import io.grapevine.libp2p.wire.RpcControl.Prune;
import io.grapevine.libp2p.wire.RpcFrame;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Decodes an RPC. Entries are counted during parsing, so that a maximum-size frame cannot expand
 * into a million small objects. The generated parsers cannot enforce such limits, so they are used
 * only for entries without repeated fields. Unknown fields are skipped.
 */
public final class RpcDecoder {

  /** Placeholder for a field that a control entry does not have. */
  private static final int NONE = -1;

  private final CodedInputStream in;
  private final RpcLimits limits;
  private final Rpc.Builder rpc = new Rpc.Builder();
  private final Map<String, Integer> counts = new LinkedHashMap<>();

  private RpcDecoder(byte[] encoded, RpcLimits limits) {
    this.in = CodedInputStream.newInstance(encoded);
    this.limits = limits;
  }

  /**
   * Decodes one RPC.
   *
   * @throws MalformedException if the bytes are not a valid RPC or exceed a limit; the stream must
   *     then be reset
   */
  public static Rpc decode(byte[] encoded, RpcLimits limits) throws MalformedException {
    try {
      return new RpcDecoder(encoded, limits).read();
    } catch (IOException e) {
      throw Protobuf.malformed(e);
    }
  }

  private Rpc read() throws IOException {
    while (!in.isAtEnd()) {
      switch (nextField()) {
        case RpcFrame.SUBSCRIPTIONS_FIELD_NUMBER -> {
          count("subscriptions", limits.maxSubscriptions());
          RpcFrame.Subscription subscription = parse(RpcFrame.Subscription.parser());
          rpc.subscription(topic(subscription.getTopicBytes()), subscription.getSubscribe());
        }
        case RpcFrame.MESSAGES_FIELD_NUMBER -> {
          count("messages", limits.maxMessages());
          rpc.message(MessageDecoder.decode(in.readByteArray(), limits.maxTopicBytes()));
        }
        case RpcFrame.CONTROL_FIELD_NUMBER -> control();
        default -> skip();
      }
    }
    return rpc.build();
  }

  private void control() throws IOException {
    int outer = in.pushLimit(in.readRawVarint32());
    while (!in.isAtEnd()) {
      switch (nextField()) {
        case RpcControl.IHAVE_FIELD_NUMBER -> {
          Rpc.Ihave ihave =
              entry("IHAVE entries", Ihave.TOPIC_FIELD_NUMBER, Ihave.IDS_FIELD_NUMBER);
          rpc.ihave(ihave.topic(), ihave.ids());
        }
        case RpcControl.IWANT_FIELD_NUMBER ->
            rpc.iwant(entry("IWANT entries", NONE, IdList.IDS_FIELD_NUMBER).ids());
        case RpcControl.GRAFT_FIELD_NUMBER ->
            rpc.graft(entry("GRAFT entries", Graft.TOPIC_FIELD_NUMBER, NONE).topic());
        case RpcControl.PRUNE_FIELD_NUMBER -> {
          count("PRUNE entries", limits.maxControlEntries());
          Prune prune = parse(Prune.parser());
          rpc.prune(topic(prune.getTopicBytes()), prune.getBackoffSeconds());
        }
        case RpcControl.IDONTWANT_FIELD_NUMBER ->
            entry("IDONTWANT entries", NONE, IdList.IDS_FIELD_NUMBER).ids().forEach(rpc::idontwant);
        default -> skip();
      }
    }
    in.popLimit(outer);
  }

  /** Reads a control entry, which holds a topic, ids, or both. */
  private Rpc.Ihave entry(String kind, int topicField, int idField) throws IOException {
    count(kind, limits.maxControlEntries());
    String topic = "";
    List<MessageId> ids = new ArrayList<>();
    int outer = in.pushLimit(in.readRawVarint32());
    while (!in.isAtEnd()) {
      int field = nextField();
      if (field == topicField) {
        topic = topic(in.readBytes());
      } else if (field == idField) {
        count("message ids", limits.maxIds());
        ids.add(MessageId.of(Protobuf.bytes(in.readBytes(), limits.maxIdBytes())));
      } else {
        skip();
      }
    }
    in.popLimit(outer);
    return new Rpc.Ihave(topic, ids);
  }

  /** Reads a tag, and returns its field number, or 0 if the field is not length-delimited. */
  private int nextField() throws IOException {
    int tag = in.readTag();
    return WireFormat.getTagWireType(tag) == WireFormat.WIRETYPE_LENGTH_DELIMITED
        ? WireFormat.getTagFieldNumber(tag)
        : 0;
  }

  private void skip() throws IOException {
    if (!in.skipField(in.getLastTag())) {
      throw new MalformedException("RPC has an unmatched end-group tag");
    }
  }

  private <T extends Message> T parse(Parser<T> parser) throws IOException {
    return in.readMessage(
        DiscardUnknownFieldsParser.wrap(parser), ExtensionRegistryLite.getEmptyRegistry());
  }

  private String topic(ByteString value) throws MalformedException {
    return Protobuf.string(value, limits.maxTopicBytes());
  }

  private void count(String kind, int limit) throws MalformedException {
    if (counts.merge(kind, 1, Integer::sum) > limit) {
      throw new MalformedException("RPC has more than " + limit + " " + kind);
    }
  }
}
