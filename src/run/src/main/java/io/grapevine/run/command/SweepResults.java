package io.grapevine.run.command;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.cli.client.CommandException;
import io.grapevine.cli.client.PeerClient;
import io.grapevine.cli.client.PeerException;
import io.grapevine.cli.client.Terminal;
import io.grapevine.files.Blocks;
import io.grapevine.files.Disk;
import io.grapevine.files.FileNames;
import io.grapevine.files.TransferProgress;
import io.grapevine.files.Tree;
import io.grapevine.job.data.BlobId;
import io.grapevine.run.command.SweepTable.Row;
import io.grapevine.run.console.InlineOutput;
import io.grapevine.run.console.StandardStream;
import io.grapevine.run.folder.FileRules;
import io.grapevine.run.folder.FolderMerge.Outcome;
import io.grapevine.run.folder.SweepMerge;
import io.grapevine.run.folder.SweepMerge.ItemResult;
import io.grapevine.run.folder.SweepMerge.Progress;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * Brings the results of one batch of a sweep from the peer, as its items end: their files to the
 * {@link SweepMerge}, their output to the {@link ItemLogs}, and their rows to the {@link
 * SweepTable}. The caller has the run's lock.
 *
 * <p>Items arrive in <em>rounds</em> of up to a page of results. A round shares its HTTP calls, its
 * merge and its fsyncs, so their number does not depend on the number of items. Its rows are
 * written last, when its files and logs are durable. An item without a row is simply read again
 * after a crash, since the peer has its result.
 */
final class SweepResults implements SweepMerge.Contents {
  /** While the sweep runs, results gather for this time, so that rounds are large. */
  private static final long GATHER_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** A round takes no further item after this time, so that slow transfers show progress. */
  private static final long ROUND_NANOS = TimeUnit.SECONDS.toNanos(2);

  private static final long TABLE_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** The pause after a large table is so many times as long as it took to write. */
  private static final int TABLE_PAUSE_FACTOR = 50;

  private static final String LOST =
      "The machine was lost or stopped after it had got the command.";
  private static final String SPOOL = "results";
  private static final int CELL_LENGTH_MAX = 200;

  /** The result of an item, with its tree, which the peer has. */
  private record Arrival(int item, JsonNode line, Tree outputs) {}

  /** The items that are committed together. */
  private static final class Round {
    final List<Arrival> arrivals = new ArrayList<>();
    final List<Row> rows = new ArrayList<>();
    final List<ItemResult> results = new ArrayList<>();
    final Set<String> caches = new HashSet<>();
    final Map<List<String>, FileRules> rules = new HashMap<>();

    /** The first error that has kept an item out of this round. */
    @Nullable IOException failure;

    /** Throws the error if it concerns all items, and else keeps it. */
    void fail(IOException cause) throws PeerException {
      if (cause instanceof PeerException lost && lost.isTemporary()) {
        throw lost;
      }
      failure = failure == null ? cause : failure;
    }
  }

  private final Terminal terminal;
  private final PeerClient peer;
  private final RunRecord run;
  private final String batch;
  private final List<String> folders;
  private final Path root;
  private final Tree sent;
  private final RunFiles files;
  private final RunRequest request;
  private final FileClient client;
  private final SweepTable table;
  private final ItemLogs logs;
  private final SweepMerge merge;

  /** The peer ids of the machines that have sent a result. */
  private final Set<String> workers = new HashSet<>();

  /** For each worker, the peers that may have the files of its results. */
  private final Map<String, List<String>> sources = new HashMap<>();

  /** The items whose results no machine has, as far as the last merge has asked for them. */
  private final Set<Integer> unavailable = new TreeSet<>();

  /** The batch as the peer has last reported it. */
  private @Nullable JsonNode state;

  /** The number in the batch of the result up to which all are here; 0 before the first. */
  private int last;

  /** Whether the last call has left files that could not be written. */
  private boolean hasFailed;

  /** Whether the table lacks rows. */
  private boolean isTableStale;

  private long roundDueAt = System.nanoTime();
  private long tableDueAt = System.nanoTime() + TABLE_PAUSE_NANOS;

  SweepResults(Terminal terminal, PeerClient peer, RunRecord run) throws IOException {
    this.terminal = terminal;
    this.peer = peer;
    this.run = run;
    batch = run.id;
    folders = run.items.folders();
    root = run.folder.resolve(run.name());
    sent = Files.exists(run.file("sent")) ? run.sentTree() : Tree.EMPTY;
    files = new RunFiles(terminal, peer, run);
    request = new RunRequest(run.arguments(), run.items, run.project);
    client = new FileClient(peer);
    table = new SweepTable(run);
    logs = new ItemLogs(root.resolve(ItemLogs.FOLDER));
    SweepMerge.Layout layout =
        new SweepMerge.Layout(
            run.name(), run.project.directory(), folders, run.file("landings"), run.undoLog());
    long sentNanos = TimeUnit.MILLISECONDS.toNanos(run.file("sent").toFile().lastModified());
    merge = files.folder().mergeSweep(layout, sent, sentNanos, this);
  }

