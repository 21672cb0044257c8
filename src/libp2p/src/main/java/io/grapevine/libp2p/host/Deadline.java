package io.grapevine.libp2p.host;

import io.grapevine.libp2p.transport.DeadlineInput;
import io.grapevine.libp2p.transport.MuxStream;
import java.time.Duration;

/** A deadline on the monotonic clock, shared by several consecutive steps. */
record Deadline(long nanoTime) {
  static Deadline after(Duration time) {
    return new Deadline(System.nanoTime() + time.toNanos());
  }

  /** Returns the remaining time, or zero if the deadline has passed. */
  Duration left() {
    return Duration.ofNanos(Math.max(0, nanoTime - System.nanoTime()));
  }

  boolean over() {
    return nanoTime - System.nanoTime() <= 0;
  }

  /** Wraps the stream's input so that reads time out at this deadline. */
  DeadlineInput limit(MuxStream stream) {
    return new DeadlineInput(stream.input(), nanoTime, stream::readTimeout);
  }

  DeadlineInput limit(Stream stream) {
    return new DeadlineInput(stream.input(), nanoTime, stream::readTimeout);
  }

  /** Returns the smaller of {@code time} and the remaining time. */
  Duration atMost(Duration time) {
    Duration left = left();
    return left.compareTo(time) < 0 ? left : time;
  }
}
