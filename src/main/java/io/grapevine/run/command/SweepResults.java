package io.grapevine.run.command;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.cli.client.Json;
import io.grapevine.cli.client.PeerClient;
import io.grapevine.cli.client.PeerException;
import io.grapevine.cli.client.Terminal;
import io.grapevine.cli.client.Words;
import io.grapevine.files.Blobs;
import io.grapevine.files.Blocks;
import io.grapevine.files.Disk;
import io.grapevine.files.FileNames;
import io.grapevine.files.TransferProgress;
import io.grapevine.files.Tree;
import io.grapevine.job.BlobId;
import io.grapevine.run.folder.FileRules;
import io.grapevine.run.folder.Folder;
import io.grapevine.run.folder.FolderMerge.Outcome;
import io.grapevine.run.folder.RunChanges;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;

/**
 * Brings the results of a sweep into its folder: one folder for each item, and a table. The run's
 * record has a line for each item that is here, so another process can go on at any point. The
 * files of many items are synced at once, before their lines are written.
 */
final class SweepResults {
  static final String TABLE = "table.csv";

  /** In an item's folder, has its files from outside the directory in which it started. */
  private static final String REST_OF_PROJECT = "_project";

  /** What a spreadsheet takes for the start of a formula. Many locales split cells at ";". */
  private static final Pattern FORMULA = Pattern.compile("(^|;)(?=[\\s\\p{Z}\"]*[-=+@－＝＋＠])");

  private static final Pattern NUMBER =
      Pattern.compile("[-+](\\d+\\.?\\d*|\\.\\d+)([eE][-+]?\\d+)?");

  private static final long TABLE_PAUSE_NANOS = 5_000_000_000L;
  private static final long SYNC_PAUSE_NANOS = 2_000_000_000L;
  private static final int LINE_BYTES_MAX = 64 << 10;
  private static final int CELL_LENGTH_MAX = 200;
  private static final int CACHES_MAX = 5;

  /**
   * @param batch the id of the batch that ran the item
   * @param cells status, exit code, seconds, machine, and the last line of the output
   * @param unmatched the patterns of {@code --out} that matched nothing, as the user wrote them
   * @param caches the largest caches of the item's workspace
   */
  private record Row(
      String batch, List<String> cells, List<String> unmatched, List<String> caches) {
    boolean isDone() {
      return cells.getFirst().equals("done");
    }
  }

  private final PeerClient peer;
  private final RunRecord run;
  private final String batch;
  private final Path root;
  private final List<String> folders;
  private final Map<Integer, Row> rows = new HashMap<>();

  /** Bytes of the record's lines that are in {@link #rows}. */
  private long rowBytes;

  /** The peer ids of the machines that have sent a result. */
  private final Set<String> workers = ConcurrentHashMap.newKeySet();

  private final Queue<JsonNode> firstResults = new ConcurrentLinkedQueue<>();

  /** The number in the batch of the last result that was read; 0 before the first. */
  private int last;

  private long tableAt = System.nanoTime();

  SweepResults(PeerClient peer, RunRecord run) throws IOException {
    this.peer = peer;
    this.run = run;
    batch = run.id;
    root = run.folder.resolve(run.name());
    folders = run.items.folders();
    readRows();
  }

  boolean isOf(String id) {
    return batch.equals(id);
  }

  private void readRows() throws IOException {
    if (Files.notExists(run.file("rows"))) {
      return;
    }
    try (InputStream in = Files.newInputStream(run.file("rows"))) {
      in.skipNBytes(rowBytes);
      byte[] added = in.readAllBytes();
      rowBytes += added.length;
      for (String line : new String(added, UTF_8).lines().toList()) {
        JsonNode row = Json.read(line.getBytes(UTF_8));
        if (row.size() == 5) {
          rows.put(
              row.path(0).asInt(),
              new Row(
                  row.path(1).asString(),
                  Json.strings(row.path(2)),
                  Json.strings(row.path(3)),
                  Json.strings(row.path(4))));
        }
      }
    }
  }

  /** Removes and returns the first result of each machine, which has the cost of its cold start. */
  List<JsonNode> takeFirstResults() {
    List<JsonNode> results = List.copyOf(firstResults);
    firstResults.clear();
    return results;
  }

