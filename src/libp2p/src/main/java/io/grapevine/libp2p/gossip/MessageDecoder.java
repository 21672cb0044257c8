package io.grapevine.libp2p.gossip;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.libp2p.wire.Protobuf;
import io.grapevine.libp2p.wire.PublishedMessage;
import java.io.IOException;
import java.util.Arrays;

/**
 * Reads one message of an RPC and checks the rules of StrictSign that need no cryptography: it must
 * have an author, a sequence number, one topic and a signature. The message bytes are a copy, so
 * that a cached message does not retain the whole RPC.
 */
final class MessageDecoder {

  private static final int LAST_KNOWN_FIELD = PublishedMessage.KEY_FIELD_NUMBER;

  /**
   * Maximum signature size. An 8192-bit RSA signature has 1024 bytes, the most of any key type in
   * use.
   */
  static final int MAX_SIGNATURE_BYTES = 1024;

  /** Maximum key size, which is enough for an encoded 8192-bit RSA key. */
  static final int MAX_KEY_BYTES = 2048;

  private MessageDecoder() {}

  /**
   * Decodes a message.
   *
   * @param encoded the encoded message, which must not change afterwards
   * @throws MalformedException if it is not a valid protobuf message or its topic is too long
   */
  static DecodedMessage decode(byte[] encoded, int maxTopicBytes) throws MalformedException {
    int[] occurrences = new int[LAST_KNOWN_FIELD + 1];
    forEachField(
        encoded,
        (number, _, _) -> {
          if (number <= LAST_KNOWN_FIELD) {
            occurrences[number]++;
          }
        });
    if (occurrences[PublishedMessage.TOPIC_FIELD_NUMBER] != 1) {
      return new DecodedMessage.Refused("");
    }
    PublishedMessage fields = Protobuf.parse(PublishedMessage.parser(), encoded);
    String topic = Protobuf.string(fields.getTopicBytes(), maxTopicBytes);
    if (topic.isEmpty()
        || fields.getSeqno().size() != Long.BYTES
        || fields.getSignature().isEmpty()
        || fields.getSignature().size() > MAX_SIGNATURE_BYTES
        || fields.getKey().size() > MAX_KEY_BYTES
        || Arrays.stream(occurrences).anyMatch(times -> times > 1)) {
      return new DecodedMessage.Refused(topic);
    }
    try {
      PeerId peer = PeerId.decode(fields.getAuthor().toByteArray());
      long number = fields.getSeqno().asReadOnlyByteBuffer().getLong();
      return new GossipMessage(MessageId.of(peer, number), peer, number, topic, encoded);
    } catch (MalformedException noPeer) {
      return new DecodedMessage.Refused(topic);
    }
  }

  /** Receives a field's number and its byte range in the message, including the tag. */
  interface FieldVisitor {
    void visit(int number, int offset, int length);
  }

  /**
   * Visits all fields as they arrived, including unknown and duplicate ones. This is stricter than
   * the generated parser, because we must not forward a message that the next peer may be unable to
   * parse. This method rejects groups, known fields of the wrong wire type, and tags or lengths
   * beyond 32 bits.
   */
  static void forEachField(byte[] encoded, FieldVisitor visitor) throws MalformedException {
    CodedInputStream in = CodedInputStream.newInstance(encoded);
    try {
      while (!in.isAtEnd()) {
        int offset = in.getTotalBytesRead();
        int tag = readTagOrLength(in);
        int number = WireFormat.getTagFieldNumber(tag);
        int type = WireFormat.getTagWireType(tag);
        if (number > 0 && type == WireFormat.WIRETYPE_LENGTH_DELIMITED) {
          in.skipRawBytes(readTagOrLength(in));
        } else if (number <= LAST_KNOWN_FIELD
            || type == WireFormat.WIRETYPE_START_GROUP
            || !in.skipField(tag)) {
          throw new MalformedException("message has field " + number + " of wire type " + type);
        }
        visitor.visit(number, offset, in.getTotalBytesRead() - offset);
      }
    } catch (IOException e) {
      throw Protobuf.malformed(e);
    }
  }

  private static int readTagOrLength(CodedInputStream in) throws IOException {
    long value = in.readRawVarint64();
    if (value >>> Integer.SIZE != 0) {
      throw new MalformedException("message has a tag or length that exceeds 32 bits");
    }
    return (int) value;
  }
}
