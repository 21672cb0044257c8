package io.grapevine.run.receive;

import io.grapevine.cli.client.Terminal;
import io.grapevine.run.request.Items;
import io.grapevine.run.store.ItemRow;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/** Writes {@code table.csv} from the rows of a sweep's items. */
final class SweepTable {
  private static final List<String> COLUMNS =
      List.of("status", "exit_code", "seconds", "machine", "last_line", "folder");

  /** Most cells are like this, and need no further look. */
  private static final Pattern PLAIN = Pattern.compile("(\\w[\\w ./=:+-]*)?");

  /** What a spreadsheet takes for the start of a formula. Many locales split cells at ";". */
  private static final Pattern FORMULA = Pattern.compile("(^|;)(?=[\\s\\p{Z}\"]*[-=+@－＝＋＠])");

  /** A signed number, or an option such as "--level=3". Neither can call a function. */
  private static final Pattern HARMLESS =
      Pattern.compile("[-+](\\d+\\.?\\d*|\\.\\d+)([eE][-+]?\\d+)?|--?[A-Za-z][\\w.-]*(=[\\w.-]*)?");

  private SweepTable() {}

  /**
   * The table in CSV (RFC 4180, but with Unix line ends).
   *
   * @param missing the status of items without a row
   */
  static String toCsv(Items items, Map<Integer, ItemRow> rows, ItemRow.Status missing) {
    List<String> heads = new ArrayList<>();
    for (String name : items.lists().keySet()) {
      // A reader of CSV would lose one of two columns with the same name.
      boolean isTaken =
          COLUMNS.contains(name) || (name.equals("item") && items.lists().containsKey(""));
      heads.add(name.isEmpty() ? "item" : isTaken ? "{" + name + "}" : name);
    }
    heads.addAll(COLUMNS);
    StringBuilder table = new StringBuilder(String.join(",", heads)).append('\n');
    List<String> folders = items.folders();
    ItemRow absent = new ItemRow(0, "", missing, "", null);
    for (int item = 0; item < folders.size(); item++) {
      for (String value : items.item(item).values()) {
        table.append(cell(value)).append(',');
      }
      for (String value : cells(rows.getOrDefault(item, absent))) {
        table.append(cell(value)).append(',');
      }
      table.append(cell(folders.get(item))).append('\n');
    }
    return table.toString();
  }

  private static List<String> cells(ItemRow row) {
    ItemRow.Result result = row.result();
    return result == null
        ? List.of(row.status().words(), "", "", "", row.lastLine())
        : List.of(
            row.status().words(),
            "" + result.exitCode(),
            "" + result.seconds(),
            result.machine(),
            row.lastLine());
  }

  /** A spreadsheet would run a formula, and values come from other machines and from file names. */
  static String cell(String value) {
    if (PLAIN.matcher(value).matches()) {
      return value;
    }
    // CSV has no escapes, and some readers end a row at Unicode's line separators.
    String text = Terminal.printable(value.replaceAll("[\\t\\x85\\p{Zl}\\p{Zp}]", " "));
    text = HARMLESS.matcher(text).matches() ? text : FORMULA.matcher(text).replaceAll("$1'");
    return text.contains(",") || text.contains("\"") || text.contains("\n")
        ? '"' + text.replace("\"", "\"\"") + '"'
        : text;
  }
}
