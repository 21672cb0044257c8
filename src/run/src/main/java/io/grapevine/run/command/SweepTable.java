package io.grapevine.run.command;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.cli.client.Json;
import io.grapevine.cli.client.Terminal;
import io.grapevine.files.Disk;
import io.grapevine.run.console.StandardStream;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * How the items of a sweep have ended. The run's record has a line of JSON for each, so another
 * process can continue at any point, and {@code table.csv} is made from those lines.
 */
final class SweepTable {
  static final String FILE = "table.csv";

  static final String DONE = "done";
  static final String NOT_RUN = "not run";

  /** With {@code --on all}, the status of a machine that does not count, since it does not lend. */
  static final String NOT_LENT = "not lent";

  static final String OUT_OF_MEMORY = "out of memory";

  private static final List<String> COLUMNS =
      List.of("status", "exit_code", "seconds", "machine", "last_line", "folder");

  /** Most cells are like this, and need no further look. */
  private static final Pattern PLAIN = Pattern.compile("(\\w[\\w ./=:+-]*)?");

  /** What a spreadsheet takes for the start of a formula. Many locales split cells at ";". */
  private static final Pattern FORMULA = Pattern.compile("(^|;)(?=[\\s\\p{Z}\"]*[-=+@－＝＋＠])");

  /** A signed number, or an option such as "--level=3". Neither can call a function. */
  private static final Pattern HARMLESS =
      Pattern.compile("[-+](\\d+\\.?\\d*|\\.\\d+)([eE][-+]?\\d+)?|--?[A-Za-z][\\w.-]*(=[\\w.-]*)?");

  /**
   * The end of one item.
   *
   * @param item counts from 0
   * @param batch the id of the batch that ran the item
   * @param number of the item in that batch, from 1; 0 if it has no result
   * @param cells status, exit code, seconds, machine, and the last line of the output
   * @param unmatched the patterns of {@code --out} that matched nothing, as the user wrote them
   * @param caches the largest caches of the item's workspace
   * @param logs its streams that were not empty
   * @param outputs the id of the tree with its files and large logs; empty if it has none
   * @param worker the peer id of the machine that ran it; empty if it has no result
   * @param changedGit whether it changed HEAD or refs
   */
  record Row(
      int item,
      String batch,
      int number,
      List<String> cells,
      List<String> unmatched,
      List<String> caches,
      List<StandardStream> logs,
      String outputs,
      String worker,
      boolean changedGit) {

    static Row withoutResult(int item, String batch, String status, String why) {
      List<String> cells = List.of(status, "", "", "", why);
      return new Row(item, batch, 0, cells, List.of(), List.of(), List.of(), "", "", false);
    }

    boolean isDone() {
      return cells.getFirst().equals(DONE);
    }

    boolean hasFailed() {
      return !isDone() && counts() && !cells.getFirst().equals(NOT_RUN);
    }

    /** Whether the item matters for the success of the run. */
    boolean counts() {
      return !cells.getFirst().equals(NOT_LENT);
    }

    boolean hasResult() {
      return !cells.get(1).isEmpty();
    }

    String machine() {
      return cells.get(3);
    }

    /** Such as "failed with exit code 2: no such file", to follow the name of a failed item. */
    String failure() {
      return (cells.getFirst().equals(OUT_OF_MEMORY) ? "ran out of memory" : "failed")
          + (hasResult() ? " with exit code " + cells.get(1) : "")
          + (lastLine().isEmpty() ? "" : ": " + lastLine());
    }

    String lastLine() {
      return cells.getLast();
    }
  }

  private final RunRecord run;
  private final Map<Integer, Row> rows = new TreeMap<>();
  private final Map<String, Integer> countsByBatch = new HashMap<>();

  /** The bytes of the record's lines that are in {@link #rows}. */
  private long position;

  SweepTable(RunRecord run) throws IOException {
    this.run = run;
    catchUp();
  }

  /** Reads the lines that were added since the last call, by whichever process. */
  void catchUp() throws IOException {
    if (Files.notExists(run.file("rows"))) {
      return;
    }
    try (FileChannel file = FileChannel.open(run.file("rows"))) {
      file.position(position);
      // A crash can cut a character, which a strict decoder would not get past.
      var lines = new BufferedReader(new InputStreamReader(Channels.newInputStream(file), UTF_8));
      for (String line; (line = lines.readLine()) != null; ) {
        JsonNode json = Json.read(line.getBytes(UTF_8));
        if (json.size() == 10) {
          put(read(json));
        }
      }
      position = file.position();
    }
  }

