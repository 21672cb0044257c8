package io.grapevine.run.command;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.grapevine.cli.client.Json;
import io.grapevine.cli.client.PeerClient;
import io.grapevine.cli.client.Settings;
import io.grapevine.cli.client.Terminal;
import io.grapevine.files.Tree;
import io.grapevine.job.data.BlobId;
import io.grapevine.job.data.Digest;
import io.grapevine.run.command.SweepTable.Row;
import io.grapevine.run.folder.Project;
import io.grapevine.run.folder.RunChanges;
import io.grapevine.run.folder.SweepMerge;
import io.grapevine.run.folder.SweepMerge.ItemResult;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A sweep of two items that have succeeded. The peer refuses to give the files of the first. */
class SweepResultsTest {
  private static final String RESULTS =
      """
      {"item":1,"result":{"exitCode":0,"outputs":"%s"}}
      {"item":2,"result":{"exitCode":0}}
      """
          .formatted(new BlobId(Digest.of(new byte[1]), 1));

  @TempDir private Path folder;
  private HttpServer server;
  private Terminal terminal;
  private PeerClient peer;
  private SweepResults sweep;
  private RunRecord run;
  private volatile int refusal;
  private volatile String results = RESULTS;

  private final List<String> calls = new CopyOnWriteArrayList<>();
  private final Map<String, byte[]> blocks = new ConcurrentHashMap<>();

