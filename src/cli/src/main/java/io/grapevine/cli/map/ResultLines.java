package io.grapevine.cli.map;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import io.grapevine.cli.common.CallException;
import io.grapevine.job.data.Bytes;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Collects the result lines of a batch, which arrive in the order of completion, so that they can
 * be read by item. They are kept in a temporary file, because a line can have any length.
 */
final class ResultLines implements AutoCloseable {
  private static final Pattern HEAD = Pattern.compile("\\{\"item\":([0-9]{1,9}),\"(\\w+)\"");
  private static final int HEAD_BYTES = 40;

  private final FileChannel spool;
  private final Map<Integer, Line> lines = new HashMap<>();
  private int lastItem;

  /**
   * @param kind the name of the member after {@code item}, such as {@code failure}
   * @param text the line with its line break
   */
  record Line(int item, String kind, Bytes text) {}

  ResultLines() throws IOException {
    spool =
        FileChannel.open(
            Files.createTempFile("grapevine-", ".jsonl"), READ, WRITE, DELETE_ON_CLOSE);
  }

  /** The item of the line that arrived last, or 0. */
  int lastItem() {
    return lastItem;
  }

  @Nullable Line take(int item) {
    return lines.remove(item);
  }

  /** Adds the complete lines of a response. A line that is cut off is ignored. */
  void add(InputStream response) throws IOException {
    long start = spool.position();
    long end = start;
    byte[] buffer = new byte[Bytes.MAX_PIECE];
    for (int count; (count = read(response, buffer)) >= 0; end += count) {
      for (ByteBuffer rest = ByteBuffer.wrap(buffer, 0, count); rest.hasRemaining(); ) {
        spool.write(rest);
      }
      for (int at = 0; at < count; at++) {
        if (buffer[at] == '\n') {
          add(slice(start, end + at + 1));
          start = end + at + 1;
        }
      }
    }
  }

  private static int read(InputStream response, byte[] buffer) throws CallException {
    try {
      return response.read(buffer);
    } catch (IOException broken) {
      throw new CallException("The download of the results was interrupted.", broken);
    }
  }

  private void add(Bytes text) throws IOException {
    Matcher head = HEAD.matcher(new String(text.slice(0, HEAD_BYTES).array(), ISO_8859_1));
    if (!head.lookingAt()) {
      throw new IOException("The peer did not respond with results. Check its address.");
    }
    lastItem = Integer.parseInt(head.group(1));
    lines.put(lastItem, new Line(lastItem, head.group(2), text));
  }

  private Bytes slice(long start, long end) {
    return Bytes.of(
        position -> {
          ByteBuffer piece =
              ByteBuffer.allocate((int) Math.min(end - start - position, Bytes.MAX_PIECE));
          while (piece.hasRemaining()) {
            spool.read(piece, start + position + piece.position());
          }
          return piece.array();
        },
        end - start);
  }

  @Override
  public void close() throws IOException {
    spool.close();
  }
}
