package io.grapevine.libp2p.pnet;

import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.multiformats.Multihash;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.regex.Pattern;

/** The key that all members of a private network share. */
public final class PreSharedKey {
  /** Length of a key. */
  public static final int BYTES = 32;

  private static final String HEADER = "/key/swarm/psk/1.0.0/";
  private static final String BASE16 = "/base16/";
  private static final String BASE64 = "/base64/";

  private final byte[] bytes;

  private PreSharedKey(byte[] bytes) {
    this.bytes = bytes;
  }

  /**
   * Creates a key from its raw bytes.
   *
   * @throws MalformedException if the length is not {@value #BYTES} bytes
   */
  public static PreSharedKey of(byte[] bytes) throws MalformedException {
    if (bytes.length != BYTES) {
      throw new MalformedException(
          "a network key must have %s bytes, not %s".formatted(BYTES, bytes.length));
    }
    return new PreSharedKey(bytes.clone());
  }

  /**
   * A new key.
   *
   * @param random the random generator, which must be cryptographically strong, except in tests
   */
  public static PreSharedKey generate(RandomGenerator random) {
    byte[] bytes = new byte[BYTES];
    random.nextBytes(bytes);
    return new PreSharedKey(bytes);
  }

  /**
   * Reads the file format that go-libp2p, js-libp2p and Kubo share, known as {@code swarm.key}.
   *
   * @throws MalformedException if the content is not in this format
   */
  public static PreSharedKey parse(String file) throws MalformedException {
    List<String> lines = file.lines().map(String::strip).filter(line -> !line.isEmpty()).toList();
    if (lines.size() != 3 || !lines.getFirst().equals(HEADER)) {
      throw new MalformedException(
          "a network key must have three lines: %s, %s and 64 hexadecimal digits"
              .formatted(HEADER, BASE16));
    }
    try {
      return switch (lines.get(1)) {
        case BASE16 -> of(HexFormat.of().parseHex(lines.get(2)));
        case BASE64 -> of(Base64.getDecoder().decode(lines.get(2)));
        default -> throw new MalformedException("unknown encoding of a key: " + lines.get(1));
      };
    } catch (IllegalArgumentException wrong) {
      throw new MalformedException("the network key is not valid hex or base64");
    }
  }

  /**
   * Parses one or more concatenated {@code swarm.key} files.
   *
   * @throws MalformedException if any of them is invalid
   */
  public static List<PreSharedKey> parseAll(String files) throws MalformedException {
    List<PreSharedKey> keys = new ArrayList<>();
    for (String file : files.strip().split("(?=" + Pattern.quote(HEADER) + ")", -1)) {
      keys.add(parse(file));
    }
    return List.copyOf(keys);
  }

  /**
   * Returns the first eight hex digits of the key's SHA-256, which identify it in logs without
   * revealing it.
   */
  public String fingerprint() {
    return HexFormat.of().formatHex(Multihash.sha256(bytes).digest(), 0, 4);
  }

  /**
   * Describes the keys for a message, such as {@code network key 1a2b3c4d or 5e6f7a8b}, or {@code
   * no network key} if the list is empty.
   */
  public static String describe(List<PreSharedKey> keys) {
    return keys.isEmpty()
        ? "no network key"
        : "network key "
            + String.join(" or ", keys.stream().map(PreSharedKey::fingerprint).toList());
  }

  /** The text for a {@code swarm.key} file. */
  public String toFileText() {
    return "%s\n%s\n%s\n".formatted(HEADER, BASE16, HexFormat.of().formatHex(bytes));
  }

  /** A copy of the key. */
  public byte[] toBytes() {
    return bytes.clone();
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof PreSharedKey that && MessageDigest.isEqual(bytes, that.bytes);
  }

  @Override
  public int hashCode() {
    return Arrays.hashCode(bytes);
  }

  /** Returns a fixed string that does not reveal the key. */
  @Override
  public String toString() {
    return "a network key";
  }
}
