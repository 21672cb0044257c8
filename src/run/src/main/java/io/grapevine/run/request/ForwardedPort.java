package io.grapevine.run.request;

import io.grapevine.cli.client.UsageException;
import io.grapevine.cli.commands.Arguments;
import java.util.ArrayList;
import java.util.List;

/** One {@code --port}: a port on the loopback of this machine, and the port of the run. */
public record ForwardedPort(int local, int remote) {
  /** As in the schema of the payload. */
  private static final int MAX = 32;

  public static List<ForwardedPort> of(Arguments arguments) throws UsageException {
    List<ForwardedPort> all = new ArrayList<>();
    for (String text : arguments.all(RunOption.PORT)) {
      String[] parts = text.split(":", 2);
      ForwardedPort one = new ForwardedPort(port(parts[0]), port(parts[parts.length - 1]));
      if (all.stream().anyMatch(other -> other.local == one.local && !other.equals(one))) {
        throw new UsageException(
            "--port names localhost:%s twice. Give each its own port.".formatted(one.local));
      } else if (!all.contains(one)) {
        all.add(one);
      }
    }
    if (all.size() > MAX) {
      throw new UsageException("A run has at most " + MAX + " ports. Name fewer.");
    }
    return all;
  }

  private static int port(String text) throws UsageException {
    if (!text.matches("[1-9][0-9]{0,4}") || Integer.parseInt(text) > 65_535) {
      throw new UsageException(
          "--port needs a port from 1 to 65535, or the one here and the one there: 6006 or"
              + " 8000:80");
    }
    return Integer.parseInt(text);
  }

  /** Such as "localhost:8000 leads to its port 80". */
  public String describe() {
    return "localhost:"
        + local
        + (local == remote ? " leads there" : " leads to its port " + remote);
  }

  /** What to do about a local port that cannot be used. */
  public String remedy() {
    int other = local < 1024 ? local + 8000 : local % 65_000 + 1;
    return "Take another port here, as in --port %s:%s".formatted(other, remote);
  }
}
