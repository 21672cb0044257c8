package io.grapevine.files.exchange;

import static io.grapevine.files.exchange.PieceOutput.PIECE_MAX;
import static io.grapevine.network.wire.WireFields.require;

import io.grapevine.libp2p.multiformats.MalformedException;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.zip.DataFormatException;
import java.util.zip.Inflater;
import org.jspecify.annotations.Nullable;

/**
 * Reads what a {@link PieceOutput} has written. No piece inflates to more than 64 KiB. The end of
 * the stream is an {@link java.io.EOFException}, since a reader knows how much it expects. Not
 * thread-safe.
 */
final class PieceInput extends InputStream {
  private final DataInputStream in;

  /** The buffer has one spare byte, to detect a piece that inflates beyond the limit. */
  private final byte[] piece = new byte[PIECE_MAX + 1];

  private byte[] compressed = new byte[0];
  private @Nullable Inflater inflater;
  private int start;
  private int end;
  private long waitedNanos;

  PieceInput(InputStream in) {
    this.in = new DataInputStream(in);
  }

  /** The total time spent reading from the underlying stream. */
  long waitedNanos() {
    return waitedNanos;
  }

  @Override
  public int read() throws IOException {
    receive();
    return piece[start++] & 0xff;
  }

  @Override
  public int read(byte[] target, int offset, int length) throws IOException {
    if (length == 0) {
      return 0;
    }
    receive();
    int count = Math.min(length, end - start);
    System.arraycopy(piece, start, target, offset, count);
    start += count;
    return count;
  }

  private void receive() throws IOException {
    if (start < end) {
      return;
    }
    long began = System.nanoTime();
    int length = in.readInt();
    require(length != 0 && length >= -PIECE_MAX && length <= PIECE_MAX, "a piece has a wrong size");
    if (length < 0 && compressed.length == 0) {
      compressed = new byte[PIECE_MAX];
    }
    in.readFully(length < 0 ? compressed : piece, 0, Math.abs(length));
    waitedNanos += System.nanoTime() - began;
    end = length < 0 ? inflate(-length) : length;
    start = 0;
  }

  private int inflate(int length) throws MalformedException {
    if (inflater == null) {
      inflater = new Inflater(true);
    }
    inflater.reset();
    inflater.setInput(compressed, 0, length);
    try {
      int count = inflater.inflate(piece);
      require(inflater.finished() && count > 0 && count <= PIECE_MAX, "a piece has a wrong size");
      return count;
    } catch (DataFormatException broken) {
      throw new MalformedException("a piece cannot be inflated", broken);
    }
  }

  /** Frees the decompressor. It does not close the underlying stream. */
  @Override
  public void close() {
    if (inflater != null) {
      inflater.end();
    }
  }
}
