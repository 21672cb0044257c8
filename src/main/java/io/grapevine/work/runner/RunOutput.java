package io.grapevine.work.runner;

import io.grapevine.coordination.JobRunner.RunListener;
import io.grapevine.job.Bytes;
import io.grapevine.job.Content;
import io.grapevine.worker.Assignment;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.util.Arrays;

/** The result of a run that its handler writes piece by piece. For the thread of the handler. */
abstract sealed class RunOutput extends OutputStream {
  final String mediaType;
  long size;

  private RunOutput(String mediaType) {
    this.mediaType = mediaType;
  }

  /** What is to be delivered at the end. */
  abstract Content rest();

  /** Bytes that have left already. */
  long sent() {
    return 0;
  }

  /** Whether more was written than a result may have. */
  boolean isTooLarge() {
    return false;
  }

  abstract void add(byte[] source, int offset, int length) throws IOException;

  @Override
  public void write(int next) throws IOException {
    write(new byte[] {(byte) next}, 0, 1);
  }

  @Override
  public void write(byte[] source, int offset, int length) throws IOException {
    size += length;
    add(source, offset, length);
  }

  /** Output that leaves for the client at once. */
  static final class Live extends RunOutput {
    private final Assignment assignment;
    private final RunListener listener;

    Live(String mediaType, Assignment assignment, RunListener listener) {
      super(mediaType);
      this.assignment = assignment;
      this.listener = listener;
    }

    @Override
    void add(byte[] source, int offset, int length) throws IOException {
      int end = offset + length;
      try {
        for (int from = offset; from < end; from += RunListener.PIECE_MAX) {
          byte[] piece =
              Arrays.copyOfRange(source, from, Math.min(end, from + RunListener.PIECE_MAX));
          listener.written(assignment, mediaType, Bytes.wrap(piece));
        }
      } catch (InterruptedException stopped) {
        Thread.currentThread().interrupt();
        throw new InterruptedIOException("the run was stopped");
      }
    }

    @Override
    long sent() {
      return size;
    }

    @Override
    Content rest() {
      return Content.of(mediaType, new byte[0]);
    }
  }

  /** Output that becomes a result like any other. */
  static final class Collected extends RunOutput {
    private final ByteArrayOutputStream content = new ByteArrayOutputStream();
    private final int sizeMax;

    Collected(String mediaType, int sizeMax) {
      super(mediaType);
      this.sizeMax = sizeMax;
    }

    @Override
    void add(byte[] source, int offset, int length) throws IOException {
      if (isTooLarge()) {
        throw new IOException("the result has more than %d bytes, the limit".formatted(sizeMax));
      }
      content.write(source, offset, length);
    }

    @Override
    boolean isTooLarge() {
      return size > sizeMax;
    }

    @Override
    Content rest() {
      return Content.of(mediaType, content.toByteArray());
    }
  }
}
