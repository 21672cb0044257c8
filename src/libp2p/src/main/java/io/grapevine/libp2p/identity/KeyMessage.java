package io.grapevine.libp2p.identity;

import com.google.protobuf.ByteString;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.wire.Protobuf;
import io.grapevine.libp2p.wire.TypedKey;
import java.util.Arrays;

/**
 * The protobuf wrapper of a public or private key, with the type in field 1 and the key bytes in
 * field 2. Peer ids are hashes of this message, so only the canonical encoding is valid: both
 * fields in order, minimal varints, and no other fields.
 *
 * @param keyBytes the key in its type-specific encoding
 */
// The array is an immutable value by contract.
@SuppressWarnings("ArrayRecordComponent")
record KeyMessage(KeyType type, byte[] keyBytes) {

  /** Maximum encoded size of a public or private key, in bytes. */
  static final int MAX_BYTES = PublicKey.MAX_ENCODED_BYTES;

  static KeyMessage decode(byte[] encoded) throws MalformedException {
    if (encoded.length > MAX_BYTES) {
      throw new MalformedException("key is longer than " + MAX_BYTES + " bytes");
    }
    TypedKey key = Protobuf.parse(TypedKey.parser(), encoded);
    if (!key.hasType()) {
      throw new MalformedException("key has no type");
    }
    KeyMessage message = new KeyMessage(KeyType.ofCode(key.getType()), key.getData().toByteArray());
    if (!Arrays.equals(message.encode(), encoded)) {
      throw new MalformedException("key is not canonically encoded");
    }
    return message;
  }

  byte[] encode() {
    return TypedKey.newBuilder()
        .setType(type.code())
        .setData(ByteString.copyFrom(keyBytes))
        .build()
        .toByteArray();
  }
}
