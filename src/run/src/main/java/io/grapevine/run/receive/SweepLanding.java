package io.grapevine.run.receive;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.cli.client.CommandException;
import io.grapevine.cli.client.Json;
import io.grapevine.cli.commands.Command;
import io.grapevine.coordination.machine.Disk;
import io.grapevine.files.BulkSync;
import io.grapevine.files.FileNames;
import io.grapevine.files.Tree;
import io.grapevine.files.Tree.Change;
import io.grapevine.job.FailureCode;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.job.JobStatus;
import io.grapevine.run.console.StandardStream;
import io.grapevine.run.job.RunJobs;
import io.grapevine.run.merge.FolderMerge.Outcome;
import io.grapevine.run.merge.SweepMerge;
import io.grapevine.run.request.Items;
import io.grapevine.run.request.RunOption;
import io.grapevine.run.result.RunResult;
import io.grapevine.run.send.ResultFolder;
import io.grapevine.run.store.ItemRow;
import io.grapevine.run.store.ProjectCache;
import io.grapevine.run.store.Run;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * Lands the results of a sweep as its items end: their files through the {@link SweepMerge}, their
 * output in the {@link ItemLogs}, and their rows in the database. The caller has the run's lock.
 *
 * <p>Items land in <em>rounds</em> of up to a page of results. A round shares its merge and its
 * fsyncs, so their number does not depend on the number of items. Its rows are written last, when
 * its files and logs are durable. An item without a row is simply read again after a crash.
 */
public final class SweepLanding extends Landing {
  /** While the sweep runs, results gather for this time, so that rounds are large. */
  private static final long GATHER_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final long TABLE_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** The pause after a large table is so many times as long as it took to write. */
  private static final int TABLE_PAUSE_FACTOR = 50;

  private static final int CELL_LENGTH_MAX = 200;

  /** The items that are committed together. */
  private static final class Round {
    final List<ItemRow> rows = new ArrayList<>();
    final List<SweepMerge.ItemResult> results = new ArrayList<>();
  }

  private final List<String> folders;
  private final ItemLogs logs;
  private final SweepMerge merge;

  /** The peer ids of the machines that have sent a result. */
  private final Set<String> workers = new HashSet<>();

  /** The items whose results no machine has, as far as the last merge has asked for them. */
  private final Set<Integer> unavailable = new TreeSet<>();

  /** Null before the first result, and after an error, so that all results are read again. */
  private @Nullable ItemResults reader;

  private boolean isTableStale;
  private long roundDueAt = System.nanoTime();
  private long tableDueAt = System.nanoTime() + TABLE_PAUSE_NANOS;

  public SweepLanding(Run run, RunJobs jobs, ProjectCache cache) throws IOException {
    super(run, jobs, cache);
    folders = run.items().folders();
    logs = ItemLogs.of(run);
    SweepMerge.Layout layout =
        new SweepMerge.Layout(
            run.name(), run.project().directory(), folders, run.file("landings"), run.undoLog());
    long sentNanos = run.job() == null ? 0 : run.sent().scannedNanos();
    merge =
        new SweepMerge(
            run.project().root(),
            files.index(),
            layout,
            sent,
            sentNanos,
            trees.contents(this::workerOf, unavailable::add));
  }

  /** The merge of all launches of the sweep. */
  public SweepMerge merge() {
    return merge;
  }

  @Override
  public void collect(Job batch) throws IOException {
    try (var _ = run.lockFolder(files.project())) {
      if (System.nanoTime() - roundDueAt >= 0) {
        landNewResults(batch);
        roundDueAt = System.nanoTime() + GATHER_NANOS;
      }
      if (isTableStale && System.nanoTime() - tableDueAt >= 0) {
        writeTable(ItemRow.Status.OPEN);
      }
    }
  }

  @Override
  public Run.Ending finish(Job batch) throws IOException {
    try (var _ = run.lockFolder(files.project())) {

      landNewResults(batch);
      writeTable(ItemRow.Status.NOT_RUN);
    }
    SweepMerge.Summary summary = merge.summary();

    Collection<ItemRow> rows = run.rows().values();
    long done = rows.stream().filter(ItemRow::hasSucceeded).count();
    long ignored = rows.stream().filter(row -> row.status() == ItemRow.Status.NOT_LENT).count();
    int code = Command.FAILED;
    String end = ": ";
    // With --on all, the peer itself cancels the items of the machines that cannot run them.
    if (batch.status() == JobStatus.CANCELLED && (!run.isOnAll() || run.signal().isPresent())) {
      code = Run.CANCELLED;
      end = " is cancelled: ";
    } else if (batch.status() == JobStatus.EXPIRED) {
      code = Run.TIMED_OUT;
      end = " is out of time: ";
    }
    List<Change> changes = new ArrayList<>(summary.outcome().changes());
    changes.addAll(summary.apart());
    Outcome all =
        new Outcome(changes, Map.of(), summary.outcome().conflicts(), Map.of(), List.of());
    return new Run.Ending(
        done > 0 && done + ignored == run.items().count() ? Command.DONE : code,
        run + end + new SweepReport(run, rows, summary).text(),
        jobs.hasBegun(batch),
        Json.read(Json.write(Map.of("files", new MergeReport(all, run.project()).toJson()))));
  }