  @BeforeEach
  void start() throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0), 0);
    server.createContext(
        "/",
        call -> {
          try (call) {
            calls.add(call.getRequestURI().getPath().replace("/api/v1/", ""));
            if (refusal == 0 && call.getRequestMethod().equals("POST")) {
              serveBlocks(call);
              return;
            }
            call.sendResponseHeaders(call.getRequestMethod().equals("GET") ? 200 : refusal, 0);
            call.getResponseBody().write(results.getBytes(UTF_8));
          }
        });
    server.start();
    run = new RunRecord(1, folder);
    run.words = List.of("run", "echo", "{}");
    run.folder = folder;
    run.project = new Project(folder, "");
    run.items = new Items(Map.of("", List.of("a", "b")));
    run.pending = List.of(0, 1);
    run.id = "batch";
    String url = "http://127.0.0.1:" + server.getAddress().getPort();
    Settings settings = new Settings(List.of(), Map.of(PeerClient.URL, url));
    peer = new PeerClient(settings);
    PrintStream out = new PrintStream(OutputStream.nullOutputStream());
    Map<String, String> variables = Map.of("HOME", folder.toString());
    terminal = new Terminal(variables, folder, InputStream.nullInputStream(), out, out, false);
    sweep = new SweepResults(terminal, peer, run);
  }

  /** No block is missing. */
  private void serveBlocks(HttpExchange call) throws IOException {
    List<String> ids = new String(call.getRequestBody().readAllBytes(), UTF_8).lines().toList();
    call.sendResponseHeaders(200, 0);
    if (call.getRequestURI().getPath().endsWith("/read")) {
      for (String id : ids) {
        call.getResponseBody().write(blocks.get(id));
      }
    } else if (call.getRequestURI().getPath().endsWith("/fetch")) {
      call.getResponseBody().write("{\"complete\":true}".getBytes(UTF_8));
    }
  }

  private BlobId store(byte[] block) {
    BlobId id = new BlobId(Digest.of(block), block.length);
    blocks.put(id.toString(), block);
    return id;
  }

  private void useItems(int count, IntFunction<String> result) {
    run.items = new Items(Map.of("", IntStream.range(0, count).mapToObj(i -> "i" + i).toList()));
    run.pending = IntStream.range(0, count).boxed().toList();
    results =
        run.pending.stream()
            .map(i -> "{'item':%d,'result':{'exitCode':0%s}}\n".formatted(i + 1, result.apply(i)))
            .collect(Collectors.joining())
            .replace('\'', '"');
  }

  @AfterEach
  void stop() {
    server.stop(0);
  }

  @Test
  void itemThatCannotBeBroughtBackHoldsBackNoOtherOne() {
    refusal = 507;

    assertThatThrownBy(this::collect).hasMessageContaining("507");

    assertThat(folder.resolve("run-1/table.csv")).content().contains("a,open", "b,done");
  }

  @Test
  void itemsWithoutFilesShareOneCallHoweverManyPagesTheyFill() throws IOException {
    int last = ResultLines.PAGE_MAX;
    useItems(last + 1, i -> i == last ? ",'console':[{'stream':'stderr','text':'oh'}]" : "");

    collect();

    assertThat(sweep.isComplete()).isTrue();
    assertThat(calls).containsExactly("batches/batch/results");
    assertThat(folder.resolve("run-1/logs/i" + last + ".err")).hasContent("oh");
  }

  @Test
  void itemsWithFilesShareTheirCalls() throws IOException {
    List<BlobId> trees = new ArrayList<>();
    for (int i = 0; i < 20; i++) {
      BlobId content = store(("text " + i).getBytes(UTF_8));
      List<Tree.Entry> entries =
          List.of(
              Tree.Entry.file("files/out/" + i, content, 0), Tree.Entry.file("stdout", content, 0));
      trees.add(Tree.of(entries).write(block -> store(block).digest()));
    }
    useItems(trees.size(), i -> ",'outputs':'" + trees.get(i) + "'");

    collect();

    assertThat(folder.resolve("out/19")).hasContent("text 19");
    assertThat(folder.resolve("run-1/logs/i19.out")).hasContent("text 19");
    // A stall of the machine can split the round.
    assertThat(calls).noneMatch(call -> call.endsWith("/fetch")).hasSizeLessThan(trees.size());
  }

  @Test
  void deletedLogIsRestoredFromTheResultOfAnEarlierBatch() throws IOException {
    useItems(2, i -> ",'console':[{'stream':'stdout','text':'" + i + "'}]");
    collect();
    Files.delete(folder.resolve("run-1/logs/i1.out"));
    run.id = "retry";

    assertThat(new SweepResults(terminal, peer, run).restoreDeleted()).isEmpty();

    assertThat(calls).last().isEqualTo("batches/batch/results");
    assertThat(folder.resolve("run-1/logs/i1.out")).hasContent("1");
  }

  @Test
  void itemWhoseFilesAreGoneIsLeftToRetry() throws IOException {
    refusal = 404;

    collect();

    assertThat(new SweepTable(run).unfinished()).containsExactly(0);
    assertThat(sweep.finish()).contains("No machine has its files");
  }

  @Test
  void itemWhoseFilesAreGoneBeforeTheyCouldBeWrittenIsLeftToRetry() throws IOException {
    BlobId id = new BlobId(Digest.of(new byte[1]), 1);
    Tree outputs = Tree.of(List.of(Tree.Entry.file("files/a.out", id, 0)));
    RunChanges changes = new RunChanges(id.toString(), outputs, outputs.blocks(), 0, 0);
    RunFiles files = new RunFiles(terminal, peer, run);
    var layout =
        new SweepMerge.Layout(
            run.name(), "", run.items.folders(), run.file("landings"), run.undoLog());
    // An earlier process has recorded the item, and could not write its file.
    files
        .folder()
        .mergeSweep(layout, Tree.EMPTY, 0, sweep)
        .record(List.of(new ItemResult(0, changes, files.rules(Tree.EMPTY), Set.of(), false)));
    new SweepTable(run).add(List.of(Row.withoutResult(0, run.id, SweepTable.DONE, "")));
    refusal = 404;

    collect();

    assertThat(new SweepTable(run).unfinished()).containsExactly(0);
  }

  @Test
  void reportCountsTheItemsInWhichAPatternMatchedNothing() throws IOException {
    run.words = List.of("run", "--out", "{}.jar", "--out", "*.log", "echo", "{}");
    results =
        """
        {"item":1,"result":{"exitCode":0,"unmatched":["/a.jar","*.log"]}}
        {"item":2,"result":{"exitCode":0,"unmatched":["/b.jar"]}}
        """;

    collect();

    assertThat(sweep.finish())
        .contains("--out {}.jar matched nothing in 2 items", "*.log matched nothing in 1 item");
  }

  @Test
  void reportNamesTheCacheThatOnlyAFailedItemLacked() throws IOException {
    results =
        """
        {"item":1,"result":{"exitCode":0,"caches":[{"path":"node_modules"},{"path":".turbo"}]}}
        {"item":2,"result":{"exitCode":1,"caches":[{"path":".turbo"}]}}
        """;

    collect();

    assertThat(sweep.finish())
        .contains("b failed with exit code 1\nits workspace lacks node_modules, which");
  }

  @Test
  void reportSaysThatAnItemRanOutOfMemory() throws IOException {
    results =
        """
        {"item":1,"result":{"exitCode":137,"outOfMemory":true,"lastLine":"epoch 3"}}
        """;

    collect();

    assertThat(sweep.finish()).contains("item a ran out of memory with exit code 137: epoch 3");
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
    run.items = new Items(lists);

    assertThat(new SweepTable(run).toCsv("open"))
        .startsWith(
            """
            item,{item},{seconds},status,exit_code,seconds,machine,last_line,folder
            "a,b","say ""x\""","1
            2",open,,,,,\
            """);
  }

  private void collect() throws IOException {
    sweep = new SweepResults(terminal, peer, run);
    sweep.collect(Json.read(new byte[0]), true);
  }
}
