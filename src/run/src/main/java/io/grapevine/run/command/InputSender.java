package io.grapevine.run.command;

import io.grapevine.run.channel.JobChannel;
import io.grapevine.run.console.RunInput;
import io.grapevine.run.socket.Session;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Sends a client's input over channels, as {@link RunInput} describes. Each channel begins where
 * its worker says, so it can continue where the last one broke, or start again for another machine.
 */
final class InputSender {
  /** Input up to this size is kept as a whole, for a command that starts again. */
  static final int KEPT_MAX = 16 << 20;

  /** Has the input, as {@link Session#read} does. */
  @FunctionalInterface
  interface Source {
    byte[] read(long offset, long keepFrom) throws IOException;
  }

  private final Source source;
  private final BooleanSupplier mayRepeat;
  private volatile long confirmed;
  private volatile Session.@Nullable InputException lost;

  /**
   * @param mayRepeat false once the input has keys that were typed at a terminal
   */
  InputSender(Source source, BooleanSupplier mayRepeat) {
    this.source = source;
    this.mayRepeat = mayRepeat;
  }

  /**
   * Returns when the worker has confirmed the end of the input.
   *
   * @throws Session.InputException if the worker needs bytes that cannot be had
   */
  void send(JobChannel channel) throws IOException {
    DataInputStream confirmations = new DataInputStream(channel.input());
    long start = confirmations.readLong();
    if (start < confirmed && !mayRepeat.getAsBoolean()) {
      throw new Session.InputException(
          "The command had to start again, and what you typed cannot be repeated.");
    }
    confirmed = start;
    Thread.ofVirtual().name("grapevine-input").start(() -> write(channel, start));
    try {
      byte[] number = new byte[Long.BYTES];
      while (confirmations.readNBytes(number, 0, Long.BYTES) == Long.BYTES) {
        confirmed = ByteBuffer.wrap(number).getLong();
      }
    } catch (IOException broken) {
      throw Objects.requireNonNullElse(lost, broken);
    }
  }

  private void write(JobChannel channel, long start) {
    try {
      long offset = start;
      while (true) {
        byte[] piece = source.read(offset, confirmed > KEPT_MAX ? confirmed : 0);
        if (piece.length == 0) {
          break;
        }
        channel.output().write(piece);
        offset += piece.length;
      }
      channel.closeWrite();
    } catch (IOException ended) {
      // The reader of the confirmations reports it. The command's input stays open, so that it
      // cannot take a part for the whole.
      lost = ended instanceof Session.InputException cause ? cause : lost;
      channel.close();
    }
  }
}
