package io.grapevine.job;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Arrays;
import java.util.HexFormat;

/** Immutable bytes with equality by content. */
public final class Bytes {
  private final byte[] content;

  private Bytes(byte[] content) {
    this.content = content;
  }

  /** Uses the array itself, which the caller must not change any more. */
  public static Bytes wrap(byte[] content) {
    return new Bytes(content);
  }

  /** Number of bytes. */
  public int size() {
    return content.length;
  }

  /**
   * The array itself, which the caller must not change. A copy of a large payload would be
   * expensive.
   */
  public byte[] array() {
    return content;
  }

  /** The bytes as a text in UTF-8. */
  public String text() {
    return new String(array(), UTF_8);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Bytes bytes && Arrays.equals(content, bytes.content);
  }

  @Override
  public int hashCode() {
    return Arrays.hashCode(content);
  }

  /** Lower-case hexadecimal of the first 16 bytes at most. */
  @Override
  public String toString() {
    int shown = Math.min(content.length, 16);
    return HexFormat.of().formatHex(content, 0, shown) + (shown < content.length ? "…" : "");
  }
}
