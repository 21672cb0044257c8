package io.grapevine.cli.client;

import java.io.PrintStream;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What a command prints with {@code --json}: one JSON object on each line, in UTF-8, whose first
 * member is its {@code type}. The types and their members are a contract, which {@code
 * docs/reference/json.md} describes.
 *
 * <p>A command always prints both its text and its lines, and need not ask which is wanted: the
 * {@link Terminal} discards one of the two.
 *
 * @param out gets the lines; null if they are discarded
 */
public record JsonLines(@Nullable PrintStream out) {
  /** Discards all lines. */
  public static final JsonLines OFF = new JsonLines(null);

  /** Whether the lines are printed. Ask this only to avoid work that nothing else needs. */
  public boolean isOn() {
    return out != null;
  }

  /** Begins a line of this type. */
  public Line line(String type) {
    return new Line(out).with("type", type);
  }

  /** Prints why a command ends with this exit code; {@code code} is the kind of the failure. */
  public void error(String code, String message, int exitCode) {
    line("error").with("code", code).with("message", message).with("exitCode", exitCode).print();
  }

  /** A line that is not printed yet. */
  public static final class Line {
    private final @Nullable PrintStream out;
    private final Map<String, @Nullable Object> members = new LinkedHashMap<>();

    private Line(@Nullable PrintStream out) {
      this.out = out;
    }

    /** Adds a member, whose value is written as by {@link Json#write}. */
    public Line with(String name, @Nullable Object value) {
      members.put(name, value);
      return this;
    }

    /** Prints the line by a single write, so that the lines of several threads do not mix. */
    public void print() {
      if (out != null) {
        byte[] json = Json.write(members);
        byte[] line = Arrays.copyOf(json, json.length + 1);
        line[json.length] = '\n';
        out.write(line, 0, line.length);
        out.flush();
      }
    }
  }
}
