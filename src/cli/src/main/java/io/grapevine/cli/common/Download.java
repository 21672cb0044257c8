package io.grapevine.cli.common;

import io.grapevine.files.Disk;
import io.grapevine.job.data.DamagedDataException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * An input stream that downloads a result or a file. If the connection breaks or stalls, the
 * download resumes with a range request (RFC 9110 section 14). No {@code If-Range} validator is
 * needed, because results and files are immutable.
 */
public final class Download extends InputStream {
  private final PeerClient peer;
  private final String path;
  private final String accept;
  private final CallBackoff backoff;
  private @Nullable InputStream body;
  private long position;

  /**
   * Creates a download that fails with a {@link CallException} once its retries have made no
   * progress for {@code retryTimeout}.
   */
  public Download(PeerClient peer, String path, Duration retryTimeout) {
    this(peer, path, PeerClient.ANY_RESULT, retryTimeout);
  }

  public Download(PeerClient peer, String path, String accept, Duration retryTimeout) {
    this.accept = accept;
    this.peer = peer;
    this.path = path;
    this.backoff = new CallBackoff(retryTimeout);
  }

  /** Writes a stream to a new file, verifies its SHA-256 against the hex digest, and fsyncs it. */
  public static void save(InputStream source, String digest, Path file) throws IOException {
    try (source;
        OutputStream target = Files.newOutputStream(file, StandardOpenOption.CREATE_NEW)) {
      if (!Upload.copy(source, target).hex().equals(digest)) {
        throw new DamagedDataException("The download is damaged. Try again.");
      }
    }
    Disk.sync(file);
  }

  @Override
  public int read() throws IOException {
    byte[] one = new byte[1];
    return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
  }

  @Override
  public int read(byte[] buffer, int offset, int length) throws IOException {
    while (true) {
      try {
        if (body == null) {
          body = peer.open(path, accept, position);
        }
        int count = body.read(buffer, offset, length);
        position += Math.max(0, count);
        backoff.reset();
        return count;
      } catch (IOException failed) {
        close();
        backoff.sleepOrRethrow(
            failed instanceof CallException refused
                ? refused
                : new CallException(
                    "The download was interrupted repeatedly. Check the connection.", failed));
      }
    }
  }

  @Override
  public void close() {
    try {
      if (body != null) {
        body.close();
      }
    } catch (IOException _) {
      // The connection is being discarded anyway.
    }
    body = null;
  }
}