  boolean isOf(String id) {
    return batch.equals(id);
  }

  /**
   * Brings back the items that have ended since the last call. One that cannot be written holds
   * back no other one: its error is thrown at the end, and the next call tries again.
   */
  void collect(JsonNode now, boolean isFinal) throws IOException {
    state = now;
    table.catchUp();
    int ended = now.path("succeeded").asInt(0) + now.path("failed").asInt(0);
    boolean hasNews = ended > table.count(batch) && System.nanoTime() - roundDueAt >= 0;
    if (isFinal || hasFailed || hasNews) {
      ResultFolder.create(root);
      isTableStale = true;
      try {
        addNewResults();
        hasFailed = false;
      } catch (IOException failed) {
        hasFailed = true;
        writeTable("open");
        throw failed;
      }
      roundDueAt = System.nanoTime() + GATHER_NANOS;
    }
    if (isFinal || (isTableStale && System.nanoTime() - tableDueAt >= 0)) {
      writeTable(isFinal ? SweepTable.NOT_RUN : "open");
    }
  }

  private void addNewResults() throws IOException {
    IOException first = null;
    Progress progress;
    try (ResultLines answer = new ResultLines(peer, batch, last, run.file(SPOOL))) {
      List<JsonNode> lines = answer.nextPage();
      do {
        Round round = new Round();
        int taken;
        try {
          taken = fetchTrees(lines, round);
          receive(round);
          progress = commit(round);
        } finally {
          client.forget();
        }
        first = first == null ? round.failure : first;
        last = first == null && taken > 0 ? ResultLines.number(lines.get(taken - 1)) : last;
        lines = taken < lines.size() ? lines.subList(taken, lines.size()) : answer.nextPage();
      } while (!lines.isEmpty());
    }
    if (first != null) {
      throw first;
    }
    // Each round tries again what the earlier ones could not write.
    requireWritten(progress);
  }

  /** Adds the items that have no row yet to the round. Returns how many lines it has handled. */
  private int fetchTrees(List<JsonNode> lines, Round round) throws IOException {
    prefetch(lines.stream().filter(this::isNew).toList());
    long deadline = System.nanoTime() + ROUND_NANOS;
    int taken = 0;
    for (JsonNode line : lines) {
      try {
        if (isNew(line)) {
          fetchTree(run.pending.get(ResultLines.number(line) - 1), line, round);
        }
      } catch (IOException failed) {
        round.fail(failed);
      }
      taken++;
      if (System.nanoTime() - deadline > 0) {
        break;
      }
    }
    return taken;
  }

  private boolean isNew(JsonNode line) {
    int number = ResultLines.number(line);
    if (number > run.pending.size()) {
      return false;
    }
    Row known = table.row(run.pending.get(number - 1));
    return known == null || !known.batch().equals(batch);
  }

  private void prefetch(List<JsonNode> lines) throws IOException {
    Map<BlobId, List<String>> trees = new LinkedHashMap<>();
    for (JsonNode line : lines) {
      JsonNode result = line.path("result");
      BlobId id = BlobId.ofText(result.path("outputs").stringValue("")).orElse(null);
      if (id != null) {
        trees.put(id, sources(result.path("peerId").stringValue("")));
      }
    }
    try {
      client.prefetch(trees);
    } catch (IOException failed) {
      // Each item then asks for itself, so that one that is at fault holds back no other one.
    }
  }

  private void fetchTree(int item, JsonNode line, Round round) throws IOException {
    JsonNode result = line.path("result");
    if (result.isMissingNode()) {
      JsonNode failure = line.path("failure");
      boolean isCancelled = failure.path("code").asString("").equals("CANCELLED");
      String status = isCancelled ? SweepTable.NOT_RUN : "failed";
      boolean isLost = failure.path("code").asString("").equals("POSSIBLY_STARTED");
      String why = isLost ? LOST : failure.path("detail").asString("");
      round.rows.add(Row.withoutResult(item, batch, status, why));
      return;
    }
    BlobId id = SingleRunResult.outputs(result).orElse(null);
    if (id == null) {
      round.arrivals.add(new Arrival(item, line, Tree.EMPTY));
    } else if (fetch(id, result.path("peerId").asString(""))) {
      round.arrivals.add(new Arrival(item, line, client.tree(id)));
    } else {
      round.rows.add(lostRow(item));
    }
  }