  /** An item that cannot be written holds back no other one: its error is thrown at the end. */
  private void landNewResults(Job batch) throws IOException {
    boolean isOver = batch.status().isFinal();
    boolean isFirst = reader == null;
    ItemResults results =
        reader != null
            ? reader
            : ItemResults.of(jobs, batch.id())
                .orElseThrow(() -> new CommandException("Its results were deleted."));
    reader = null;
    List<ItemResults.Line> page = results.nextPage(isOver);
    if (!page.isEmpty() || (isFirst && isOver)) {
      List<IOException> failures = new ArrayList<>();
      SweepMerge.Progress progress;
      ResultFolder.create(run.resultFolder(), run.launch().user());
      do {
        progress = landRound(batch.id().toString(), page, failures);
        page = results.nextPage(isOver);
      } while (!page.isEmpty());
      // Each round tries again what the earlier ones could not write.
      failureOf(progress).ifPresent(failures::add);
      isTableStale = true;
      if (!failures.isEmpty()) {
        writeTable(ItemRow.Status.OPEN);
        throw failures.getFirst();
      }
    }
    reader = results;
  }

  private SweepMerge.Progress landRound(
      String batch, List<ItemResults.Line> page, List<IOException> failures) throws IOException {
    List<Integer> items = run.launch().items();
    Map<Integer, ItemRow> known = run.rows();
    Round round = new Round();
    beginRound();
    for (ItemResults.Line line : page) {
      if (line.number() < 1 || line.number() > items.size()) {
        continue;
      }
      int item = items.get(line.number() - 1);
      ItemRow earlier = known.get(item);
      try {
        if (earlier == null || !earlier.batch().equals(batch)) {
          round.rows.add(
              line.result().isMissingNode()
                  ? rowOfFailure(item, batch, line.failure())
                  : receive(item, batch, line, round));
        }
      } catch (IOException failed) {
        failures.add(failed);
      }
    }
    return commit(batch, round);
  }

  private static ItemRow rowOfFailure(int item, String batch, JsonNode failure) {
    String code = failure.path("code").asString("");
    String why =
        code.equals(FailureCode.POSSIBLY_STARTED.name())
            ? "The machine was lost or stopped after it had got the command."
            : failure.path("detail").asString("");
    return new ItemRow(
        item,
        batch,
        code.equals(FailureCode.CANCELLED.name()) ? ItemRow.Status.NOT_RUN : ItemRow.Status.FAILED,
        why,
        null);
  }

  /** The item counts as failed, so that a retry runs it. */
  private static ItemRow lostRow(int item, String batch) {
    return new ItemRow(
        item, batch, ItemRow.Status.FAILED, "No machine has its files any more.", null);
  }

  /** Writes the logs of an item, and adds its files to the round. */
  private ItemRow receive(int item, String batch, ItemResults.Line line, Round round)
      throws IOException {
    RunResult result = RunResult.of(line.result());
    SweepMerge.ItemResult received = receive(item, result, trees.blocks()).orElse(null);
    if (received == null) {
      return lostRow(item, batch);
    }
    Tree outputs = received.changes().outputs();
    List<StandardStream> streams =
        logs.write(folders.get(item), result.inlineOutput(), outputs, trees.blocks());
    // A result without files matters to the merge only if it replaces that of an earlier try.
    if (!outputs.isEmpty() || run.rows().containsKey(item)) {
      round.results.add(received);
    }
    if (workers.add(result.peerId()) && !run.arguments().has(RunOption.FRESH)) {
      new KnownWorkspaces(cache, run.project()).learn(result);
    }
    String last = Objects.toString(result.lastLine(), "");
    ItemRow.Status failure =
        result.outOfMemory() ? ItemRow.Status.OUT_OF_MEMORY : ItemRow.Status.FAILED;
    return new ItemRow(
        item,
        batch,
        result.exitCode() == 0 ? ItemRow.Status.DONE : failure,
        last.substring(
            0,
            last.offsetByCodePoints(
                0, Math.min(CELL_LENGTH_MAX, last.codePointCount(0, last.length())))),
        new ItemRow.Result(
            line.number(),
            result.exitCode(),
            result.seconds(),
            result.machine(),
            result.peerId(),
            streams,
            unmatched(item, result),
            result.remarks(),
            result.gitChanged()));
  }

