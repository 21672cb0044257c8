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
 * Signs messages and checks signatures (StrictSign). The signature covers a prefix and the message
 * without the fields 5 and 6. The specification's text leaves out only the signature; all
 * implementations leave out the key too. The key is always sent, although an Ed25519 id contains
 * it, since one implementation refuses messages without.
 */
public final class MessageSigner {

  private static final byte[] PREFIX = "libp2p-pubsub:".getBytes(StandardCharsets.UTF_8);

  private final KeyPair keys;

  /** Signs as the owner of {@code keys}. */
  public MessageSigner(KeyPair keys) {
    this.keys = keys;
  }

  /**
   * Makes a signed message.
   *
   * @param seqno the sequence number, which must grow from message to message, also across
   *     restarts, because some peers drop the message otherwise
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
   * Whether the author of the message has signed it. The check covers the bytes as they arrived,
   * never a second encoding. A malformed key or signature makes the message invalid.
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

  /** The bytes under the signature: the prefix, and the message without signature and key. */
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
