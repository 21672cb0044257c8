package io.grapevine.network;

import static io.grapevine.network.wire.WireFields.require;

import io.grapevine.coordination.machine.Spool;
import io.grapevine.job.ShareFormat;
import io.grapevine.job.data.Bytes;
import java.io.IOException;
import java.util.Optional;

/** The beginning of the result of a share, which comes in pieces. For one thread. */
final class ShareOutput {
  private final Spool.Writer bytes;
  private long size;

  /** One for each item, so that a worker cannot flood the scheduler. */
  private int reportsLeft;

  ShareOutput(Spool.Scope spool, int items) {
    this.bytes = spool.writer();
    this.reportsLeft = items;
  }

  /** Adds a piece. Returns all whole lines so far if it has completed one. */
  Optional<Bytes> add(byte[] piece) throws IOException {
    size += piece.length;
    require(size <= ShareFormat.RESULT_SIZE_MAX, "the output of the share is too large");
    bytes.write(piece);
    for (int end = piece.length; end > 0 && reportsLeft > 0; end--) {
      if (piece[end - 1] == '\n') {
        reportsLeft--;
        return Optional.of(bytes.soFar().slice(0, size - piece.length + end));
      }
    }
    return Optional.empty();
  }

  /** All pieces. */
  Bytes finish() throws IOException {
    return bytes.finish();
  }

  /** Frees the file. Lines that were returned stay readable. */
  void discard() {
    bytes.discard();
  }
}
