package io.grapevine.libp2p.wire;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import com.google.protobuf.UnsafeByteOperations;
import io.grapevine.libp2p.multiformats.MalformedException;
import java.io.IOException;

/** Parses protobuf messages that come from other peers. */
public final class Protobuf {
  private Protobuf() {}

  /**
   * Parses a message whose size the caller has limited. Unknown fields are discarded, since
   * retaining them takes many times their encoded size in memory.
   *
   * @param encoded the encoded message, which must not change afterwards, because the byte strings
   *     of the result are views of it
   */
  public static <T extends Message> T parse(Parser<T> parser, byte[] encoded)
      throws MalformedException {
    CodedInputStream in = UnsafeByteOperations.unsafeWrap(encoded).newCodedInput();
    in.enableAliasing(true);
    try {
      T message = DiscardUnknownFieldsParser.wrap(parser).parseFrom(in);
      in.checkLastTagWas(0);
      return message;
    } catch (InvalidProtocolBufferException e) {
      throw malformed(e);
    }
  }

  /** Returns a copy of a field's value, which may have at most {@code limit} bytes. */
  public static byte[] bytes(ByteString value, int limit) throws MalformedException {
    checkSize(value, limit);
    return value.toByteArray();
  }

  /** Returns a field's value as text, which must be UTF-8 of at most {@code limit} bytes. */
  public static String string(ByteString value, int limit) throws MalformedException {
    checkSize(value, limit);
    if (!value.isValidUtf8()) {
      throw new MalformedException("protobuf field is not UTF-8");
    }
    return value.toStringUtf8();
  }

  /**
   * Converts a parse failure to a {@link MalformedException}. The data is in memory, so the cause
   * can only be invalid input.
   */
  public static MalformedException malformed(IOException failure) {
    return failure instanceof MalformedException malformed
        ? malformed
        : new MalformedException("protobuf message is truncated or invalid", failure);
  }

  private static void checkSize(ByteString value, int limit) throws MalformedException {
    if (value.size() > limit) {
      throw new MalformedException(
          "protobuf field has " + value.size() + " bytes, the limit is " + limit);
    }
  }
}
