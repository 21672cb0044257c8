package io.grapevine.libp2p.multiformats;

import java.util.Arrays;

/**
 * Encodes bytes as one big-endian number in a given base, with each leading zero byte as a leading
 * zero digit. The conversion takes quadratic time, so the input length is limited in both
 * directions.
 */
public final class PositionalBase {
  /** Base58 with the Bitcoin alphabet and no checksum, which is the usual encoding of peer ids. */
  public static final PositionalBase BASE58 =
      new PositionalBase("base58", "123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz");

  /** Lower-case base36, used for peer ids in CIDs that start with {@code k}. */
  public static final PositionalBase BASE36 =
      new PositionalBase("base36", "0123456789abcdefghijklmnopqrstuvwxyz");

  /** Maximum input length in characters. Every valid peer id has fewer than 80. */
  static final int MAX_CHARS = 128;

  private static final int UNKNOWN = -1;

  private final String name;
  private final String alphabet;
  private final int[] digits = new int[128];

  private PositionalBase(String name, String alphabet) {
    this.name = name;
    this.alphabet = alphabet;
    Arrays.fill(digits, UNKNOWN);
    for (int i = 0; i < alphabet.length(); i++) {
      digits[alphabet.charAt(i)] = i;
    }
  }

  /** Encodes up to 128 bytes. */
  public String encode(byte[] bytes) {
    if (bytes.length > MAX_CHARS) {
      throw new IllegalArgumentException(bytes.length + " bytes are too many for " + name);
    }
    int zeros = leadingZeros(bytes);
    // Eight digits per byte are enough even for base 2.
    byte[] reversed = new byte[(bytes.length - zeros) * 8];
    int length = 0;
    for (int i = zeros; i < bytes.length; i++) {
      length = multiplyAdd(reversed, length, 256, bytes[i] & 0xff, alphabet.length());
    }
    StringBuilder text = new StringBuilder(zeros + length);
    text.repeat(alphabet.charAt(0), zeros);
    for (int i = length - 1; i >= 0; i--) {
      text.append(alphabet.charAt(reversed[i]));
    }
    return text.toString();
  }

  /**
   * Decodes a string to bytes.
   *
   * @throws MalformedException if a character is not in the alphabet or the text is longer than 128
   *     characters
   */
  public byte[] decode(String text) throws MalformedException {
    if (text.length() > MAX_CHARS) {
      throw new MalformedException(name + " text is longer than " + MAX_CHARS + " characters");
    }
    int zeros = 0;
    while (zeros < text.length() && text.charAt(zeros) == alphabet.charAt(0)) {
      zeros++;
    }
    byte[] reversed = new byte[text.length() - zeros];
    int length = 0;
    for (int i = zeros; i < text.length(); i++) {
      length = multiplyAdd(reversed, length, alphabet.length(), digit(text.charAt(i)), 256);
    }
    byte[] bytes = new byte[zeros + length];
    for (int i = 0; i < length; i++) {
      bytes[zeros + i] = reversed[length - 1 - i];
    }
    return bytes;
  }

  private int digit(char c) throws MalformedException {
    int digit = c < digits.length ? digits[c] : UNKNOWN;
    if (digit == UNKNOWN) {
      throw new MalformedException("character U+%04X is not valid in %s".formatted((int) c, name));
    }
    return digit;
  }

  /**
   * Computes {@code number = number * factor + addend} in place, on little-endian digits in {@code
   * base}. Returns the new length.
   */
  private static int multiplyAdd(byte[] number, int length, int factor, int addend, int base) {
    int carry = addend;
    for (int i = 0; i < length; i++) {
      carry += (number[i] & 0xff) * factor;
      number[i] = (byte) (carry % base);
      carry /= base;
    }
    int grown = length;
    while (carry > 0) {
      number[grown++] = (byte) (carry % base);
      carry /= base;
    }
    return grown;
  }

  private static int leadingZeros(byte[] bytes) {
    int zeros = 0;
    while (zeros < bytes.length && bytes[zeros] == 0) {
      zeros++;
    }
    return zeros;
  }
}
