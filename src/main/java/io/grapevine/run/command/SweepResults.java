package io.grapevine.run.command;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.cli.client.CommandException;
import io.grapevine.cli.client.Json;
import io.grapevine.cli.client.PeerClient;
import io.grapevine.cli.client.PeerException;
import io.grapevine.cli.client.Terminal;
import io.grapevine.files.Blobs;
import io.grapevine.files.Blocks;
import io.grapevine.files.Disk;
import io.grapevine.files.FileNames;
import io.grapevine.files.TransferProgress;
import io.grapevine.files.Tree;
import io.grapevine.job.BlobId;
import io.grapevine.run.command.SweepTable.Row;
import io.grapevine.run.console.InlineOutput;
import io.grapevine.run.console.StandardStream;
import io.grapevine.run.folder.FileRules;
import io.grapevine.run.folder.FolderMerge.Outcome;
import io.grapevine.run.folder.SweepMerge;
import io.grapevine.run.folder.SweepMerge.ItemResult;
import io.grapevine.run.folder.SweepMerge.Progress;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * Brings the results of one batch of a sweep from the peer, as its items end: their files to the
 * {@link SweepMerge}, their output to the {@link ItemLogs}, and their rows to the {@link
 * SweepTable}. Items arrive in rounds that share their syncs, and the rows are written last. So an
 * item without a row is simply read again after a crash. The caller has the run's lock.
 */
final class SweepResults implements SweepMerge.Contents {
  private static final long TABLE_PAUSE_NANOS = 5_000_000_000L;
  private static final long ROUND_NANOS = 2_000_000_000L;
  private static final int CELL_LENGTH_MAX = 200;

  /** The items that are committed together. */
  private static final class Round {
    final long began = System.nanoTime();
    final List<Row> rows = new ArrayList<>();
    final List<ItemResult> results = new ArrayList<>();
    final Set<String> caches = new HashSet<>();
    final Map<List<String>, FileRules> rules = new HashMap<>();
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

  /** The results that the peer has confirmed since the last merge. */
  private final Set<String> fetched = new HashSet<>();

  /** The items whose results no machine has, as far as the last merge has asked for them. */
  private final Set<Integer> unavailable = new TreeSet<>();

  /** The batch as the peer has last reported it. */
  private @Nullable JsonNode state;

  /** The number in the batch of the last result that was read; 0 before the first. */
  private int last;

  /** Whether the last call has left files that could not be written. */
  private boolean hasFailed;

  private long tableAt = System.nanoTime();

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
    if (!isFinal && !hasFailed && ended <= table.count(batch)) {
      return;
    }
    ResultFolder.create(root);
    try {
      addAll(newResults());
      hasFailed = false;
    } catch (IOException failed) {
      hasFailed = true;
      writeTable("open");
      throw failed;
    }
    if (isFinal || System.nanoTime() - tableAt > TABLE_PAUSE_NANOS) {
      writeTable(isFinal ? SweepTable.NOT_RUN : "open");
    }
  }

  /** Reads all at once: the peer does not wait for a reader that stops to fetch large files. */
  private List<String> newResults() throws IOException {
    String path = run.path() + "/results" + (last == 0 ? "" : "?after=" + last);
    try (InputStream in = peer.open("GET", path, Map.of(), null)) {
      return new String(in.readAllBytes(), UTF_8).lines().toList();
    }
  }

  private void addAll(List<String> lines) throws IOException {
    Round round = new Round();
    int reached = last;
    IOException first = null;
    for (String text : lines) {
      JsonNode line = Json.read(text.getBytes(UTF_8));
      int number = line.path("item").asInt(0);
      if (number < 1 || number > run.pending.size()) {
        continue;
      }
      Row known = table.row(run.pending.get(number - 1));
      try {
        if (known == null || !known.batch().equals(batch)) {
          round.rows.add(receive(run.pending.get(number - 1), line, round));
        }
      } catch (IOException failed) {
        first = first == null ? failed : first;
        if (failed instanceof PeerException lost && lost.isTemporary()) {
          break;
        }
      }
      reached = first == null ? number : reached;
      if (System.nanoTime() - round.began > ROUND_NANOS) {
        // The last round tries again what fails here.
        commit(round);
        last = reached;
        round = new Round();
      }
    }
    Progress progress = commit(round);
    last = reached;
    if (first != null) {
      throw first;
    }
    requireWritten(progress);
  }

