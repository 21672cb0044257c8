package io.grapevine.libp2p.gossip;

import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.libp2p.wire.Protobuf;
import io.grapevine.libp2p.wire.PublishedMessage;
import java.util.Arrays;

/**
 * A published message in its original encoding. The signature is verified over these bytes, and
 * they are forwarded unchanged, including unknown fields.
 *
 * @param id the author and sequence number
 * @param author the peer that claims to have signed it; verified by {@link MessageSigner#verify}
 * @param seqno the unsigned sequence number, which increases with each message from the author
 * @param encoded the encoded message without a length prefix; must not be modified
 */
// The array is an immutable value by contract.
@SuppressWarnings("ArrayRecordComponent")
public record GossipMessage(MessageId id, PeerId author, long seqno, String topic, byte[] encoded)
    implements DecodedMessage {

  /** Returns a copy of the payload. */
  public byte[] payload() {
    return fields().getData().toByteArray();
  }

  /** Returns the size of the encoded message in bytes. */
  public int size() {
    return encoded.length;
  }

  /** Parses the known fields, without copying the payload. */
  PublishedMessage fields() {
    try {
      return Protobuf.parse(PublishedMessage.parser(), encoded);
    } catch (MalformedException e) {
      throw new IllegalStateException("cannot parse a message that was already decoded", e);
    }
  }

  /** Whether both messages have identical bytes, rather than just the same id. */
  boolean sameBytes(GossipMessage other) {
    return Arrays.equals(encoded, other.encoded);
  }

  @Override
  public String toString() {
    return "message " + id + " of " + author.toShortString() + " on " + topic;
  }
}
