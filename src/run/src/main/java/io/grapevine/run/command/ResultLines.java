package io.grapevine.run.command;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;

import io.grapevine.cli.client.Json;
import io.grapevine.cli.client.PeerClient;
import java.io.BufferedReader;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import tools.jackson.databind.JsonNode;

/**
 * One answer of {@code GET /batches/{id}/results}, in pages of limited size. The answer is first
 * copied to a temporary file: it can be too large for the heap, and the peer does not wait for a
 * client that stops reading to fetch large files.
 */
final class ResultLines implements Closeable {
  /** The most lines of a page. */
  static final int PAGE_MAX = 1000;

  private static final int CHARACTERS_MAX = 4 << 20;

  private final BufferedReader lines;

  /**
   * @param after the number of the item whose line was read last; 0 for all lines. The peer may
   *     send earlier lines again
   * @param spool a path for the temporary file
   */
  ResultLines(PeerClient peer, String batch, int after, Path spool) throws IOException {
    String path = "/api/v1/batches/" + batch + "/results" + (after == 0 ? "" : "?after=" + after);
    FileChannel file =
        FileChannel.open(spool, CREATE, TRUNCATE_EXISTING, READ, WRITE, DELETE_ON_CLOSE);
    try (InputStream in = peer.open("GET", path, Map.of(), null)) {
      in.transferTo(Channels.newOutputStream(file));
      file.position(0);
    } catch (IOException failed) {
      file.close();
      throw failed;
    }
    lines = new BufferedReader(new InputStreamReader(Channels.newInputStream(file), UTF_8));
  }

  /** The number of a line's item in its batch, from 1. */
  static int number(JsonNode line) {
    return line.path("item").asInt(0);
  }

  /** The next lines, in the order in which their items have ended; none at the end. */
  List<JsonNode> nextPage() throws IOException {
    List<JsonNode> page = new ArrayList<>();
    long characters = 0;
    for (String text;
        page.size() < PAGE_MAX
            && characters < CHARACTERS_MAX
            && (text = lines.readLine()) != null; ) {
      JsonNode line = Json.read(text.getBytes(UTF_8));
      if (number(line) > 0) {
        page.add(line);
        characters += text.length();
      }
    }
    return page;
  }

  @Override
  public void close() throws IOException {
    lines.close();
  }
}
