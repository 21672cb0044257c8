package io.grapevine.files.exchange;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.zip.Deflater;
import org.jspecify.annotations.Nullable;

/**
 * Cuts a stream into pieces of at most 64 KiB, and compresses them while the link is slow. Pieces
 * span blocks, so small files are compressed together. Not thread-safe.
 *
 * <p>A piece is its length in four bytes, negative if it is compressed, and its bytes. When pieces
 * do not shrink, compression backs off exponentially, so that incompressible data such as video
 * costs almost no CPU time.
 */
final class PieceOutput extends OutputStream {
  static final int PIECE_MAX = 64 << 10;
  private static final int HEADER = Integer.BYTES;
  private static final int COMPRESSED_MIN = 512;
  private static final int PAUSE_MAX = 64;

  private final OutputStream out;
  private final LinkRate rate;
  private final byte[] piece = new byte[HEADER + PIECE_MAX];
  private byte[] compressed = new byte[0];
  private @Nullable Deflater deflater;
  private int filled;
  private boolean mayCompress = true;
  private int pause;
  private int pauseLeft;

  PieceOutput(OutputStream out, LinkRate rate) {
    this.out = out;
    this.rate = rate;
  }

  /**
   * Enables or disables compression. It is disabled while the receiver is the bottleneck, which the
   * sender would otherwise mistake for a slow link.
   */
  void mayCompress(boolean may) {
    mayCompress = may;
  }

  @Override
  public void write(int value) throws IOException {
    write(new byte[] {(byte) value}, 0, 1);
  }

  @Override
  public void write(byte[] source, int offset, int length) throws IOException {
    for (int done = 0; done < length; ) {
      int count = Math.min(length - done, PIECE_MAX - filled);
      System.arraycopy(source, offset + done, piece, HEADER + filled, count);
      filled += count;
      done += count;
      if (filled == PIECE_MAX) {
        sendPiece();
      }
    }
  }

  @Override
  public void flush() throws IOException {
    if (filled > 0) {
      sendPiece();
    }
    out.flush();
  }

  private void sendPiece() throws IOException {
    int shrunk = mayCompress && filled >= COMPRESSED_MIN && rate.isSlow() ? compress() : 0;
    byte[] bytes = shrunk > 0 ? compressed : piece;
    int length = shrunk > 0 ? shrunk : filled;
    ByteBuffer.wrap(bytes).putInt(shrunk > 0 ? -shrunk : filled);
    filled = 0;
    long start = System.nanoTime();
    out.write(bytes, 0, HEADER + length);
    if (mayCompress) {
      rate.sent(length, System.nanoTime() - start);
    }
  }

  /**
   * Returns the compressed length, or 0 if compression is backing off or saves less than an eighth.
   */
  private int compress() {
    if (pauseLeft > 0) {
      pauseLeft--;
      return 0;
    }
    if (deflater == null) {
      deflater = new Deflater(Deflater.BEST_SPEED, true);
      compressed = new byte[piece.length];
    }
    deflater.reset();
    deflater.setInput(piece, HEADER, filled);
    deflater.finish();
    int length = deflater.deflate(compressed, HEADER, filled - filled / 8);
    pause = deflater.finished() ? 0 : Math.clamp(2L * pause, 1, PAUSE_MAX);
    pauseLeft = pause;
    return deflater.finished() ? length : 0;
  }

  /** Frees the compressor. It neither flushes nor closes the underlying stream. */
  @Override
  public void close() {
    if (deflater != null) {
      deflater.end();
    }
  }
}
