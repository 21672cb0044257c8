package io.grapevine.job;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.job.data.Blob;
import java.util.regex.Pattern;

/**
 * One file of a payload or result.
 *
 * @param place the JSON pointer (RFC 6901) to the file's null placeholder in the body, at most 1
 *     000 characters; empty if the file is the entire value
 * @param name a {@linkplain #baseName base name}, so it is safe to resolve against a folder
 * @param mediaType the media type, 1 to 255 printable ASCII characters
 */
public record FileEntry(String place, String name, String mediaType, Blob blob) {
  /** The file name that is used for bytes that did not originate from a file. */
  public static final String NAMELESS = "bytes";

  /** The maximum length of {@code place}, in characters. */
  public static final int MAX_PLACE_LENGTH = 1_000;

  private static final int MAX_NAME_BYTES = 200;
  private static final Pattern UNSAFE = Pattern.compile("[\\p{Cc}\\p{Cs}<>:\"|?*]");
  private static final Pattern MEDIA_TYPE = Pattern.compile("[!-~][ -~]{0,254}");

  /**
   * Sanitizes the name and the media type, which may come from an untrusted source.
   *
   * @throws IllegalArgumentException if the place is malformed
   */
  public FileEntry {
    if (place.length() > MAX_PLACE_LENGTH || !(place.isEmpty() || place.startsWith("/"))) {
      throw new IllegalArgumentException(
          "a file's location must be a JSON pointer of at most 1000 characters");
    }
    name = baseName(name);
    mediaType = MEDIA_TYPE.matcher(mediaType).matches() ? mediaType : Content.BINARY;
  }

  /**
   * Returns the last segment of a path, replacing each character that some operating system forbids
   * with an underscore. A long name is truncated to its last 200 bytes, which preserves the
   * extension.
   */
  public static String baseName(String path) {
    int start = Math.max(path.lastIndexOf('/'), path.lastIndexOf('\\')) + 1;
    String name =
        UNSAFE
            .matcher(path.substring(Math.max(start, path.length() - MAX_NAME_BYTES)))
            .replaceAll("_");
    while (name.getBytes(UTF_8).length > MAX_NAME_BYTES) {
      name = name.substring(name.offsetByCodePoints(0, 1));
    }
    return name.isEmpty() || name.equals(".") || name.equals("..") ? "file" : name;
  }

  /** Returns the JSON pointer to an object's member, relative to that object. */
  public static String placeOf(String member) {
    return "/" + member.replace("~", "~0").replace("/", "~1");
  }

  /** Returns a copy with the given JSON pointer. */
  public FileEntry at(String other) {
    return new FileEntry(other, name, mediaType, blob);
  }

  /** Returns a copy with the given name. */
  public FileEntry named(String other) {
    return new FileEntry(place, other, mediaType, blob);
  }
}