  /** Writes the logs of the round's items, and prepares their files and rows. */
  private void receive(Round round) throws IOException {
    Blocks blocks =
        client.blocks(
            round.arrivals.stream().flatMap(it -> ItemLogs.stored(it.outputs()).stream()).toList());
    for (Arrival arrival : round.arrivals) {
      try {
        round.rows.add(receive(arrival, blocks, round));
      } catch (IOException failed) {
        round.fail(failed);
      }
    }
  }

  private Row receive(Arrival arrival, Blocks blocks, Round round) throws IOException {
    int item = arrival.item();
    Tree outputs = arrival.outputs();
    JsonNode result = arrival.line().path("result");
    List<StandardStream> streams = logs.write(folders.get(item), result, outputs, blocks);
    List<String> out = request.out(item);
    boolean changedGit = result.path("gitChanged").asBoolean(false);
    // A result without files matters to the merge only if it replaces that of an earlier try.
    if (!outputs.isEmpty() || table.row(item) != null) {
      if (!round.rules.containsKey(out)) {
        round.rules.put(out, files.rules(sent, out));
      }
      round.results.add(
          new ItemResult(
              item,
              SingleRunResult.changes(result, outputs, Tree.EMPTY.blocks()),
              Objects.requireNonNull(round.rules.get(out)),
              request.ownPaths(item),
              changedGit));
    }
    List<String> caches = SingleRunResult.caches(result);
    round.caches.addAll(caches);
    String worker = result.path("peerId").asString("");
    if (workers.add(worker)) {
      new KnownWorkspaces(terminal, run.project)
          .learn(result, run.arguments().has(RunOption.FRESH));
    }
    return new Row(
        item,
        batch,
        ResultLines.number(arrival.line()),
        cells(result),
        SingleRunResult.unmatched(run, out, result),
        caches.stream()
            .filter(path -> !path.endsWith("__pycache__") && path.length() <= CELL_LENGTH_MAX)
            .limit(SweepReport.CACHES_MAX)
            .toList(),
        streams,
        result.path("outputs").asString(""),
        worker,
        changedGit);
  }

  /** The item counts as failed, so that a retry runs it. */
  private Row lostRow(int item) {
    return Row.withoutResult(item, batch, "failed", "No machine has its files any more.");
  }

  private static List<String> cells(JsonNode result) {
    int code = SingleRunResult.exitCode(result);
    String failure =
        result.path("outOfMemory").asBoolean(false) ? SweepTable.OUT_OF_MEMORY : "failed";
    String line = result.path("lastLine").stringValueOpt().orElse("");
    int length = Math.min(CELL_LENGTH_MAX, line.codePointCount(0, line.length()));
    return List.of(
        code == 0 ? SweepTable.DONE : failure,
        Integer.toString(code),
        Double.toString(result.path("seconds").asDouble(0)),
        result.path("machine").asString(""),
        line.substring(0, line.offsetByCodePoints(0, length)));
  }

  private Progress commit(Round round) throws IOException {
    unavailable.clear();
    merge.record(round.results);
    Progress progress = merge.settle();
    if (run.arguments().has(RunOption.OUT)) {
      new FetchedCaches(run).mark(round.caches, progress.changes(), files.rules(sent));
    }
    if (!progress.lost().isEmpty()) {
      unavailable.forEach(item -> round.rows.add(lostRow(item)));
    }
    if (!round.rows.isEmpty()) {
      syncLogs(round.rows);
      table.add(round.rows);
    }
    return progress;
  }

  private void syncLogs(List<Row> rows) throws IOException {
    List<Path> paths = new ArrayList<>();
    for (Row row : rows) {
      row.logs().forEach(stream -> paths.add(logs.file(folders.get(row.item()), stream)));
    }
    if (!paths.isEmpty()) {
      paths.addAll(List.of(logs.folder(), root));
      Disk.sync(paths);
    }
  }

  private void requireWritten(Progress progress) throws CommandException {
    if (!progress.failures().isEmpty()) {
      Outcome outcome = new Outcome(List.of(), Map.of(), List.of(), progress.failures(), List.of());
      throw new CommandException(new MergeReport(outcome, run.project).failures());
    }
  }

  private void writeTable(String missing) throws IOException {
    long began = System.nanoTime();
    ResultFolder.create(root);
    Disk.replace(root.resolve(SweepTable.FILE), table.toCsv(missing).getBytes(UTF_8));
    long took = System.nanoTime() - began;
    tableDueAt = began + Math.max(TABLE_PAUSE_NANOS, TABLE_PAUSE_FACTOR * took);
    isTableStale = false;
  }

