package io.grapevine.cli.map;

import io.grapevine.cli.common.Request;
import io.grapevine.cli.common.Terminal;
import io.grapevine.files.UserText;
import io.grapevine.job.ListTypes;
import io.grapevine.job.data.Bytes;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The input of {@code map --items}, which the peer parses as the body of a batch. */
record ItemsFile(Format format, boolean hasDecimalPoint, Bytes content) {
  /** Each format has the name of its usual extension. */
  enum Format {
    CSV("text/csv", "csv|tsv"),
    TXT("text/plain", "txt"),
    JSON("application/json", "json"),
    JSONL("application/jsonl", "jsonl|ndjson");

    private final String mediaType;
    private final String extensions;

    Format(String mediaType, String extensions) {
      this.mediaType = mediaType;
      this.extensions = extensions;
    }
  }

  /**
   * @param name a path, or - for standard input
   */
  static ItemsFile read(
      String name, @Nullable Format given, boolean hasDecimalPoint, Terminal terminal)
      throws IOException {
    byte[] content;
    try (InputStream in =
        name.equals("-")
            ? terminal.in()
            : new FileInputStream(terminal.folder().resolve(name).toFile())) {
      content = in.readNBytes(Bytes.MAX_ARRAY + 1);
    }
    if (content.length > Bytes.MAX_ARRAY) {
      throw new IOException("The items have more than 32 MiB. Split them into several files.");
    }
    String text;
    try {
      text = UserText.of(content, null);
    } catch (UserText.NotTextException notText) {
      throw new IOException(
          "In the items, %s. For a spreadsheet, choose CSV UTF-8.".formatted(notText), notText);
    }
    return new ItemsFile(
        given == null ? formatOf(name, text) : given, hasDecimalPoint, Bytes.wrap(content));
  }

  private static Format formatOf(String name, String text) throws IOException {
    Format named =
        Stream.of(Format.values())
            .filter(it -> name.toLowerCase(Locale.ROOT).matches("(?s).*\\.(" + it.extensions + ")"))
            .findAny()
            .orElse(null);
    if (named != null && named != Format.TXT) {
      return named;
    }
    // The peer parses JSON strictly, so it refuses other text that begins like it.
    String start = text.stripLeading();
    if (named == null && (start.startsWith("[") || start.startsWith("{"))) {
      return start.startsWith("[") ? Format.JSON : Format.JSONL;
    }
    // Spreadsheets save a table with tabs as .txt.
    if (Pattern.compile(named == null ? "[,;\t\"]" : "\t").matcher(text).find()) {
      throw new IOException(
          "The items may not be plain lines. Add --format csv, --format jsonl or --format txt.");
    }
    return Format.TXT;
  }

  /** Everything besides the content that decides how the items are read. */
  List<String> reading() {
    return hasDecimalPoint
        ? List.of(format.name(), ListTypes.DECIMAL_POINT)
        : List.of(format.name());
  }

  Request request() {
    return Request.post(
        format.mediaType + (hasDecimalPoint ? ListTypes.DECIMAL_POINT : ""), content.array());
  }
}
