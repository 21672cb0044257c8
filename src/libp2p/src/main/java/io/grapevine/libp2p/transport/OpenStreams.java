package io.grapevine.libp2p.transport;

import io.grapevine.libp2p.yamux.YamuxStream;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** The open streams of a connection. Guarded by the connection's lock. */
final class OpenStreams {
  private final Map<YamuxStream, MuxStream> streams = new HashMap<>();

  /** Streams that we have closed but the remote has not, oldest first. */
  private final Set<MuxStream> closing = new LinkedHashSet<>();

  /** Streams that ended while the lock was held. Their callbacks run after it is released. */
  private List<MuxStream> ended = new ArrayList<>();

  void add(MuxStream stream) {
    streams.put(stream.yamux(), stream);
  }

  Optional<MuxStream> find(YamuxStream yamux) {
    return Optional.ofNullable(streams.get(yamux));
  }

  List<YamuxStream> all() {
    return List.copyOf(streams.keySet());
  }

  /**
   * Removes a stream that has ended in both directions. Returns false if it was already removed.
   */
  boolean end(YamuxStream yamux) {
    MuxStream stream = streams.remove(yamux);
    if (stream == null) {
      return false;
    }
    closing.remove(stream);
    stream.markEnded();
    ended.add(stream);
    return true;
  }

  /** Sets the deadline by which the remote must close its side of a stream. */
  void awaitEnd(MuxStream stream, long deadline) {
    stream.closeDeadline = deadline;
    closing.add(stream);
  }

  /** Returns the streams that the remote has not closed in time. */
  List<MuxStream> overdue(long now) {
    return closing.stream().takeWhile(stream -> stream.closeDeadline - now <= 0).toList();
  }

  /** The streams that have ended since the last call. */
  List<MuxStream> takeEnded() {
    if (ended.isEmpty()) {
      return List.of();
    }
    List<MuxStream> over = ended;
    ended = new ArrayList<>();
    return over;
  }
}
