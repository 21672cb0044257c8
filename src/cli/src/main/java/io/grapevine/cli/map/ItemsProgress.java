package io.grapevine.cli.map;

import static io.grapevine.cli.common.JobJson.text;

import io.grapevine.cli.common.Terminal;
import java.util.HashSet;
import java.util.Set;
import tools.jackson.databind.JsonNode;

/** Shows the progress of a batch on stderr: as a bar in a terminal, and otherwise in tenths. */
final class ItemsProgress implements AutoCloseable {
  private static final int WIDTH = 20;

  /** The number of polls without a finished item after which the wait is explained. */
  private static final int QUIET_POLLS = 10;

  private final Terminal terminal;
  private final Set<String> noted = new HashSet<>();
  private int ended;
  private int quietPolls;

  ItemsProgress(Terminal terminal) {
    this.terminal = terminal;
  }

  void show(JsonNode batch) {
    int total = Math.max(1, batch.at("/children/total").asInt(0));
    int failed = batch.at("/children/failed").asInt(0);
    int before = ended;
    ended = failed + batch.at("/children/succeeded").asInt(0);
    quietPolls = ended == before ? quietPolls + 1 : 0;
    String reason = text(batch, "waitsFor");
    if (quietPolls >= QUIET_POLLS && !reason.isEmpty() && noted.add(reason.replaceAll("\\d", ""))) {
      terminal.note("The next item is waiting. " + reason);
    }
    String counts = "%s of %s done, %s failed".formatted(ended - failed, total, failed);
    if (terminal.showsProgress()) {
      int filled = WIDTH * ended / total;
      terminal.err().print("[" + "#".repeat(filled) + " ".repeat(WIDTH - filled) + "] " + counts);
    } else if (10 * ended / total > 10 * before / total) {
      terminal.note(counts);
    }
  }

  /** Removes the bar, so that a line can be printed. */
  void erase() {
    if (terminal.showsProgress()) {
      terminal.err().print("\r\033[K");
    }
  }

  @Override
  public void close() {
    erase();
  }
}
