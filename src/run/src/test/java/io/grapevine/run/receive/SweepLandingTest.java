package io.grapevine.run.receive;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.files.Tree;
import io.grapevine.job.Job;
import io.grapevine.job.batch.BatchProgress;
import io.grapevine.job.data.BlobId;
import io.grapevine.job.data.Digest;
import io.grapevine.run.FakeRuns;
import io.grapevine.run.merge.FolderMerge.Outcome;
import io.grapevine.run.merge.SweepMerge;
import io.grapevine.run.merge.SweepMerge.ItemResult;
import io.grapevine.run.request.Items;
import io.grapevine.run.result.Remarks;
import io.grapevine.run.result.RunChanges;
import io.grapevine.run.rules.FileRules;
import io.grapevine.run.send.ProjectFiles;
import io.grapevine.run.store.ItemRow;
import io.grapevine.run.store.Run;
import io.grapevine.testing.JobStories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A sweep of two items that have succeeded. No machine has the files of the first. */
class SweepLandingTest {
  private static final String RESULTS =
      """
      {"item":1,"result":{"exitCode":0,"outputs":"%s"}}
      {"item":2,"result":{"exitCode":0}}
      """
          .formatted(new BlobId(Digest.of(new byte[1]), 1));

  @TempDir private Path folder;
  private FakeRuns peer;

  @SuppressWarnings("NullAway.Init") // Each test submits a sweep of its own.
  private Run run;

  @SuppressWarnings("NullAway.Init")
  private Job batch;

  private Path project;
  private String results = RESULTS;

  @BeforeEach
  void start() throws IOException {
    peer = new FakeRuns(folder);
    project = peer.folder();
  }

  private void submit(List<String> items, String... options) throws IOException {
    List<String> words =
        Stream.of(List.of("run"), List.of(options), List.of("echo", "{}"))
            .flatMap(List::stream)
            .toList();
    run = peer.create(words, new Items(Map.of("", items)), List.of(), Map.of());
    batch = peer.submit(run);
  }

  private BlobId store(byte[] block) throws IOException {
    return new BlobId(peer.jobs.store().write(block), block.length);
  }

  private void useItems(int count, IntFunction<String> result) throws IOException {
    submit(IntStream.range(0, count).mapToObj(i -> "i" + i).toList());
    results =
        run.launch().items().stream()
            .map(i -> "{'item':%d,'result':{'exitCode':0%s}}\n".formatted(i + 1, result.apply(i)))
            .collect(Collectors.joining())
            .replace('\'', '"');
  }

  @AfterEach
  void stop() throws IOException {
    peer.close();
  }

  @Test
  void itemThatCannotBeBroughtBackHoldsBackNoOtherOne() throws IOException {
    useItems(2, i -> i == 0 ? ",'outputs':'no id'" : "");

    assertThatThrownBy(this::finish).hasMessageContaining("malformed");
    assertThat(project.resolve("run-1/table.csv")).content().contains("i0,open", "i1,done");
  }

  @Test
  @Tag("nightly")
  void allItemsLandHoweverManyPagesTheyFill() throws IOException {
    int last = 1000;
    useItems(last + 1, i -> i == last ? ",'console':[{'stream':'stderr','text':'oh'}]" : "");

    finish();

    assertThat(run.unfinished()).isEmpty();
    assertThat(project.resolve("run-1/logs/i" + last + ".err")).hasContent("oh");
  }

  @Test
  void filesAndLogsOfItemsLand() throws IOException {
    List<BlobId> trees = new ArrayList<>();
    for (int i = 0; i < 20; i++) {
      BlobId content = store(("text " + i).getBytes(UTF_8));
      List<Tree.Entry> entries =
          List.of(
              Tree.Entry.file("files/out/" + i, content, 0), Tree.Entry.file("stdout", content, 0));
      trees.add(Tree.of(entries).write(peer.jobs.store()));
    }
    useItems(trees.size(), i -> ",'outputs':'" + trees.get(i) + "'");

    finish();

    assertThat(project.resolve("out/19")).hasContent("text 19");
    assertThat(project.resolve("run-1/logs/i19.out")).hasContent("text 19");
  }

  @Test
  void deletedLogIsRestoredFromTheResultOfAnEarlierBatch() throws IOException {
    useItems(2, i -> ",'console':[{'stream':'stdout','text':'" + i + "'}]");
    finish();
    Files.delete(project.resolve("run-1/logs/i1.out"));
    peer.submit(run);

    assertThat(new SweepLanding(run, peer.jobs, peer.cache).restoreDeleted()).isEmpty();
    assertThat(project.resolve("run-1/logs/i1.out")).hasContent("1");
  }

  @Test
  void itemWhoseFilesAreGoneIsLeftToRetry() throws IOException {
    submit(List.of("a", "b"));

    assertThat(finish()).contains("No machine has its files");
    assertThat(run.unfinished()).containsExactly(0);
  }

