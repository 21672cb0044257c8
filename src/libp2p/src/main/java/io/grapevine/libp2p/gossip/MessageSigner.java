package io.grapevine.libp2p.gossip;

import com.google.protobuf.ByteString;
import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.identity.PublicKey;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.wire.PublishedMessage;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/**
 * Signs messages and verifies signatures (StrictSign). The signature covers a prefix and the
 * message without its signature and key fields. The specification only excludes the signature, but
 * all implementations exclude the key too. The key is always sent, even though an Ed25519 peer id
 * contains it, because one implementation rejects messages without it.
 */
public final class MessageSigner {

  private static final byte[] PREFIX = "libp2p-pubsub:".getBytes(StandardCharsets.UTF_8);

  private final KeyPair keys;

  /** Creates a signer that uses the given key pair. */
  public MessageSigner(KeyPair keys) {
    this.keys = keys;
  }

  /**
   * Creates a signed message.
   *
   * @param seqno the sequence number, which must increase with every message, even across restarts.
   *     Otherwise some peers drop the message
   */
  public GossipMessage sign(long seqno, String topic, byte[] payload) {
    PublishedMessage.Builder message =
        PublishedMessage.newBuilder()
            .setAuthor(ByteString.copyFrom(keys.peerId().toBytes()))
            .setData(ByteString.copyFrom(payload))
            .setSeqno(ByteString.copyFrom(ByteBuffer.allocate(Long.BYTES).putLong(seqno).array()))
            .setTopic(topic);
    try {
      byte[] signature = keys.sign(signed(message.build().toByteArray()));
      message
          .setSignature(ByteString.copyFrom(signature))
          .setKey(ByteString.copyFrom(keys.publicKey().encoded()));
      return (GossipMessage)
          MessageDecoder.decode(message.build().toByteArray(), Integer.MAX_VALUE);
    } catch (MalformedException e) {
      throw new IllegalStateException("a message that was just written is malformed", e);
    }
  }

  /**
   * Whether the message has a valid signature from its author. The bytes are verified as received
   * and are never re-encoded. A malformed key or signature makes the message invalid.
   */
  public static boolean verify(GossipMessage message) {
    try {
      PublishedMessage fields = message.fields();
      byte[] sent = fields.getKey().toByteArray();
      PublicKey key =
          PublicKey.decode(
              sent.length > 0 ? sent : message.author().inlinedPublicKey().orElse(sent));
      return key.peerId().equals(message.author())
          && key.verify(signed(message.encoded()), fields.getSignature().toByteArray());
    } catch (MalformedException e) {
      return false;
    }
  }

  /**
   * Returns the bytes that the signature covers: the prefix, then the message without signature and
   * key.
   */
  private static byte[] signed(byte[] encoded) throws MalformedException {
    ByteArrayOutputStream signed = new ByteArrayOutputStream(PREFIX.length + encoded.length);
    signed.writeBytes(PREFIX);
    MessageDecoder.forEachField(
        encoded,
        (number, offset, length) -> {
          if (number != PublishedMessage.SIGNATURE_FIELD_NUMBER
              && number != PublishedMessage.KEY_FIELD_NUMBER) {
            signed.write(encoded, offset, length);
          }
        });
    return signed.toByteArray();
  }
}
