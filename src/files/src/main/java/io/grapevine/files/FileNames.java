package io.grapevine.files;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.os.OperatingSystem;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.StringJoiner;
import java.util.regex.Pattern;

/**
 * Converts between the paths in a tree and those of the local file system. On Unix a file name is a
 * byte string, and {@link Path#toString} loses the bytes that the locale cannot decode. The path's
 * URI preserves them.
 */
public final class FileNames {
  private static final boolean IS_WINDOWS = OperatingSystem.WINDOWS.isCurrent();

  /**
   * Matches the parts that make a name invalid on Windows, according to Microsoft's "Naming Files,
   * Paths, and Namespaces". Most such names would not cause an error, but refer to a different
   * file.
   */
  private static final Pattern IMPOSSIBLE_ON_WINDOWS =
      Pattern.compile(
          """
          [\\\\:*?"<>|\\x00-\\x1f\\p{Cs}]                 # separators, drives, streams, wildcards
          | [.\\x20]\\z                                 # Windows would drop it
          | (?<=^(?:con|prn|aux|nul|conin\\$|conout\\$|(?:com|lpt)[0-9\u00b9\u00b2\u00b3]))
            (?=\\x20*(?:\\.|\\z))                        # devices, with any extension
          | (?<=^[^.]{0,6})~(?=\\d{1,6}(?:\\.[^.]{1,3})?\\z) # the 8.3 alias of another name
          """,
          Pattern.COMMENTS | Pattern.CASE_INSENSITIVE);

  /** APFS accepts only valid UTF-8. */
  private static final Pattern IMPOSSIBLE_ON_MACOS = Pattern.compile("\\p{Cs}");

  private FileNames() {}

  /**
   * Returns the file name if it is valid on this system, and otherwise a similar valid one. On
   * Windows, {@code 12:30.log} becomes {@code 12_30.log} and {@code aux.c} becomes {@code aux_.c}.
   *
   * @param name without slashes, and neither "." nor ".."
   */
  public static String possibleOn(OperatingSystem system, String name) {
    return switch (system) {
      case WINDOWS -> {
        String replaced = IMPOSSIBLE_ON_WINDOWS.matcher(name).replaceAll("_");
        yield replaced.equals(name) ? name : possibleOn(system, replaced);
      }
      case MACOS -> isAscii(name) ? name : IMPOSSIBLE_ON_MACOS.matcher(name).replaceAll("_");
      case LINUX, OTHER -> name;
    };
  }

  /** Whether every name in a slash-separated path is valid on this system. */
  public static boolean isPossibleOn(OperatingSystem system, String path) {
    for (String name : path.split("/", -1)) {
      if (!name.equals(".") && !name.equals("..") && !possibleOn(system, name).equals(name)) {
        return false;
      }
    }
    return true;
  }

  /**
   * Encodes a path as UTF-8. A lone surrogate from U+DC80 to U+DCFF stands for one raw byte, as in
   * Python's {@code surrogateescape}.
   */
  public static byte[] toBytes(String path) {
    if (isAscii(path)) {
      return path.getBytes(US_ASCII);
    }
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    for (int point : path.codePoints().toArray()) {
      if (point >= 0xdc80 && point <= 0xdcff) {
        bytes.write(point);
      } else {
        bytes.writeBytes(Character.toString(point).getBytes(UTF_8));
      }
    }
    return bytes.toByteArray();
  }

  /** The number of bytes that {@link #toBytes} gives. */
  public static int length(String path) {
    return isAscii(path) ? path.length() : toBytes(path).length;
  }

  /**
   * Whether a path has no NUL and survives a round trip through {@link #toBytes} and {@link
   * #fromBytes}.
   */
  static boolean isCanonical(String path) {
    return path.indexOf(0) < 0 && (isAscii(path) || fromBytes(toBytes(path)).equals(path));
  }

  public static String fromBytes(byte[] bytes) {
    String plain = new String(bytes, UTF_8);
    if (plain.indexOf(0xfffd) < 0) {
      return plain;
    }
    CharsetDecoder decoder = UTF_8.newDecoder();
    ByteBuffer in = ByteBuffer.wrap(bytes);
    CharBuffer text = CharBuffer.allocate(bytes.length);
    while (decoder.decode(in, text, true).isError()) {
      text.put((char) (0xdc00 | (in.get() & 0xff)));
    }
    return text.flip().toString();
  }

  /**
   * Makes a path safe for a terminal or a log: at most 200 characters, and no control characters.
   */
  public static String printable(String path) {
    String start = path.length() > 200 ? path.substring(0, 199) + "…" : path;
    return start.replaceAll("[\\p{Cc}\\p{Cf}\\p{Cs}]", "?");
  }

  /**
   * Converts a path from a tree, or one that the user typed, to a local path.
   *
   * @throws ImpossibleNameException if this system cannot have the name
   */
  public static Path toPath(String path) throws IOException {
    if (IS_WINDOWS && !isPossibleOn(OperatingSystem.WINDOWS, path)) {
      throw new ImpossibleNameException(path);
    }
    if (IS_WINDOWS || isAscii(path)) {
      return Path.of(path);
    }
    String escaped = HexFormat.of().withPrefix("%").formatHex(toBytes(path));
    Path absolute = Path.of(URI.create("file:///" + escaped.replace("%2f", "/")));
    return path.startsWith("/") ? absolute : absolute.subpath(0, absolute.getNameCount());
  }

  /** Converts a relative local path to the slash-separated form that trees use. */
  public static String of(Path relative) {
    String plain = relative.toString();
    if (!IS_WINDOWS && !relative.isAbsolute() && isAscii(plain) && !plain.endsWith("/")) {
      return plain;
    }
    StringJoiner path = new StringJoiner("/");
    for (Path name : relative) {
      String text = name.toString();
      if (!IS_WINDOWS && !isAscii(text)) {
        String escaped = Path.of("/").resolve(name).toUri().getRawPath().replace("/", "");
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        for (int at = 0; at < escaped.length(); at += escaped.charAt(at) == '%' ? 3 : 1) {
          char sign = escaped.charAt(at);
          bytes.write(sign == '%' ? HexFormat.fromHexDigits(escaped, at + 1, at + 3) : sign);
        }
        text = fromBytes(bytes.toByteArray());
      }
      path.add(text);
    }
    return path.toString();
  }

  /** The path of the parent folder; empty for a top-level entry. */
  public static String parent(String path) {
    return path.substring(0, Math.max(0, path.lastIndexOf('/')));
  }

  public static String name(String path) {
    return path.substring(path.lastIndexOf('/') + 1);
  }

  public static String join(String folder, String name) {
    return folder.isEmpty() ? name : folder + "/" + name;
  }

  /** Whether a text is pure ASCII, and so has the same bytes in every locale. */
  public static boolean isAscii(String text) {
    for (int i = 0; i < text.length(); i++) {
      if (text.charAt(i) > 127) {
        return false;
      }
    }
    return true;
  }
}
