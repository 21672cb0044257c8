package io.grapevine.libp2p.multiformats;

/** Decodes lower-case, unpadded base32 (RFC 4648), as used in CIDs. */
public final class Base32 {

  /** Maximum input length in characters. */
  public static final int MAX_CHARS = 1024;

  private Base32() {}

  /**
   * Decodes a base32 string.
   *
   * @throws MalformedException if a character is not in the alphabet, the length is impossible,
   *     left-over bits are not zero, or the text is longer than 1024 characters
   */
  public static byte[] decode(String text) throws MalformedException {
    if (text.length() > MAX_CHARS) {
      throw new MalformedException("base32 text is longer than " + MAX_CHARS + " characters");
    }
    byte[] bytes = new byte[text.length() * 5 / 8];
    int length = 0;
    int buffer = 0;
    int bits = 0;
    for (int i = 0; i < text.length(); i++) {
      buffer = (buffer << 5 | digit(text.charAt(i))) & 0xfff;
      bits += 5;
      if (bits >= 8) {
        bits -= 8;
        bytes[length++] = (byte) (buffer >>> bits);
      }
    }
    if (bits >= 5 || (buffer & (1 << bits) - 1) != 0) {
      throw new MalformedException("base32 text does not end on a byte boundary");
    }
    return bytes;
  }

  private static int digit(char c) throws MalformedException {
    if (c >= 'a' && c <= 'z') {
      return c - 'a';
    }
    if (c >= '2' && c <= '7') {
      return c - '2' + 26;
    }
    throw new MalformedException("character U+%04X is not valid in base32".formatted((int) c));
  }
}