  @Override
  public boolean fetch(int item, String result) throws IOException {
    Row row = table.row(item);
    boolean isFetched = fetch(BlobId.parse(result), row == null ? "" : row.worker());
    if (!isFetched) {
      unavailable.add(item);
    }
    return isFetched;
  }

  private boolean fetch(BlobId outputs, String worker) throws IOException {
    try {
      client.fetch(outputs, sources(worker), TransferProgress.NONE);
      return true;
    } catch (PeerException refused) {
      if (refused.status() != 404) {
        throw refused;
      }
      return false;
    }
  }

  private List<String> sources(String worker) throws IOException {
    state = state == null ? peer.call("GET", run.path()) : state;
    List<String> known = sources.get(worker);
    if (known == null) {
      known = SingleRunResult.sources(state, worker);
      sources.put(worker, known);
    }
    return known;
  }

  @Override
  public Blocks blocks(List<BlobId> contents) {
    return client.blocks(contents);
  }

  /**
   * Brings back the files and logs that were here, and have been deleted or undone.
   *
   * @return the paths, as the user would type them, whose content no machine has any more
   */
  List<String> restoreDeleted() throws IOException {
    ResultFolder.create(root);
    Progress progress = merge.restore();
    List<String> lost =
        new ArrayList<>(progress.lost().stream().map(run.project::fromHere).toList());
    Map<String, Map<Integer, Row>> byBatch = new TreeMap<>();
    for (Row row : table.rows()) {
      if (!missingLogs(row).isEmpty()) {
        byBatch.computeIfAbsent(row.batch(), _ -> new TreeMap<>()).put(row.number(), row);
      }
    }
    for (Map.Entry<String, Map<Integer, Row>> rows : byBatch.entrySet()) {
      restoreLogs(rows.getKey(), rows.getValue());
      for (Row row : rows.getValue().values()) {
        missingLogs(row).forEach(file -> lost.add(run.folder.relativize(file).toString()));
      }
    }
    requireWritten(progress);
    return lost.stream().map(FileNames::printable).toList();
  }

  private List<Path> missingLogs(Row row) {
    return row.logs().stream()
        .map(stream -> logs.file(folders.get(row.item()), stream))
        .filter(Files::notExists)
        .toList();
  }

  /** Writes the logs of these rows, by their numbers in the batch, as far as the peer has them. */
  private void restoreLogs(String ofBatch, Map<Integer, Row> rows) throws IOException {
    try (ResultLines answer = new ResultLines(peer, ofBatch, 0, run.file(SPOOL))) {
      for (List<JsonNode> page = answer.nextPage(); !page.isEmpty(); page = answer.nextPage()) {
        page.removeIf(line -> !rows.containsKey(ResultLines.number(line)));
        prefetch(page);
        List<Row> restored = new ArrayList<>();
        for (JsonNode line : page) {
          Row row = Objects.requireNonNull(rows.get(ResultLines.number(line)));
          if (restoreLogs(row, line.path("result"))) {
            restored.add(row);
          }
        }
        syncLogs(restored);
        client.forget();
      }
    } catch (PeerException refused) {
      if (refused.status() != 404) {
        throw refused;
      }
    }
  }

  private boolean restoreLogs(Row row, JsonNode result) throws IOException {
    Tree outputs = Tree.EMPTY;
    if (InlineOutput.of(result).isEmpty()) {
      if (row.outputs().isEmpty() || !fetch(row.item(), row.outputs())) {
        return false;
      }
      outputs = client.tree(BlobId.parse(row.outputs()));
    }
    logs.write(folders.get(row.item()), result, outputs, client.blocks(ItemLogs.stored(outputs)));
    return true;
  }

  /**
   * Moves the files of items that are to run again out of the project, into their own folders.
   *
   * @return the number of items that had files there
   */
  int retract(List<Integer> items) throws IOException {
    int count = merge.retract(items);
    ResultFolder.create(root);
    requireWritten(merge.settle());
    return count;
  }

  /** As {@link SweepMerge#withoutResults}. */
  Tree withoutResults(Tree tree) throws IOException {
    return merge.withoutResults(tree);
  }

  /** Whether every item that counts has succeeded. */
  boolean isComplete() {
    long done = table.rows().stream().filter(Row::isDone).count();
    long ignored = table.rows().stream().filter(row -> !row.counts()).count();
    return done > 0 && done + ignored == run.items.count();
  }

  /** The lines for the user, once the batch is over and collected. */
  String finish() throws IOException {
    SweepMerge.Summary summary = merge.summary();
    files.noteReturned(summary.outcome().changes());
    RunJson.saveSweep(run, summary);
    return new SweepReport(run, table.rows(), summary).text();
  }
}
