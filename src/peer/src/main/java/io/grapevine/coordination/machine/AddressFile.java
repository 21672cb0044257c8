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
 * The file beside a peer's key that has the URL of the peer. The peer locks it while it listens,
 * and the system releases the lock however the process ends. Commands call this URL only while it
 * is locked: while the peer is off, a program of another user can have its port.
 *
 * <p>The peer can still end between that check and the call, and HTTP clients repeat a broken call
 * by themselves. So commands never send the key, but the token in a second file, which dies with
 * the peer.
 */
public final class AddressFile {
  private static final String NAME = "address";
  private static final String TOKEN = "address.token";

  /** The lock is on the byte after these, since Windows does not let others read locked bytes. */
  private static final int MAX_BYTES = 4096;

  private AddressFile() {}

  /**
   * Writes the URL at which this process listens.
   *
   * @param token the token for the commands, or null if they need none
   * @return a handle that must be closed before the port is closed
   * @throws IOException if the file cannot be written, is not private, or another peer has it
   */
  public static synchronized Closeable publish(Path keyFile, String url, @Nullable String token)
      throws IOException {
    Path file = keyFile.resolveSibling(NAME);
    PrivateFiles.createDirectoryOf(file);
    FileChannel channel =
        FileChannel.open(file, Set.of(CREATE, WRITE), PrivateFiles.fileMode(file));
    try {
      // One lock keeps other peers out. Commands test a second one, which follows the content.
      if (!tryLock(channel, MAX_BYTES + 1, false)) {
        throw new IOException("another peer uses " + file);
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
   * The URL of the peer with this key; empty if it does not run.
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