  /** Writes the logs of an item, adds its files to the round, and returns its row. */
  private Row receive(int item, JsonNode line, Round round) throws IOException {
    JsonNode result = line.path("result");
    if (result.isMissingNode()) {
      JsonNode failure = line.path("failure");
      boolean isCancelled = failure.path("code").asString("").equals("CANCELLED");
      String status = isCancelled ? SweepTable.NOT_RUN : "failed";
      return Row.withoutResult(item, batch, status, failure.path("detail").asString(""));
    }
    Optional<BlobId> id = JobResult.outputs(result);
    String worker = result.path("peerId").asString("");
    if (id.isPresent() && !fetch(id.get(), worker)) {
      return lostRow(item);
    }
    Tree outputs = id.isEmpty() ? Tree.EMPTY : client.tree(id.get());
    List<String> streams = writeLogs(item, outputs, InlineOutput.of(result));
    List<String> out = request.out(item);
    if (!round.rules.containsKey(out)) {
      round.rules.put(out, files.rules(sent, out));
    }
    boolean changedGit = result.path("gitChanged").asBoolean(false);
    round.results.add(
        new ItemResult(
            item,
            JobResult.changes(result, outputs, outputs.blocks()),
            Objects.requireNonNull(round.rules.get(out)),
            request.ownPaths(item),
            changedGit));
    round.caches.addAll(JobResult.caches(result));
    if (workers.add(worker)) {
      // The first result of a machine has the cost of its cold start.
      new KnownWorkspaces(terminal, run.project)
          .learn(result, sent.size() + run.withSize, run.arguments().has(RunOption.FRESH));
    }
    return new Row(
        item,
        batch,
        cells(result),
        JobResult.unmatched(run, request.out(item), result),
        JobResult.caches(result).stream()
            .filter(path -> !path.endsWith("__pycache__") && path.length() <= CELL_LENGTH_MAX)
            .limit(SweepReport.CACHES_MAX)
            .toList(),
        streams,
        id.map(BlobId::toString).orElse(""),
        worker,
        changedGit);
  }

  /** The item counts as failed, so that a retry runs it. */
  private Row lostRow(int item) {
    return Row.withoutResult(item, batch, "failed", "No machine has its files any more.");
  }

  private static List<String> cells(JsonNode result) {
    int code = JobResult.exitCode(result);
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

  /** Returns the names of the streams that were not empty. */
  private List<String> writeLogs(int item, Tree outputs, InlineOutput inline) throws IOException {
    Blocks blocks = client.blocks(outputs.filter(ItemLogs.STREAMS::contains));
    List<String> written = new ArrayList<>();
    for (StandardStream stream : StandardStream.values()) {
      BlobId stored = contentOf(outputs, stream.fileName());
      byte[] bytes = inline.bytes(stream);
      InputStream content =
          stored != null
              ? Blobs.read(blocks, stored)
              : bytes.length > 0 ? new ByteArrayInputStream(bytes) : null;
      logs.write(folders.get(item), stream.fileName(), content);
      if (content != null) {
        written.add(stream.fileName());
      }
    }
    return written;
  }

  private static @Nullable BlobId contentOf(Tree outputs, String stream) {
    return outputs.find(stream).map(Tree.Entry::content).orElse(null);
  }

  private Progress commit(Round round) throws IOException {
    Progress progress;
    unavailable.clear();
    try {
      merge.record(round.results);
      progress = merge.settle();
    } finally {
      fetched.clear();
    }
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
    Disk.replace(root.resolve(SweepTable.FILE), table.toCsv(missing).getBytes(UTF_8));
    tableAt = System.nanoTime();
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
    state = state == null ? peer.call("GET", run.path()) : state;
    try {
      if (!fetched.contains(outputs.toString())) {
        client.fetch(outputs, JobResult.sources(run, state, worker), TransferProgress.NONE);
        fetched.add(outputs.toString());
      }
      return true;
    } catch (PeerException refused) {
      if (refused.status() != 404) {
        throw refused;
      }
      return false;
    }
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
    List<Row> restored = new ArrayList<>();
    for (Row row : table.rows()) {
      List<Path> missing =
          row.logs().stream()
              .map(stream -> logs.file(folders.get(row.item()), stream))
              .filter(Files::notExists)
              .toList();
      if (!missing.isEmpty() && restoreLogs(row)) {
        restored.add(row);
      } else {
        missing.forEach(file -> lost.add(run.folder.relativize(file).toString()));
      }
    }
    syncLogs(restored);
    requireWritten(progress);
    return lost.stream().map(FileNames::printable).toList();
  }

  private boolean restoreLogs(Row row) throws IOException {
    int number = row.batch().equals(batch) ? run.pending.indexOf(row.item()) : -1;
    InlineOutput inline = InlineOutput.of(Json.read(new byte[0]));
    if (number >= 0) {
      String path = run.path() + "/results?after=" + number;
      try (InputStream in = peer.open("GET", path, Map.of(), null)) {
        String line = new String(in.readAllBytes(), UTF_8).lines().findFirst().orElse("");
        inline = InlineOutput.of(Json.read(line.getBytes(UTF_8)).path("result"));
      }
    }
    if (inline.isEmpty() && (row.outputs().isEmpty() || !fetch(row.item(), row.outputs()))) {
      return false;
    }
    Tree outputs = inline.isEmpty() ? client.tree(BlobId.parse(row.outputs())) : Tree.EMPTY;
    return !writeLogs(row.item(), outputs, inline).isEmpty();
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

  /** Whether every item has succeeded. */
  boolean isComplete() {
    return table.unfinished().isEmpty();
  }

  /** The lines for the user, once the batch is over and collected. */
  String finish() throws IOException {
    SweepMerge.Summary summary = merge.summary();
    files.noteReturned(summary.outcome().changes());
    RunJson.saveSweep(run, summary);
    return new SweepReport(run, table.rows(), summary).text();
  }
}
