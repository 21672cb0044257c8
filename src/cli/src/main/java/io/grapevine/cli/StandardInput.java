package io.grapevine.cli;

import io.grapevine.cli.common.Terminal;
import io.grapevine.cli.common.Upload;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.databind.json.JsonMapper;

/**
 * Saves standard input for an argument such as {@code @-} in a temporary file, because an upload
 * needs its size and may be repeated. Closing deletes the file.
 */
final class StandardInput implements AutoCloseable {
  private static final Set<String> NAMES = Set.of("@-", "@/dev/stdin");

  private final Terminal terminal;
  private @Nullable Path file;

  StandardInput(Terminal terminal) {
    this.terminal = terminal;
  }

  /** Returns the arguments with that file in place of standard input. */
  List<String> spool(List<String> payload) throws IOException {
    List<String> words = new ArrayList<>();
    for (String word : payload) {
      int value = Upload.isField(word) ? word.indexOf('=') + 1 : 0;
      words.add(
          NAMES.contains(word.substring(value)) ? word.substring(0, value) + "@" + saved() : word);
    }
    return words;
  }

  /** Like an argument, the input is JSON if it is one JSON value. The suffix says so. */
  private Path saved() throws IOException {
    if (file == null) {
      Path plain = Files.createTempDirectory("grapevine-").resolve("stdin");
      file = plain;
      Files.copy(terminal.in(), plain);
      file = isJson(plain) ? Files.move(plain, plain.resolveSibling("stdin.json")) : plain;
    }
    return file;
  }

  private static boolean isJson(Path file) {
    try (JsonParser parser = JsonMapper.shared().createParser(file)) {
      return parser.nextToken() != null && parser.skipChildren().nextToken() == null;
    } catch (JacksonException _) {
      return false;
    }
  }

  @Override
  public void close() throws IOException {
    if (file != null) {
      Files.deleteIfExists(file);
      Files.delete(file.resolveSibling(""));
    }
  }
}
