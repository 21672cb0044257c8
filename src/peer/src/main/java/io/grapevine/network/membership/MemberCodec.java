package io.grapevine.network.membership;

import com.google.protobuf.ByteString;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.membership.MemberList;
import io.grapevine.membership.Statement;
import io.grapevine.network.wire.MemberMessage;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/** Encodes and decodes membership messages and their repeated fields. */
final class MemberCodec {
  /** Maximum size of a message from a peer that has not been admitted yet. */
  static final int MAX_GREETING_BYTES = 64 << 10;

  /** Maximum size of a message with the full member list: all terms, plus protobuf overhead. */
  static final int MAX_LIST_BYTES = (MemberList.MAX_TERMS + 1) * MemberList.MAX_TERM_BYTES;

  private MemberCodec() {}

  @FunctionalInterface
  interface Decoder<T> {
    T decode(byte[] encoded) throws MalformedException;
  }

  static <T> List<T> decode(List<ByteString> values, Decoder<T> decoder) throws MalformedException {
    List<T> decoded = new ArrayList<>();
    for (ByteString value : values) {
      decoded.add(decoder.decode(value.toByteArray()));
    }
    return List.copyOf(decoded);
  }

  static <T> List<ByteString> encode(List<T> values, Function<T, byte[]> encoder) {
    return values.stream().map(encoder).map(ByteString::copyFrom).toList();
  }

  static List<Statement> statements(MemberMessage message) throws MalformedException {
    return decode(message.getStatementsList(), Statement::decode);
  }

  static MemberMessage.Builder message(List<Statement> statements) {
    return MemberMessage.newBuilder().addAllStatements(encode(statements, Statement::toBytes));
  }
}
