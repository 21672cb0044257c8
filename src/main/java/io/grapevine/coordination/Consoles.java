package io.grapevine.coordination;

import io.grapevine.job.AttemptId;
import io.grapevine.libp2p.peer.PeerId;
import java.io.Closeable;
import java.io.IOException;

/**
 * Port: the standard streams of running attempts. The network offers it to a requester, and the
 * runner offers it to the network. So {@code other} is the worker in the first case, and the
 * requester in the second. Safe for use by many threads.
 */
public interface Consoles {
  /** Most bytes of one read or write. */
  int PIECE_MAX = 60 << 10;

  /**
   * Opens the output of an attempt.
   *
   * @param isError whether to read the standard error
   * @param follow whether to read until the attempt ends; else up to the present end
   * @throws IOException here or at the first read, if the attempt does not run there
   */
  Output read(PeerId other, AttemptId attempt, boolean isError, long offset, boolean follow)
      throws IOException;

  /**
   * Sends input. Waits two seconds at most for the attempt to read it.
   *
   * @throws IOException if it is not known whether the input has arrived
   */
  Intake write(PeerId other, AttemptId attempt, Input input) throws IOException;

  /** Output that grows. For one thread. */
  interface Output extends Closeable {
    /**
     * Reads the next bytes.
     *
     * @param buffer of {@link #PIECE_MAX} bytes
     * @return their number; 0 after about a second without any; -1 at the end
     */
    int read(byte[] buffer) throws IOException;
  }

  /**
   * A piece of input.
   *
   * @param offset of its first byte. Bytes that have arrived before are skipped
   * @param isLast whether the input ends after it
   */
  @SuppressWarnings("ArrayRecordComponent") // Passed on, never compared.
  record Input(long offset, byte[] bytes, boolean isLast) {
    /** The offset of bytes that follow whatever has arrived. */
    public static final long APPEND = -1;
  }

  /** What became of a piece of input. */
  enum Intake {
    ACCEPTED,
    /** The attempt has not begun, or reads slowly. Send the piece again. */
    LATER,
    /** It takes no input, or none any more, or bytes before the offset are missing. */
    CLOSED
  }
}