  /** Brings back the items that have ended since the last call. The caller has the run's lock. */
  void collect(JsonNode state, boolean isFinal) throws IOException {
    readRows();
    removeLink(root);
    long here = rows.values().stream().filter(row -> row.batch().equals(batch)).count();
    if (isFinal || state.path("succeeded").asInt(0) + state.path("failed").asInt(0) > here) {
      addAll(newResults(), state);
    }
    if (isFinal) {
      writeTable("not run");
    }
  }

  /** Reads all at once: the peer does not wait for a reader that stops to fetch large files. */
  private List<String> newResults() throws IOException {
    String path = run.path() + "/results" + (last == 0 ? "" : "?after=" + last);
    try (InputStream in = peer.open("GET", path, Map.of(), null)) {
      return new String(in.readAllBytes(), UTF_8).lines().toList();
    }
  }

  /**
   * Brings back the folders of items that were here and have been deleted. It changes no row. The
   * caller has the lock of the run, which is over.
   *
   * @return the folders that are still missing: no machine has their files any more, or their items
   *     ran before the last retry, whose batch is the only one that the record knows
   */
  List<String> restoreDeleted() throws IOException {
    if (IntStream.range(0, folders.size()).anyMatch(this::isDeleted)) {
      JsonNode state = peer.call("GET", run.path());
      for (String text : newResults()) {
        JsonNode line = Json.read(text.getBytes(UTF_8));
        int index = line.path("item").asInt(0) - 1;
        if (index >= 0 && index < run.pending.size() && isDeleted(run.pending.get(index))) {
          restore(line, state, root.resolve(folders.get(run.pending.get(index))));
        }
      }
    }
    return IntStream.range(0, folders.size())
        .filter(this::isDeleted)
        .mapToObj(folders::get)
        .toList();
  }

  /** Only an item with an exit code has had a folder. */
  private boolean isDeleted(int item) {
    Row row = rows.get(item);
    return row != null
        && !row.cells().get(1).isEmpty()
        && Files.notExists(root.resolve(folders.get(item)), LinkOption.NOFOLLOW_LINKS);
  }

  /** The folder gets its name when it is whole, since its row says already that it is here. */
  private void restore(JsonNode line, JsonNode state, Path folder) throws IOException {
    Path draft = root.resolve(".restoring");
    try {
      boolean hasFiles = !cells(line, state, draft).get(1).isEmpty();
      if (hasFiles) {
        Disk.sync(contents(draft));
        Files.move(draft, folder);
        Disk.sync(root);
      }
    } finally {
      if (Files.isDirectory(draft, LinkOption.NOFOLLOW_LINKS)) {
        new Folder(draft, null).delete();
      }
    }
  }

  /** The results of another run can have a link with this name, which leads to the user's files. */
  private static void removeLink(Path path) throws IOException {
    if (Files.isSymbolicLink(path)) {
      Files.delete(path);
    }
  }

  /** An item that cannot be written holds back no other one. Its error is thrown at the end. */
  private void addAll(List<String> lines, JsonNode state) throws IOException {
    Map<Integer, Row> arrived = new TreeMap<>();
    int reached = last;
    IOException first = null;
    long syncedAt = System.nanoTime();
    for (String text : lines) {
      JsonNode line = Json.read(text.getBytes(UTF_8));
      int number = line.path("item").asInt(0);
      if (number < 1 || number > run.pending.size()) {
        continue;
      }
      int item = run.pending.get(number - 1);
      Row known = rows.get(item);
      if (known == null || !known.batch().equals(batch)) {
        try {
          List<String> cells = cells(line, state, root.resolve(folders.get(item)));
          JsonNode result = line.path("result");
          arrived.put(
              item, new Row(batch, cells, JobResult.unmatched(run, item, result), caches(result)));
        } catch (IOException failed) {
          first = first == null ? failed : first;
          if (failed instanceof PeerException lost && lost.isTemporary()) {
            break;
          }
        }
      }
      reached = first == null ? number : reached;
      if (System.nanoTime() - syncedAt > SYNC_PAUSE_NANOS) {
        commit(arrived, reached);
        arrived.clear();
        syncedAt = System.nanoTime();
      }
    }
    commit(arrived, reached);
    if (first != null) {
      if (!arrived.isEmpty()) {
        writeTable("open");
      }
      throw first;
    }
  }

