package io.grapevine.run.git;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import io.grapevine.files.FileNames;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;

/** Compares files with git's object ids. Git itself would run the repository's filters for that. */
final class BlobIds {
  private static final int SHA1_DIGITS = 40;
  private static final int TEXT_BYTES_MAX = 4 << 20;

  private BlobIds() {}

  /** Whether a file or symlink has the content of this blob, as it is or with LF for CRLF. */
  static boolean matches(String id, Path file) throws IOException {
    if (Files.isSymbolicLink(file)) {
      return matches(id, FileNames.toBytes(Files.readSymbolicLink(file).toString()));
    } else if (!Files.isRegularFile(file, NOFOLLOW_LINKS)) {
      return false;
    }
    long size = Files.size(file);
    try (InputStream in = Files.newInputStream(file, NOFOLLOW_LINKS)) {
      if (size > TEXT_BYTES_MAX) {
        return matches(id, size, in);
      }
      byte[] content = in.readNBytes(TEXT_BYTES_MAX + 1);
      return matches(id, content)
          || matches(
              id, new String(content, ISO_8859_1).replace("\r\n", "\n").getBytes(ISO_8859_1));
    }
  }

  private static boolean matches(String id, byte[] content) throws IOException {
    return matches(id, content.length, new ByteArrayInputStream(content));
  }

  private static boolean matches(String id, long size, InputStream content) throws IOException {
    return of(id.length() != SHA1_DIGITS, size, content).equals(id);
  }

  /** The id that git gives a blob with this content. */
  static String of(boolean isSha256, long size, InputStream content) throws IOException {
    try {
      MessageDigest digest = MessageDigest.getInstance(isSha256 ? "SHA-256" : "SHA-1");
      digest.update(("blob " + size + "\0").getBytes(US_ASCII));
      content.transferTo(new DigestOutputStream(OutputStream.nullOutputStream(), digest));
      return HexFormat.of().formatHex(digest.digest());
    } catch (NoSuchAlgorithmException impossible) {
      throw new AssertionError(impossible);
    }
  }
}
