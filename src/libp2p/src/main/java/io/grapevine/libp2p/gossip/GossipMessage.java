package io.grapevine.libp2p.gossip;

import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.libp2p.wire.Protobuf;
import io.grapevine.libp2p.wire.PublishedMessage;
import java.util.Arrays;

/**
 * One published message in the bytes in which it arrived or was signed. The signature is checked
 * over these bytes, and they are forwarded unchanged, unknown fields included.
 *
 * @param id the author and sequence number
 * @param author the peer that claims to have signed it; proven by {@link MessageSigner#verify}
 * @param seqno the unsigned sequence number, which grows with each message of the author
 * @param encoded the whole message, without length; not to be modified
 */
// The array is an immutable value by contract.
@SuppressWarnings("ArrayRecordComponent")
public record GossipMessage(MessageId id, PeerId author, long seqno, String topic, byte[] encoded)
    implements DecodedMessage {

  /** A copy of what the author published. */
  public byte[] payload() {
    return fields().getData().toByteArray();
  }

  /** Bytes of the encoded message. */
  public int size() {
    return encoded.length;
  }

  /** Parses the known fields, without copying the payload. */
  PublishedMessage fields() {
    try {
      return Protobuf.parse(PublishedMessage.parser(), encoded);
    } catch (MalformedException e) {
      throw new IllegalStateException("the message was decoded before", e);
    }
  }

  /** Whether the two are the same byte for byte, not only by id. */
  boolean sameBytes(GossipMessage other) {
    return Arrays.equals(encoded, other.encoded);
  }

  @Override
  public String toString() {
    return "message " + id + " of " + author.toShortString() + " on " + topic;
  }
}
