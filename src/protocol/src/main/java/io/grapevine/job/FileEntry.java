package io.grapevine.job;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.job.data.Blob;
import java.util.regex.Pattern;

/**
 * One file of a payload or result.
 *
 * @param place the JSON pointer (RFC 6901) of the null that stands for it in the body, with at most
 *     1 000 characters. It is empty if the file is the whole value
 * @param name a {@linkplain #baseName base name}, so it is safe to resolve against a folder
 * @param mediaType the media type, 1 to 255 printable ASCII characters
 */
public record FileEntry(String place, String name, String mediaType, Blob blob) {
  /** The name of bytes that were no file. */
  public static final String NAMELESS = "bytes";

  /** The most characters of a place. */
  public static final int MAX_PLACE_LENGTH = 1_000;

  private static final int MAX_NAME_BYTES = 200;
  private static final Pattern UNSAFE = Pattern.compile("[\\p{Cc}\\p{Cs}<>:\"|?*]");
  private static final Pattern MEDIA_TYPE = Pattern.compile("[!-~][ -~]{0,254}");

  /**
   * Makes the name and the media type safe, whoever has chosen them.
   *
   * @throws IllegalArgumentException if the place is malformed
   */
  public FileEntry {
    if (place.length() > MAX_PLACE_LENGTH || !(place.isEmpty() || place.startsWith("/"))) {
      throw new IllegalArgumentException(
          "the place of a file is a JSON pointer of at most 1000 characters");
    }
    name = baseName(name);
    mediaType = MEDIA_TYPE.matcher(mediaType).matches() ? mediaType : Content.BINARY;
  }

  /**
   * The last step of a path, with an underscore for each character that some system forbids. Of a
   * long name the last 200 bytes remain, because they have the suffix.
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

  /** The place of an object's member, relative to that object. */
  public static String placeOf(String member) {
    return "/" + member.replace("~", "~0").replace("/", "~1");
  }

  /** The same file at another place. */
  public FileEntry at(String other) {
    return new FileEntry(other, name, mediaType, blob);
  }

  /** The same file under another name. */
  public FileEntry named(String other) {
    return new FileEntry(place, other, mediaType, blob);
  }
}
