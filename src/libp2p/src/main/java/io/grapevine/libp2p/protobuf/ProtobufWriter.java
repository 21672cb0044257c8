package io.grapevine.libp2p.protobuf;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;

/**
 * Writes the fields of one protobuf message in the order of the calls, every varint in its shortest
 * form. Values equal to a default are written like any other: presence is the caller's decision.
 */
public final class ProtobufWriter {
  private static final int MAX_FIELD = (1 << 29) - 1;

  private final ByteArrayOutputStream out = new ByteArrayOutputStream();

  /** An integer field of up to 64 bits, written as unsigned. */
  public ProtobufWriter varint(int field, long value) {
    tag(field, WireType.VARINT);
    rawVarint(value);
    return this;
  }

  /** A truth value. */
  public ProtobufWriter bool(int field, boolean value) {
    return varint(field, value ? 1 : 0);
  }

  /** A byte string, or a message that is encoded already. */
  public ProtobufWriter bytes(int field, byte[] value) {
    tag(field, WireType.LENGTH_DELIMITED);
    rawVarint(value.length);
    out.writeBytes(value);
    return this;
  }

  /** A text, as UTF-8. */
  public ProtobufWriter string(int field, String value) {
    return bytes(field, value.getBytes(StandardCharsets.UTF_8));
  }

  /** A message inside the message. */
  public ProtobufWriter message(int field, ProtobufWriter message) {
    return bytes(field, message.toByteArray());
  }

  /** Bytes written so far. */
  public int size() {
    return out.size();
  }

  /** A copy of what was written. */
  public byte[] toByteArray() {
    return out.toByteArray();
  }

  private void tag(int field, WireType type) {
    if (field < 1 || field > MAX_FIELD) {
      throw new IllegalArgumentException("no field number: " + field);
    }
    rawVarint((long) field << 3 | type.code());
  }

  private void rawVarint(long value) {
    long rest = value;
    while ((rest & ~0x7fL) != 0) {
      out.write((int) (rest | 0x80));
      rest >>>= 7;
    }
    out.write((int) rest);
  }
}