  private SweepMerge.Progress commit(String batch, Round round) throws IOException {
    unavailable.clear();
    merge.record(round.results);
    SweepMerge.Progress progress = merge.settle();
    recordMerge(progress.changes());
    if (!progress.lost().isEmpty()) {
      unavailable.forEach(item -> round.rows.add(lostRow(item, batch)));
    }
    if (!round.rows.isEmpty()) {
      syncLogs(round.rows);
      run.addRows(round.rows);
    }
    return progress;
  }

  private void syncLogs(List<ItemRow> rows) throws IOException {
    List<Path> paths = new ArrayList<>(rows.stream().flatMap(this::logsOf).toList());
    if (!paths.isEmpty()) {
      paths.addAll(List.of(logs.folder(), run.resultFolder()));
      BulkSync.sync(paths);
    }
  }

  private Stream<Path> logsOf(ItemRow row) {
    return row.logs().stream().map(stream -> logs.file(folders.get(row.item()), stream));
  }

  private Optional<IOException> failureOf(SweepMerge.Progress progress) {
    Outcome outcome = new Outcome(List.of(), Map.of(), List.of(), progress.failures(), List.of());
    return progress.failures().isEmpty()
        ? Optional.empty()
        : Optional.of(new CommandException(new MergeReport(outcome, run.project()).failures()));
  }

  private void requireWritten(SweepMerge.Progress progress) throws IOException {
    Optional<IOException> failure = failureOf(progress);
    if (failure.isPresent()) {
      throw failure.get();
    }
  }

  private void writeTable(ItemRow.Status missing) throws IOException {
    long began = System.nanoTime();
    Path table = run.resultFolder().resolve(Items.TABLE);
    ResultFolder.create(run.resultFolder(), run.launch().user());
    Disk.replace(table, SweepTable.toCsv(run.items(), run.rows(), missing).getBytes(UTF_8));
    run.launch().user().applyUmask(table);
    tableDueAt =
        began + Math.max(TABLE_PAUSE_NANOS, TABLE_PAUSE_FACTOR * (System.nanoTime() - began));
    isTableStale = false;
  }

  /**
   * Brings back the files and logs that were here, and have been deleted or undone.
   *
   * @return the paths, as the user would type them, whose content no machine has any more
   */
  public List<String> restoreDeleted() throws IOException {
    ResultFolder.create(run.resultFolder(), run.launch().user());
    SweepMerge.Progress progress = merge.restore();
    List<ItemRow> bare =
        run.rows().values().stream().filter(row -> logsOf(row).anyMatch(Files::notExists)).toList();
    for (Map.Entry<String, List<ItemRow>> rows :
        bare.stream().collect(Collectors.groupingBy(ItemRow::batch)).entrySet()) {
      ItemResults results =
          JobId.parse(rows.getKey()).flatMap(batch -> ItemResults.of(jobs, batch)).orElse(null);
      if (results != null) {
        restoreLogs(results, rows.getValue());
      }
    }
    requireWritten(progress);
    Stream<String> lostLogs =
        bare.stream()
            .flatMap(this::logsOf)
            .filter(Files::notExists)
            .map(file -> run.definition().folder().relativize(file).toString());
    return Stream.concat(progress.lost().stream().map(run.project()::fromHere), lostLogs)
        .map(FileNames::printable)
        .toList();
  }

  private void restoreLogs(ItemResults results, List<ItemRow> rows) throws IOException {
    Map<Integer, ItemRow> byNumber = new HashMap<>();
    rows.forEach(row -> byNumber.put(Objects.requireNonNull(row.result()).number(), row));
    for (List<ItemResults.Line> page = results.nextPage(true);
        !page.isEmpty();
        page = results.nextPage(true)) {
      List<ItemRow> restored = new ArrayList<>();
      trees.forget();
      for (ItemResults.Line line : page) {
        ItemRow row = byNumber.get(line.number());
        if (row != null && !line.result().isMissingNode()) {
          RunResult result = RunResult.of(line.result());
          Optional<Tree> outputs =
              result.inlineOutput().isEmpty() ? trees.read(result) : Optional.of(Tree.EMPTY);
          if (outputs.isPresent()) {
            logs.write(
                folders.get(row.item()), result.inlineOutput(), outputs.get(), trees.blocks());
            restored.add(row);
          }
        }
      }
      syncLogs(restored);
    }
  }

  /**
   * Moves the files of items that are to run again out of the project, into their own folders.
   *
   * @return the number of items that had files there
   */
  public int retract(List<Integer> items) throws IOException {
    int count = merge.retract(items);
    ResultFolder.create(run.resultFolder(), run.launch().user());
    requireWritten(merge.settle());
    return count;
  }

  private String workerOf(int item) {
    return Optional.ofNullable(run.rows().get(item))
        .map(ItemRow::result)
        .map(ItemRow.Result::worker)
        .orElse("");
  }
}
