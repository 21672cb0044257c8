package io.grapevine.run.console;

import io.grapevine.run.channel.ChannelException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The place of a reader in the two outputs of one attempt: the number of bytes that it has of each.
 *
 * @param stdout an offset, or {@link #UNWANTED}
 * @param stderr likewise
 */
public record OutputCursor(long stdout, long stderr) {
  /** The offset of an output that the reader does not want. */
  public static final long UNWANTED = -1;

  /** Before the first byte of both. */
  public static final OutputCursor START = new OutputCursor(0, 0);

  /** The kind of the channel that delivers {@link OutputRecord}s. */
  public static final String KIND = "output";

  private static final String FOLLOW = "/follow";
  private static final Pattern ARGUMENT =
      Pattern.compile("(-1|[0-9]{1,18})/(-1|[0-9]{1,18})(" + FOLLOW + ")?");

  /** A place in one output alone. */
  public static OutputCursor of(StandardStream stream, long offset) {
    return new OutputCursor(UNWANTED, UNWANTED).with(stream, offset);
  }

  public long offset(StandardStream stream) {
    return stream == StandardStream.STDOUT ? stdout : stderr;
  }

  public boolean wants(StandardStream stream) {
    return offset(stream) != UNWANTED;
  }

  public OutputCursor with(StandardStream stream, long offset) {
    return stream == StandardStream.STDOUT
        ? new OutputCursor(offset, stderr)
        : new OutputCursor(stdout, offset);
  }

  /** The place behind a record. */
  public OutputCursor after(OutputRecord record) {
    return with(record.stream(), offset(record.stream()) + record.length());
  }

  /** The beginning of the outputs that this cursor wants. */
  public OutputCursor rewound() {
    return new OutputCursor(Math.min(stdout, 0), Math.min(stderr, 0));
  }

  /**
   * The name of the channel that continues here, such as {@code output/120/0/follow}.
   *
   * @param follow whether to read until the attempt ends, and not only to the present end
   */
  public String channel(boolean follow) {
    return KIND + "/" + stdout + "/" + stderr + (follow ? FOLLOW : "");
  }

  static OutputCursor parse(String argument) throws ChannelException {
    Matcher parts = ARGUMENT.matcher(argument);
    if (!parts.matches()) {
      throw new ChannelException("Name two offsets, as in output/0/0 or output/0/0/follow.");
    }
    return new OutputCursor(Long.parseLong(parts.group(1)), Long.parseLong(parts.group(2)));
  }

  static boolean follows(String argument) {
    return argument.endsWith(FOLLOW);
  }
}
