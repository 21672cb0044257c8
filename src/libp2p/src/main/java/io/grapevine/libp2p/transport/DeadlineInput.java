package io.grapevine.libp2p.transport;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.SocketTimeoutException;
import java.time.Duration;

/**
 * An input stream with one deadline for all reads, so that a remote cannot stall the caller by
 * sending slowly. It never reads ahead, so data that follows a handshake is left for the next
 * reader.
 */
public final class DeadlineInput extends FilterInputStream {
  private final long deadline;
  private final Wait wait;

  /** Sets the timeout for the next read from the underlying stream. */
  @FunctionalInterface
  public interface Wait {

    /** The next read must end within {@code left}, which is positive. */
    void limit(Duration left) throws IOException;
  }

  /**
   * @param deadline the deadline on the monotonic clock, in nanoseconds
   */
  public DeadlineInput(InputStream in, long deadline, Wait wait) {
    super(in);
    this.deadline = deadline;
    this.wait = wait;
  }

  /**
   * Wraps a socket's input. Each read first flushes the output, because the remote may be waiting
   * for it.
   *
   * @param input the stream that reads from the socket, perhaps through a cipher
   */
  static DeadlineInput of(
      RawConnection socket, InputStream input, OutputStream output, long deadline) {
    return new DeadlineInput(
        input,
        deadline,
        left -> {
          output.flush();
          socket.readTimeout(left);
        });
  }

  @Override
  public int read() throws IOException {
    limitWait();
    return super.read();
  }

  @Override
  public int read(byte[] target, int offset, int length) throws IOException {
    limitWait();
    return super.read(target, offset, length);
  }

  private void limitWait() throws IOException {
    long left = deadline - System.nanoTime();
    if (left <= 0) {
      throw new SocketTimeoutException("exchange took too long");
    }
    wait.limit(Duration.ofNanos(left));
  }
}
