package io.grapevine.run.socket;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The stdin of a {@link SocketClient}. It reads only when asked, and keeps what it has read. */
final class ClientInput {
  private final InputStream from;
  private final Consumer<Frame> send;

  // All guarded by this.
  private final NavigableMap<Long, byte[]> pieces = new TreeMap<>();
  private final Set<Long> wanted = new HashSet<>();
  private long length;
  private boolean isReading;

  /** Null until the input has ended, and empty if it has ended in order. */
  private @Nullable String end;

  ClientInput(InputStream from, Consumer<Frame> send) {
    this.from = from;
    this.send = send;
  }

  /** Answers a {@link Frame.Kind#READ} on another thread, since stdin may stay silent for ever. */
  synchronized void request(long offset, long keepFrom) {
    pieces.headMap(Objects.requireNonNullElse(pieces.floorKey(keepFrom), 0L)).clear();
    wanted.add(offset);
    Thread.ofVirtual().start(this::answer);
  }

  private void answer() {
    takeAnswers().forEach(send);
  }

  private synchronized List<Frame> takeAnswers() {
    List<Frame> answers = new ArrayList<>();
    for (long offset : List.copyOf(wanted)) {
      Map.Entry<Long, byte[]> piece = pieces.floorEntry(offset);
      if (offset < length && piece != null) {
        byte[] bytes = piece.getValue();
        answers.add(
            Frame.of(
                Frame.Kind.INPUT,
                offset,
                Arrays.copyOfRange(bytes, (int) (offset - piece.getKey()), bytes.length)));
      } else if (offset != length) {
        answers.add(Frame.of(Frame.Kind.INPUT_FAILED, offset, new byte[0]));
      } else if (end != null) {
        answers.add(
            Frame.of(
                end.isEmpty() ? Frame.Kind.INPUT : Frame.Kind.INPUT_FAILED,
                offset,
                end.getBytes(UTF_8)));
      } else {
        if (!isReading) {
          isReading = true;
          Thread.ofPlatform().daemon().name("grapevine-stdin").start(this::read);
        }
        continue;
      }
      wanted.remove(offset);
    }
    return answers;
  }

  private void read() {
    byte[] buffer = new byte[Frame.PIECE_MAX];
    try {
      int count = from.read(buffer);
      add(Arrays.copyOf(buffer, Math.max(0, count)), count < 0 ? "" : null);
    } catch (IOException unreadable) {
      add(new byte[0], String.valueOf(unreadable.getMessage()));
    }
    answer();
  }

  private synchronized void add(byte[] piece, @Nullable String ending) {
    // An input that cannot be read from the start, as under nohup, counts as empty.
    end = ending != null && length == 0 ? "" : ending;
    pieces.put(length, piece);
    length += piece.length;
    isReading = false;
  }
}