  private void put(Row row) {
    Row earlier = rows.put(row.item(), row);
    if (earlier == null || !earlier.batch().equals(row.batch())) {
      countsByBatch.merge(row.batch(), 1, Integer::sum);
    }
  }

  /** Most texts are the same in many rows, so they are interned. */
  private static Row read(JsonNode json) {
    List<StandardStream> logs = new ArrayList<>();
    json.path(6).forEach(name -> logs.add(StandardStream.valueOf(name.asString())));
    return new Row(
        json.path(0).asInt(),
        json.path(1).asString().intern(),
        json.path(2).asInt(),
        interned(json.path(3)),
        interned(json.path(4)),
        interned(json.path(5)),
        List.copyOf(logs),
        json.path(7).asString(),
        json.path(8).asString().intern(),
        json.path(9).asBoolean());
  }

  private static List<String> interned(JsonNode array) {
    List<String> texts = new ArrayList<>();
    array.forEach(text -> texts.add(text.asString().intern()));
    return List.copyOf(texts);
  }

  /** Adds rows durably. The caller has the run's lock. */
  void add(List<Row> added) throws IOException {
    StringBuilder text = new StringBuilder();
    for (Row it : added) {
      List<Object> members =
          List.of(
              it.item(),
              it.batch(),
              it.number(),
              it.cells(),
              it.unmatched(),
              it.caches(),
              it.logs(),
              it.outputs(),
              it.worker(),
              it.changedGit());
      // The line break comes first, so a line that a crash has cut spoils no other one.
      text.append('\n').append(new String(Json.write(members), UTF_8));
    }
    Path file = run.file("rows");
    Files.writeString(file, text, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    Disk.sync(List.of(file, run.file("")));
    catchUp();
  }

  /** Null if the item has never ended. */
  @Nullable Row row(int item) {
    return rows.get(item);
  }

  /** The latest row of each item that has one, in the order of the items. */
  Collection<Row> rows() {
    return Collections.unmodifiableCollection(rows.values());
  }

  /** The number of items of a batch that have a row. */
  int count(String batch) {
    return countsByBatch.getOrDefault(batch, 0);
  }

  /** The items that have not succeeded. */
  List<Integer> unfinished() {
    return IntStream.range(0, run.items.count())
        .filter(item -> !rows.containsKey(item) || !rows.get(item).isDone())
        .boxed()
        .toList();
  }

  /** Such as "1000 items: 412 done, 2 failed, 32 running", from the state of the batch. */
  static String progress(RunRecord run, JsonNode batch) {
    // The peer's numbers, since results may not be here yet. A retry has only the pending items.
    int done = run.items.count() - run.pending.size() + batch.path("succeeded").asInt(0);
    int failed = batch.path("failed").asInt(0);
    return run.countOfItems(run.items.count())
        + (": " + done + " done")
        + (failed == 0 ? "" : ", " + failed + " failed")
        + (", " + batch.path("running").asInt(0) + " running");
  }

  /**
   * The table in CSV (RFC 4180, but with Unix line ends).
   *
   * @param missing the status of items without a row
   */
  String toCsv(String missing) {
    List<String> heads = new ArrayList<>();
    for (String name : run.items.lists().keySet()) {
      // A reader of CSV would lose one of two columns with the same name.
      boolean isTaken =
          COLUMNS.contains(name) || (name.equals("item") && run.items.lists().containsKey(""));
      heads.add(name.isEmpty() ? "item" : isTaken ? "{" + name + "}" : name);
    }
    heads.addAll(COLUMNS);
    StringBuilder table = new StringBuilder(String.join(",", heads)).append('\n');
    List<String> folders = run.items.folders();
    Row absent = Row.withoutResult(0, "", missing, "");
    for (int item = 0; item < folders.size(); item++) {
      for (String value : run.items.item(item).values()) {
        table.append(cell(value)).append(',');
      }
      for (String value : rows.getOrDefault(item, absent).cells()) {
        table.append(cell(value)).append(',');
      }
      table.append(cell(folders.get(item))).append('\n');
    }
    return table.toString();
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
