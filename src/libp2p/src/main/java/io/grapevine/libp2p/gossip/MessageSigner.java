package io.grapevine.libp2p.gossip;

import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.identity.PublicKey;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.protobuf.ProtobufReader;
import io.grapevine.libp2p.protobuf.ProtobufWriter;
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
   * @param seqno must grow from message to message, also across restarts: some peers drop others
   */
  public GossipMessage sign(long seqno, String topic, byte[] payload) {
    ProtobufWriter writer =
        new ProtobufWriter()
            .bytes(MessageDecoder.FROM, keys.peerId().toBytes())
            .bytes(MessageDecoder.DATA, payload)
            .bytes(MessageDecoder.SEQNO, ByteBuffer.allocate(Long.BYTES).putLong(seqno).array())
            .string(MessageDecoder.TOPIC, topic);
    try {
      byte[] signature = keys.sign(signed(writer.toByteArray()));
      writer
          .bytes(MessageDecoder.SIGNATURE, signature)
          .bytes(MessageDecoder.KEY, keys.publicKey().encoded());
      return (GossipMessage) MessageDecoder.decode(writer.toByteArray(), Integer.MAX_VALUE);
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
      byte[] sent = message.field(MessageDecoder.KEY);
      PublicKey key =
          PublicKey.decode(
              sent.length > 0 ? sent : message.author().inlinedPublicKey().orElse(sent));
      return key.peerId().equals(message.author())
          && key.verify(signed(message.encoded()), message.field(MessageDecoder.SIGNATURE));
    } catch (MalformedException e) {
      return false;
    }
  }

  /** The bytes under the signature: the prefix, and the message without signature and key. */
  private static byte[] signed(byte[] encoded) throws MalformedException {
    ByteArrayOutputStream signed = new ByteArrayOutputStream(PREFIX.length + encoded.length);
    signed.writeBytes(PREFIX);
    ProtobufReader reader = new ProtobufReader(encoded);
    while (reader.next()) {
      reader.skip();
      if (reader.field() != MessageDecoder.SIGNATURE && reader.field() != MessageDecoder.KEY) {
        signed.write(encoded, reader.fieldStart(), reader.position() - reader.fieldStart());
      }
    }
    return signed.toByteArray();
  }
}
