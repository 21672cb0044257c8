package io.grapevine.run.command;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.cli.client.Json;
import io.grapevine.cli.client.PeerClient;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import tools.jackson.databind.JsonNode;

/**
 * Reads the results of a batch in pages, in the order in which its items have ended. A page is read
 * at once, since the peer does not wait for a client that stops to fetch large files.
 */
record ResultPages(PeerClient peer, String batch) {
  static final int LINES_MAX = 1000;
  private static final int CHARACTERS_MAX = 4 << 20;

  /**
   * Some lines of {@code GET /batches/{id}/results}.
   *
   * @param isFull whether more lines may be waiting
   */
  record Page(List<JsonNode> lines, boolean isFull) {}

  /** The number of a line's item in its batch, from 1. */
  static int number(JsonNode line) {
    return line.path("item").asInt(0);
  }

  /** The lines that follow that of the item with this number; for 0, the first lines. */
  Page after(int number) throws IOException {
    String path = "/api/v1/batches/" + batch + "/results" + (number == 0 ? "" : "?after=" + number);
    List<JsonNode> lines = new ArrayList<>();
    long characters = 0;
    try (var in =
        new BufferedReader(new InputStreamReader(peer.open("GET", path, Map.of(), null), UTF_8))) {
      for (String text; (text = in.readLine()) != null; ) {
        if (text.isEmpty()) {
          continue;
        }
        JsonNode line = Json.read(text.getBytes(UTF_8));
        if (number(line) > 0) {
          lines.add(line);
        }
        characters += text.length();
        if (lines.size() == LINES_MAX || (characters > CHARACTERS_MAX && !lines.isEmpty())) {
          return new Page(lines, true);
        }
      }
    }
    return new Page(lines, false);
  }
}
