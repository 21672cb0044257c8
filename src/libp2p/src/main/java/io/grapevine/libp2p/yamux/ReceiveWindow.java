package io.grapevine.libp2p.yamux;

/**
 * The receive window of one stream: how far the remote may send ahead of the reader. It starts at
 * the size that the specification fixes and doubles while it limits the stream, since a long and
 * fast path needs a window of bandwidth times delay. It limits the stream if the reader has read
 * everything, and at least a window in the last two turns. So slow streams and slow readers keep
 * the small window. It halves when the stream slows down, since all that a sender has queued is in
 * front of the other streams of the connection.
 *
 * <p>That queue also delays the credit for the opposite direction, so a download that begins beside
 * an upload would never seem busy enough to grow. It therefore {@linkplain #inherit inherits} the
 * size that the stream before it has reached.
 */
final class ReceiveWindow {
  private static final int GRACE_TURNS = 12;

  private int size = YamuxConfig.WINDOW_BYTES;
  private long takenThisTurn;
  private long takenLastTurn;

  /**
   * The turns that an inherited size still has to prove itself, since its credit must travel first.
   */
  private int turnsOfGrace;

  int size() {
    return size;
  }

  /** By how much it has grown, in bytes. */
  int growth() {
    return size - YamuxConfig.WINDOW_BYTES;
  }

  /** The reader took bytes. */
  void taken(int bytes) {
    takenThisTurn += bytes;
  }

  /** A turn is over. */
  void turn() {
    takenLastTurn = takenThisTurn;
    takenThisTurn = 0;
    turnsOfGrace = Math.max(0, turnsOfGrace - 1);
  }

  /** Whether a window or more was taken in this turn and the last one. */
  boolean busy() {
    return takenThisTurn + takenLastTurn >= size;
  }

  /** Whether it has grown, and less than half of it was taken in this turn and the last one. */
  boolean oversized() {
    return growth() > 0 && turnsOfGrace == 0 && takenThisTurn + takenLastTurn < size / 2;
  }

  /** Halves, and returns the bytes that went. */
  int shrink() {
    size /= 2;
    return size;
  }

  /** Doubles, and returns the bytes that came on top. */
  int grow() {
    int more = size;
    size += more;
    return more;
  }

  /** Whether it has its first size, and half of that was taken in this turn and the last one. */
  boolean mayInherit() {
    return growth() == 0 && takenThisTurn + takenLastTurn >= size / 2;
  }

  /** Takes over the growth of a stream that has ended. */
  void inherit(int growth) {
    size += growth;
    turnsOfGrace = GRACE_TURNS;
  }

  /**
   * The credit that is worth an update. What is not reported is missing on the path, so a large
   * window is renewed in small steps. One that is about to shrink collects the half that it will
   * withhold.
   */
  int creditStep() {
    return oversized() ? size / 2 : Math.max(YamuxConfig.WINDOW_BYTES / 2, size / 16);
  }
}
