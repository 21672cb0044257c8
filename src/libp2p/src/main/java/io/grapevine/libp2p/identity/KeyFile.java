package io.grapevine.libp2p.identity;

import io.grapevine.libp2p.multiformats.MalformedException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.SecureRandom;
import java.util.Set;

/**
 * The file that stores a peer's identity. It contains the protobuf-encoded private key, and only
 * its owner can read it. It is written atomically and never overwritten. Processes that create it
 * at the same time get the same identity.
 */
public final class KeyFile {

  private static final Set<PosixFilePermission> OTHERS =
      PosixFilePermissions.fromString("---rwxrwx");

  private KeyFile() {}

  /**
   * Reads the identity, or creates one if there is no file yet; missing directories are created.
   *
   * @throws KeyFileException if the file or its directory cannot be read or written, the file is
   *     not a valid key, or users other than its owner can access it
   */
  public static KeyPair loadOrCreate(Path file) throws KeyFileException {
    Path absolute = file.toAbsolutePath();
    if (!Files.exists(absolute)) {
      create(absolute);
    }
    return load(absolute);
  }

  private static KeyPair load(Path file) throws KeyFileException {
    if (!Files.isRegularFile(file)) {
      throw new KeyFileException(
          "The key file %s is not a regular file. Configure the path of a file.".formatted(file));
    }
    try (InputStream in = Files.newInputStream(file)) {
      requireOwnerOnly(file);
      return KeyPair.decodePrivateKey(in.readNBytes(KeyMessage.MAX_BYTES + 1));
    } catch (KeyFileException e) {
      throw e;
    } catch (MalformedException e) {
      throw new KeyFileException(
          ("The key file %s is corrupt: %s. Restore it from a backup, or move it away and start"
                  + " again to get a new identity.")
              .formatted(file, e.getMessage()),
          e);
    } catch (IOException e) {
      throw new KeyFileException(
          "The key file %s cannot be read: %s. Check that this user may read it."
              .formatted(file, reason(e)),
          e);
    }
  }

  private static void requireOwnerOnly(Path file) throws IOException {
    if (!SecretFile.isPosix(file)) {
      return;
    }
    Set<PosixFilePermission> permissions = Files.getPosixFilePermissions(file);
    if (permissions.stream().anyMatch(OTHERS::contains)) {
      throw new KeyFileException(
          ("The key file %s has the mode %s, so other users have access to the private"
                  + " key. Run: chmod 600 %s")
              .formatted(file, PosixFilePermissions.toString(permissions), file));
    }
  }

  private static void create(Path file) throws KeyFileException {
    try {
      SecretFile.createIfAbsent(file, KeyPair.generate(new SecureRandom()).encodedPrivateKey());
    } catch (IOException e) {
      throw new KeyFileException(
          ("The key file %s cannot be created: %s. Check that its directory exists and that this"
                  + " user may write there, or configure another path.")
              .formatted(file, reason(e)),
          e);
    }
  }

  private static String reason(IOException e) {
    String message = e.getMessage();
    return e.getClass().getSimpleName() + (message == null ? "" : " (" + message + ")");
  }
}
