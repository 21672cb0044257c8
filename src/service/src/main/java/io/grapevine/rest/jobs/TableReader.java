package io.grapevine.rest.jobs;

import io.grapevine.job.data.JsonText;
import io.grapevine.job.data.WellFormedText;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.StringJoiner;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.dataformat.csv.CsvMapper;
import tools.jackson.dataformat.csv.CsvReadFeature;
import tools.jackson.dataformat.csv.CsvSchema;

/**
 * Reads a CSV table (RFC 4180) as the items of a batch. The first row names the columns, and each
 * later row becomes an object of its cells that are not empty. Rows are numbered as in a
 * spreadsheet.
 *
 * <p>The separator is a tab if the header has one outside quotes, or else a semicolon, or else a
 * comma. In that order, each is less likely to be part of a name. Every row must have a cell for
 * each column, which shows most titles, wrong separators and unquoted decimal commas. The handler's
 * schema shows the others, if it lists its fields.
 */
final class TableReader {
  private static final List<Character> SEPARATORS = List.of('\t', ';', ',');

  /** A first line by which some programs tell Excel the separator. Excel does not show it. */
  private static final Pattern SEPARATOR_HINT = Pattern.compile("sep=([\t;,|])\\R");

  /** The number of columns in a sheet of Excel or LibreOffice. */
  private static final int MAX_COLUMNS = 16_384;

  private static final CsvMapper CSV =
      CsvMapper.builder().enable(CsvReadFeature.TRIM_SPACES).build();

  private final JsonParser parser;

  /** The number of the row that was read last. */
  private int row;

  private TableReader(String text, char separator) {
    this.parser =
        CSV.reader(CsvSchema.emptySchema().withColumnSeparator(separator)).createParser(text);
  }

  /**
   * Adds the rows.
   *
   * @throws ProblemException if the table is malformed
   */
  static void read(String saved, ItemWriter items) throws IOException {
    Matcher hint = SEPARATOR_HINT.matcher(saved);
    boolean hasHint = hint.lookingAt();
    String text = hasHint ? saved.substring(hint.end()) : saved;
    List<Character> separators = hasHint ? List.of(hint.group(1).charAt(0)) : SEPARATORS;
    // If the header is a single cell, a separator in a later row shows that it is a title.
    char separator =
        Stream.of(1, Integer.MAX_VALUE)
            .flatMap(rows -> separators.stream().filter(it -> splitsAnyOf(text, it, rows)))
            .findFirst()
            .orElse(separators.getLast());
    TableReader table = new TableReader(text, separator);
    try {
      table.readRows(items);
    } catch (JacksonException _) {
      throw refusal(
          "Row %s has a quote that is not closed, or text after a closing quote. Within quotes, write a quote twice."
              .formatted(table.row));
    }
  }

  private static boolean splitsAnyOf(String text, char separator, int rows) {
    TableReader table = new TableReader(text, separator);
    try {
      int left = rows;
      for (List<String> cells; left > 0 && (cells = table.nextRow()) != null; left--) {
        if (cells.size() > 1) {
          return true;
        }
      }
      return false;
    } catch (JacksonException _) {
      return false; // A quoted cell is followed by another separator.
    }
  }

  private void readRows(ItemWriter items) throws IOException {
    List<String> header = nextRow();
    if (header == null) {
      return;
    }
    int headerRow = row;
    requireDistinct(header);
    for (List<String> cells; (cells = nextRow()) != null; ) {
      StringJoiner item = new StringJoiner(",", "{", "}");
      for (int column = 0; column < Math.max(header.size(), cells.size()); column++) {
        String name = column < header.size() ? header.get(column) : "";
        String cell = column < cells.size() ? cells.get(column) : "";
        if (column >= header.size() || (name.isEmpty() && !cell.isEmpty())) {
          throw mismatch("a cell in column %s, which has no name".formatted(column + 1), headerRow);
        }
        if (column >= cells.size() && !name.isEmpty()) {
          throw mismatch(
              "no cell for column %s, which has a name".formatted(column + 1), headerRow);
        }
        if (!cell.isEmpty()) {
          item.add(JsonText.quoted(name) + ":" + JsonText.quoted(cell));
        }
      }
      items.add(item.toString(), row);
    }
  }

  private ProblemException mismatch(String what, int headerRow) {
    return refusal(
        "Row %s has %s in the header (row %s). Delete any title above the header or note below the table, and put quotes around each cell that contains a comma, a semicolon or a tab."
            .formatted(row, what, headerRow));
  }

  private void requireDistinct(List<String> header) {
    Set<String> names = new HashSet<>();
    for (String name : header) {
      if (!name.isEmpty() && !names.add(name)) {
        throw refusal(
            "The header (row %s) has two columns named '%s'. Rename one."
                .formatted(row, WellFormedText.shortened(name, 100)));
      }
    }
  }

  /** Returns the next row that is not empty, or null at the end. */
  private @Nullable List<String> nextRow() {
    while (true) {
      row++;
      if (parser.nextToken() == null) {
        return null;
      }
      List<String> cells = new ArrayList<>();
      while (parser.nextToken() == JsonToken.VALUE_STRING) {
        cells.add(parser.getString());
        if (cells.size() > MAX_COLUMNS) {
          throw refusal("Row %s has more than %s cells.".formatted(row, MAX_COLUMNS));
        }
      }
      if (!cells.stream().allMatch(String::isEmpty)) {
        return cells;
      }
    }
  }

  private static ProblemException refusal(String sentences) {
    return ProblemException.of(ProblemType.INVALID_BATCH, sentences + " Nothing was submitted.");
  }
}