  private static List<String> caches(JsonNode result) {
    return JobResult.caches(result).stream()
        .filter(path -> !path.endsWith("__pycache__") && path.length() <= CELL_LENGTH_MAX)
        .limit(CACHES_MAX)
        .toList();
  }

  /** An item whose files no machine has any more counts as failed, so that retry runs it. */
  private List<String> cells(JsonNode line, JsonNode state, Path folder) throws IOException {
    try {
      return bringBack(line, state, folder);
    } catch (PeerException refused) {
      if (refused.status() != 404) {
        throw refused;
      }
      return List.of("failed", "", "", "", "No machine has its files any more.");
    }
  }

  /** Syncs the folders of items, and then records that they are here. */
  private void commit(Map<Integer, Row> arrived, int reached) throws IOException {
    if (!arrived.isEmpty()) {
      List<Path> written = new ArrayList<>(List.of(Files.createDirectories(root), run.folder));
      StringBuilder text = new StringBuilder();
      for (Map.Entry<Integer, Row> row : arrived.entrySet()) {
        written.addAll(contents(root.resolve(folders.get(row.getKey()))));
        Row value = row.getValue();
        byte[] line =
            Json.write(
                List.of(row.getKey(), batch, value.cells(), value.unmatched(), value.caches()));
        // The line break comes first, so a line that a crash has cut spoils no other one.
        text.append('\n').append(new String(line, UTF_8));
      }
      ResultFolder.mark(root);
      Disk.sync(written);
      Path file = run.file("rows");
      Files.writeString(file, text, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
      Disk.sync(List.of(file, run.file("")));
      rows.putAll(arrived);
    }
    last = reached;
    if (!arrived.isEmpty() && System.nanoTime() - tableAt > TABLE_PAUSE_NANOS) {
      writeTable("open");
    }
  }

  /** A folder with its files and folders. An item without a result has none. */
  private static List<Path> contents(Path folder) throws IOException {
    if (!Files.isDirectory(folder)) {
      return List.of();
    }
    try (Stream<Path> paths = Files.walk(folder)) {
      return paths.filter(path -> !Files.isSymbolicLink(path)).toList();
    } catch (UncheckedIOException unreadable) {
      throw unreadable.getCause();
    }
  }

  /** Returns the cells of the item's row. */
  private List<String> bringBack(JsonNode line, JsonNode state, Path folder) throws IOException {
    JsonNode result = line.path("result");
    if (result.isMissingNode()) {
      JsonNode failure = line.path("failure");
      boolean isCancelled = failure.path("code").asString("").equals("CANCELLED");
      return List.of(
          isCancelled ? "not run" : "failed", "", "", "", failure.path("detail").asString(""));
    }
    removeLink(folder);
    // What an earlier try has left would pass for a result of this one.
    if (Files.exists(folder)) {
      new Folder(folder, null).delete();
    }
    Files.createDirectories(folder);
    Tree none = Tree.of(List.of());
    Optional<BlobId> id = JobResult.outputs(result);
    FileClient client = new FileClient(peer);
    if (id.isPresent()) {
      client.fetch(id.get(), JobResult.sources(run, state, result), TransferProgress.NONE);
    }
    Tree outputs = id.isEmpty() ? none : client.tree(id.get());
    Blocks blocks = client.blocks(outputs);
    String output = writeLog(outputs, blocks, folder, "stdout");
    String error = writeLog(outputs, blocks, folder, "stderr");
    if (outputs.entry("files") != null) {
      fill(folder, JobResult.changes(result, outputs, blocks));
    }
    if (workers.add(result.path("peerId").asString(""))) {
      firstResults.add(result);
    }
    int code = JobResult.exitCode(result);
    return List.of(
        code == 0
            ? "done"
            : result.path("outOfMemory").asBoolean(false) ? "out of memory" : "failed",
        Integer.toString(code),
        Double.toString(result.path("seconds").asDouble(0)),
        result.path("machine").asString(""),
        code == 0 || error.isEmpty() ? output : error);
  }

  private void fill(Path folder, RunChanges changes) throws IOException {
    FileRules rules = FileRules.atRequester(folder, Tree.EMPTY, List.of(), List.of());
    Outcome outcome =
        new Folder(folder, null).fill(run.name()).setAside(changes, rules, this::placeOf);
    if (!outcome.failures().isEmpty()) {
      throw outcome.failures().values().iterator().next();
    }
    for (String path : ActiveFiles.among(outcome.changes())) {
      String shown = run.name() + "/" + folder.getFileName() + "/" + path;
      byte[] line = (new String(Json.write(shown), UTF_8) + "\n").getBytes(UTF_8);
      Files.write(run.file("active"), line, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    }
  }

  /** An item's folder stands for the directory in which the command started. */
  private String placeOf(String path) {
    String start = run.project.directory() + "/";
    if (start.equals("/") || path.startsWith(start)) {
      return start.equals("/") ? path : path.substring(start.length());
    }
    return start.startsWith(path + "/") ? "" : REST_OF_PROJECT + "/" + path;
  }

  /** Returns the last line. Standard output may be data, so it stays as it is. */
  private static String writeLog(Tree outputs, Blocks blocks, Path folder, String name)
      throws IOException {
    BlobId content = outputs.find(name).map(Tree.Entry::content).orElse(null);
    Path file = folder.resolve(name);
    try (InputStream in =
            content == null ? InputStream.nullInputStream() : Blobs.read(blocks, content);
        OutputStream out = new BufferedOutputStream(Files.newOutputStream(file))) {
      if (name.equals("stderr")) {
        keepLastStates(in, out);
      } else {
        in.transferTo(out);
      }
    }
    try (InputStream in = Files.newInputStream(file)) {
      in.skipNBytes(Math.max(0, Files.size(file) - 4096));
      List<String> lines = new String(in.readAllBytes(), UTF_8).strip().lines().toList();
      String line = lines.isEmpty() ? "" : lines.getLast();
      return line.substring(0, Math.min(CELL_LENGTH_MAX, line.length()));
    }
  }

  /** Of a line that a progress bar has rewritten with carriage returns, keeps the last state. */
  static void keepLastStates(InputStream in, OutputStream out) throws IOException {
    byte[] line = new byte[LINE_BYTES_MAX];
    byte[] chunk = new byte[8192];
    int length = 0;
    for (int count = in.read(chunk); count >= 0; count = in.read(chunk)) {
      for (int i = 0; i < count; i++) {
        if (length > 0 && line[length - 1] == '\r' && chunk[i] != '\n' && chunk[i] != '\r') {
          length = 0;
        }
        line[length++] = chunk[i];
        if (chunk[i] == '\n' || length == line.length) {
          out.write(line, 0, length);
          length = 0;
        }
      }
    }
    out.write(line, 0, length);
  }

  /**
   * @param missing the status of items without a result
   */
  private void writeTable(String missing) throws IOException {
    StringBuilder table = new StringBuilder();
    List<String> heads = new ArrayList<>();
    List<String> own = List.of("status", "exit_code", "seconds", "machine", "last_line", "folder");
    for (String name : run.items.lists().keySet()) {
      // A reader of CSV would lose one of two columns with the same name.
      boolean isTaken = own.contains(name) || name.equals("item");
      heads.add(name.isEmpty() ? "item" : isTaken ? "{" + name + "}" : cell(name));
    }
    heads.addAll(own);
    table.append(String.join(",", heads)).append('\n');
    for (int item = 0; item < folders.size(); item++) {
      Row row = rows.get(item);
      for (String value : run.items.item(item).values()) {
        table.append(cell(value)).append(',');
      }
      for (String value : row == null ? List.of(missing, "", "", "", "") : row.cells()) {
        table.append(cell(value)).append(',');
      }
      table.append(cell(folders.get(item))).append('\n');
    }
    Disk.replace(Disk.createDirectories(root).resolve(TABLE), table.toString().getBytes(UTF_8));
    ResultFolder.mark(root);
    tableAt = System.nanoTime();
  }

  /** A spreadsheet would run a formula, and values come from other machines and from file names. */
  static String cell(String value) {
    // CSV has no escapes, and some readers end a row at Unicode's line separators.
    String text = Terminal.printable(value.replaceAll("[\\t\\x85\\p{Zl}\\p{Zp}]", " "));
    text = NUMBER.matcher(text).matches() ? text : FORMULA.matcher(text).replaceAll("$1'");
    return text.contains(",") || text.contains("\"") || text.contains("\n")
        ? '"' + text.replace("\"", "\"\"") + '"'
        : text;
  }

  /** The items that have not succeeded. */
  List<Integer> unfinished() {
    return IntStream.range(0, folders.size())
        .filter(item -> !rows.containsKey(item) || !rows.get(item).isDone())
        .boxed()
        .toList();
  }

  /** Such as "1000 items: 412 done, 2 failed, 32 running". */
  String progress(JsonNode state) {
    // The peer's numbers, since results may not be here yet. A retry has only the pending items.
    int done = folders.size() - run.pending.size() + state.path("succeeded").asInt(0);
    int failed = state.path("failed").asInt(0);
    return Words.count(folders.size(), "item")
        + (": " + done + " done")
        + (failed == 0 ? "" : ", " + failed + " failed")
        + (", " + state.path("running").asInt(0) + " running");
  }

  /** Such as "1000 items on 4 machines; 996 done, 4 failed; see run-10/table.csv". */
  String report() throws IOException {
    List<Integer> left = unfinished();
    List<Integer> failed =
        left.stream()
            .filter(rows::containsKey)
            .filter(
                item ->
                    !Objects.requireNonNull(rows.get(item)).cells().getFirst().equals("not run"))
            .toList();
    Set<String> machines = new HashSet<>();
    rows.values().forEach(row -> machines.add(row.cells().get(3)));
    machines.remove("");
    String text =
        Words.count(folders.size(), "item")
            + (machines.isEmpty() ? "" : " on " + Words.count(machines.size(), "machine"))
            + ("; " + (folders.size() - left.size()) + " done")
            + (failed.isEmpty() ? "" : ", " + failed.size() + " failed")
            + (left.size() == failed.size()
                ? ""
                : ", " + (left.size() - failed.size()) + " not run")
            + ("; see " + run.name() + "/" + TABLE);
    if (!failed.isEmpty()) {
      String why = Objects.requireNonNull(rows.get(failed.getFirst())).cells().getLast();
      text += "\n" + folders.get(failed.getFirst()) + " failed" + (why.isEmpty() ? "" : ": " + why);
      text += lackedCaches(Objects.requireNonNull(rows.get(failed.getFirst())));
    }
    text += unmatched();
    if (Files.exists(run.file("active"))) {
      Stream<String> lines = Files.readAllLines(run.file("active")).stream().distinct();
      List<String> active = lines.map(it -> Json.read(it.getBytes(UTF_8)).asString("")).toList();
      text += "\n" + ActiveFiles.warning(active);
    }
    return left.isEmpty() ? text : text + "\nTo run the rest again: grapevine retry " + run.number;
  }

  /**
   * A line about the caches that every successful item had and a failed one lacked, or nothing.
   * After {@code npm ci}, only one of a machine's workspaces has {@code node_modules}.
   */
  private String lackedCaches(Row failed) {
    List<Row> done = rows.values().stream().filter(Row::isDone).toList();
    boolean hasResult = !failed.cells().get(1).isEmpty();
    if (done.isEmpty() || !hasResult || failed.caches().size() == CACHES_MAX) {
      return "";
    }
    List<String> lacked = new ArrayList<>(done.getFirst().caches());
    done.forEach(row -> lacked.retainAll(row.caches()));
    lacked.removeAll(failed.caches());
    lacked.replaceAll(path -> FileNames.printable(run.project.fromHere(path)));
    return lacked.isEmpty()
        ? ""
        : "\nits workspace lacks %s, which the successful items had. Items that run at the same time share no caches, so let the command make what it needs"
            .formatted(Words.some(lacked));
  }

  /** A line for each pattern of {@code --out} that matched nothing in a successful item. */
  private String unmatched() {
    Map<String, Integer> counts = new TreeMap<>();
    for (Row row : rows.values()) {
      if (row.isDone()) {
        row.unmatched().forEach(pattern -> counts.merge(pattern, 1, Integer::sum));
      }
    }
    StringBuilder lines = new StringBuilder();
    counts.forEach(
        (pattern, count) ->
            lines.append(
                "\n--out %s matched nothing in %s".formatted(pattern, Words.count(count, "item"))));
    return lines.toString();
  }
}
