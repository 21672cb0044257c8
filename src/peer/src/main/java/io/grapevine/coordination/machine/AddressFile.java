package io.grapevine.coordination.machine;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import io.grapevine.files.PrivateFiles;
import io.grapevine.libp2p.identity.SecretFile;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A file next to the peer's key file that contains the peer's URL. The peer holds a lock on it
 * while listening, and the operating system releases the lock when the process exits for any
 * reason. CLI commands use the URL only while the file is locked, because another user's program
 * could bind the port while the peer is down.
 *
 * <p>The peer can still exit between that check and the request, and HTTP clients automatically
 * retry failed requests. Commands therefore never send the API key. They send a token from a second
 * file, which is valid only as long as this peer process runs.
 */
public final class AddressFile {
  private static final String NAME = "address";
  private static final String TOKEN = "address.token";

  /**
   * Maximum content size. The locks are placed beyond this offset, because Windows does not let
   * other processes read locked bytes.
   */
  private static final int MAX_BYTES = 4096;

  private AddressFile() {}

  /**
   * Writes the URL at which this process listens.
   *
   * @param token the token that CLI commands must send, or null if none is required
   * @return a handle that must be closed before the port is closed
   * @throws IOException if the file cannot be written, is not private, or is locked by another peer
   */
  public static synchronized Closeable publish(Path keyFile, String url, @Nullable String token)
      throws IOException {
    Path file = keyFile.resolveSibling(NAME);
    PrivateFiles.createDirectoryOf(file);
    FileChannel channel =
        FileChannel.open(file, Set.of(CREATE, WRITE), PrivateFiles.fileMode(file));
    try {
      // The first lock excludes other peers. CLI commands test a second lock, which is acquired
      // only after the content has been written.
      if (!tryLock(channel, MAX_BYTES + 1, false)) {
        throw new IOException("another peer is using " + file);
      }
      channel.truncate(0).write(ByteBuffer.wrap(url.getBytes(UTF_8)));
      SecretFile.replace(file.resolveSibling(TOKEN), Objects.toString(token, "").getBytes(UTF_8));
      channel.lock(MAX_BYTES, 1, false);
      return channel;
    } catch (IOException failed) {
      channel.close();
      throw failed;
    }
  }

  /**
   * Returns the URL of the peer that uses this key file, or empty if the peer is not running.
   *
   * @throws IOException if the file cannot be read, or another user may have written it
   */
  public static synchronized Optional<String> find(Path keyFile) throws IOException {
    Path file = keyFile.resolveSibling(NAME);
    if (Files.notExists(file) || Files.isSymbolicLink(file)) {
      return Optional.empty();
    }
    PrivateFiles.createDirectoryOf(file);
    try (FileChannel channel = FileChannel.open(file, READ)) {
      return tryLock(channel, MAX_BYTES, true)
          ? Optional.empty()
          : Optional.of(new String(Channels.newInputStream(channel).readNBytes(MAX_BYTES), UTF_8));
    }
  }

  /** The token of a peer that {@link #find} has just found; empty if it needs none. */
  public static Optional<String> token(Path keyFile) throws IOException {
    return Optional.of(Files.readString(keyFile.resolveSibling(TOKEN)))
        .filter(token -> !token.isEmpty());
  }

  private static boolean tryLock(FileChannel channel, long position, boolean shared)
      throws IOException {
    try {
      return channel.tryLock(position, 1, shared) != null;
    } catch (OverlappingFileLockException heldByThisProcess) {
      return false;
    }
  }
}