  @Test
  void itemWhoseFilesAreGoneBeforeTheyCouldBeWrittenIsLeftToRetry() throws IOException {
    BlobId id = new BlobId(Digest.of(new byte[1]), 1);
    Tree outputs = Tree.of(List.of(Tree.Entry.file("files/a.out", id, 0)));
    RunChanges changes = new RunChanges(id.toString(), outputs, outputs.blocks(), 0, 0);
    submit(List.of("a", "b"));
    FileRules rules = ProjectFiles.of(peer.cache, run).rules(Tree.EMPTY, List.of());
    // An earlier process has recorded the item, and could not write its file.
    new SweepLanding(run, peer.jobs, peer.cache)
        .merge()
        .record(List.of(new ItemResult(0, changes, rules, Set.of(), false)));
    run.addRows(List.of(new ItemRow(0, batch.id().toString(), ItemRow.Status.DONE, "", null)));

    finish();

    assertThat(run.unfinished()).containsExactly(0);
  }

  @Test
  void reportCountsTheItemsInWhichAPatternMatchedNothing() throws IOException {
    submit(List.of("a", "b"), "--out", "{}.jar", "--out", "*.log");
    results =
        """
        {"item":1,"result":{"exitCode":0,"unmatched":["/a.jar","*.log"]}}
        {"item":2,"result":{"exitCode":0,"unmatched":["/b.jar"]}}
        """;

    assertThat(finish())
        .contains("--out {}.jar matched nothing in 2 items", "*.log matched nothing in 1 item");
  }

  @Test
  void reportNamesTheCacheThatOnlyAFailedItemLacked() throws IOException {
    submit(List.of("a", "b"));
    results =
        """
        {"item":1,"result":{"exitCode":0,"remarks":{"CACHE_MISSING":[".turbo"]}}}
        {"item":2,"result":{"exitCode":1,"remarks":{"CACHE_MISSING":["node_modules"]}}}
        """;

    assertThat(finish())
        .contains(
            "lacks caches that another workspace of the project has: node_modules\n"
                + "item \"b\" failed");
  }

  @Test
  void reportSaysThatAnItemRanOutOfMemory() throws IOException {
    submit(List.of("a", "b"));
    results =
        """
        {"item":1,"result":{"exitCode":137,"outOfMemory":true,"lastLine":"epoch 3"}}
        """;

    assertThat(finish()).contains("item \"a\" ran out of memory with exit code 137: epoch 3");
  }

  @Test
  void tableGuardsEveryFormulaAndLeavesNumbersAndOptionsAlone() {
    assertThat(Stream.of("=A1", "-2+A1", "+A1", "@A1", "\t=A1", "a;=A1").map(SweepTable::cell))
        .containsExactly("'=A1", "'-2+A1", "'+A1", "'@A1", "' =A1", "a;'=A1");
    assertThat(Stream.of("-0.5", "-1e-3", "a=b", "-O2", "--x=1").map(SweepTable::cell))
        .containsExactly("-0.5", "-1e-3", "a=b", "-O2", "--x=1");
    assertThat(Stream.of("-cmd|x!A0", "--x=SUM(1)").map(SweepTable::cell))
        .allMatch(cell -> cell.startsWith("'"));
  }

  @Test
  void tableHasDistinctColumnsAndQuotesCommasQuotesAndLineBreaks() throws IOException {
    Map<String, List<String>> lists = new LinkedHashMap<>();
    lists.put("", List.of("a,b"));
    lists.put("item", List.of("say \"x\""));
    lists.put("seconds", List.of("1\n2"));
    assertThat(SweepTable.toCsv(new Items(lists), Map.of(), ItemRow.Status.OPEN))
        .startsWith(
            """
            item,{item},{seconds},status,exit_code,seconds,machine,last_line,folder
            "a,b","say ""x\""","1
            2",open,,,,,\
            """);
  }

  @Test
  void reportCountsAllMachinesAndNamesThoseThatDoNotLend() throws IOException {
    Items machines = new Items(Map.of("machine", List.of("attic", "box")));
    run = peer.create(List.of("run", "--on", "all", "true"), machines, List.of("1", "2"), Map.of());
    var result =
        new ItemRow.Result(2, 0, 1, "box", "2", List.of(), List.of(), new Remarks(), false);
    List<ItemRow> rows =
        List.of(
            new ItemRow(0, "batch", ItemRow.Status.NOT_LENT, "", null),
            new ItemRow(1, "batch", ItemRow.Status.DONE, "", result));
    var files = new SweepMerge.Summary(Outcome.NONE, List.of(), List.of(), List.of());

    assertThat(new SweepReport(run, rows, files).text())
        .isEqualTo("2 machines; 1 done, 1 not lent; see run-1/table.csv");
  }

  /** Lands the results, and returns the report. */
  private String finish() throws IOException {
    peer.batches.say(
        new BatchProgress(0, 0, 0, 0, 0, 0),
        results.lines().map(line -> line + "\n").toArray(String[]::new));
    JobStories.succeed(peer.service, batch, "application/json", "{}");
    return new SweepLanding(run, peer.jobs, peer.cache)
        .finish(peer.service.find(batch.id()).orElseThrow())
        .report();
  }
}
