package io.grapevine.run.worker;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.grapevine.coordination.JobFiles;
import io.grapevine.files.Blobs;
import io.grapevine.files.BlockStore;
import io.grapevine.files.Tree;
import io.grapevine.job.AttemptId;
import io.grapevine.job.Client;
import io.grapevine.job.Content;
import io.grapevine.job.Failure;
import io.grapevine.job.JobId;
import io.grapevine.job.StopSignal;
import io.grapevine.job.data.BlobId;
import io.grapevine.job.selection.Requirements;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.os.Platform;
import io.grapevine.run.channel.ChannelHandler;
import io.grapevine.run.channel.JobChannel;
import io.grapevine.run.console.OutputRecord;
import io.grapevine.run.console.StandardStream;
import io.grapevine.run.folder.Folders;
import io.grapevine.run.result.InterimResult;
import io.grapevine.run.result.Remark;
import io.grapevine.run.result.RunResult;
import io.grapevine.run.sandbox.Lending;
import io.grapevine.run.sandbox.Lendings;
import io.grapevine.run.sandbox.SandboxLevel;
import io.grapevine.run.sandbox.SandboxLevels;
import io.grapevine.run.sandbox.SandboxProbe;
import io.grapevine.run.supervisor.LinuxSupervisor;
import io.grapevine.run.supervisor.Runner;
import io.grapevine.run.supervisor.Supervisor;
import io.grapevine.run.system.ContainerEngine;
import io.grapevine.run.system.InstalledPrograms;
import io.grapevine.run.workspace.RunDisk;
import io.grapevine.run.workspace.WorkFolders;
import io.grapevine.run.workspace.WorkFolders.Freed;
import io.grapevine.testing.FakeChannels;
import io.grapevine.testing.NoFiles;
import io.grapevine.work.JobContext;
import io.grapevine.work.WorkException;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/** Runs real commands. The test's user counts as a normal one, also if it is root. */
@Tag("nightly")
@Timeout(120)
class RunHandlerTest {
  private static final PeerId LAPTOP = PeerId.ofPublicKey(new byte[] {1});
  private static final PeerId STRANGER = PeerId.ofPublicKey(new byte[] {2});
  private static final JsonMapper JSON = JsonMapper.shared();
  private static final Duration LONG = Duration.ofHours(1);
  private static final RunDisk.Free ROOMY = new RunDisk.Free(1L << 50, 1L << 30);
  private static final RunDisk.Free FULL = new RunDisk.Free(0, 1L << 30);

  private final ExecutorService threads = Executors.newCachedThreadPool();
  private volatile Supplier<RunDisk.Free> free = () -> ROOMY;
  private final Map<JobId, BlobId> checkpoints = new ConcurrentHashMap<>();
  private final AtomicBoolean isNextSaveStalled = new AtomicBoolean();
  private final List<RunHandler> handlers = new ArrayList<>();
  private final String nap = "999." + ThreadLocalRandom.current().nextInt(1_000_000_000);
  private Path data;
  private BlockStore store;
  private Lending lending;
  private RunHandler handler;
  @TempDir private Path machine;

  @BeforeEach
  void lend() throws Exception {
    assumeTrue(Lendings.hasSandbox(), "this system has no sandbox");
    data = Files.createDirectory(machine.resolve("data"));
    Files.writeString(data.resolve("peer.key"), "the key");
    Files.writeString(machine.resolve("corpus"), "words");
    store = new BlockStore(data.resolve("blocks"));
    lending = Lendings.ofNormalUser(data.resolve("lending.json"));
    lending.set(new Lending.Terms(List.of(LAPTOP), List.of(machine)));
    handler = handler(new RunResources.Times(LONG, LONG, LONG, LONG, LONG));
  }

  @AfterEach
  void endAll() {
    threads.shutdownNow();
    threads.close();
    handlers.forEach(RunHandler::close);
  }

  @Test
  void commandGetsItsFilesAndReturnsOutputAndChanges() throws Exception {
    ObjectNode payload = sh("cat in >copy; echo out; echo err >/dev/stderr; mkdir .venv; exit 3");
    payload.put("files", tree("in", "hello", "same", "untouched"));

    JsonNode result = run(payload);

    assertThat(result.path("exitCode").asInt()).isEqualTo(3);
    assertThat(result.path("machine").asString()).isEqualTo("gpu-box");
    assertThat(outputs(result))
        .isEqualTo(Map.of("stdout", "out\n", "stderr", "err\n", "files/copy", "hello"));
  }

  @Test
  void signalAddsNothingToTheOutput() throws Exception {
    JsonNode result = run(sh("echo last >&2; kill $$"));

    assertThat(result.path("exitCode").asInt()).isEqualTo(143);
    assertThat(outputs(result)).isEqualTo(Map.of("stderr", "last\n"));
    assertThat(result.has("outputs")).as("small output needs no tree").isFalse();
  }

  @Test
  void quitReachesTheCommandWhichDecides() throws Exception {
    Context job =
        new Context(sh("trap 'exit 7' QUIT; ulimit -c 0; echo up; while :; do sleep 0.1; done"));
    Future<JsonNode> running = start(job);
    lines(job, 1);

    job.signal = StopSignal.QUIT;

    assertThat(running.get().path("exitCode").asInt()).isEqualTo(7);
  }

  @Test
  void commandThatYieldsSeesTheRequestComeAndGo() throws Exception {
    String script =
        """
        echo threads $OMP_NUM_THREADS
        until [ -e "$GRAPEVINE_WANTED" ]; do sleep 0.1; done; echo asked
        while [ -e "$GRAPEVINE_WANTED" ]; do sleep 0.1; done
        """;
    Context job = new Context(sh(script).put("yields", true));
    Future<JsonNode> running = start(job);
    assertThat(lines(job, 1)).containsExactly("threads 1");

    job.isAskedToYield = true;
    assertThat(lines(job, 2)).endsWith("asked");
    job.isAskedToYield = false;

    assertThat(running.get().path("exitCode").asInt()).isZero();
  }

  @Test
  void requestToYieldFollowsNoSymlinkOfTheCommand() throws Exception {
    Path temporary = Files.createDirectory(machine.resolve("tmp"));
    Path link = temporary.resolve(WantedFile.FILE_NAME);

    for (Path target : List.of(data.resolve("planted"), data.resolve("peer.key"))) {
      Files.createSymbolicLink(link, target);
      WantedFile.set(temporary, true);
      WantedFile.set(temporary, false);
    }

    assertThat(data.resolve("planted")).doesNotExist();
    assertThat(data.resolve("peer.key")).hasContent("the key");
  }

  @Test
  void argumentsAndVariablesArriveUnchanged() throws Exception {
    String odd = "it's $HOME * \"é\" `id`\n\\";
    ObjectNode payload = sh("printf '%s|%s|%s' \"$1\" \"$ODD\" \"$CUDA_VISIBLE_DEVICES\"");
    payload.withArray("command").add("sh").add(odd);
    payload.putObject("env").put("ODD", odd).put("CUDA_VISIBLE_DEVICES", "0");

    assertThat(stdout(payload)).isEqualTo(odd + "|" + odd + "|");
  }

  @Test
  void runWithoutCpusUsesTheIdleProcessorsUntilAnotherRunBooksThem() throws Exception {
    int all = Runtime.getRuntime().availableProcessors();
    assumeTrue(all > 1 && stdout(sh("unset OMP_NUM_THREADS; nproc")).equals(all + "\n"));
    String script =
        "nproc; for n in 1 %d; do until [ $(nproc) = $n ]; do sleep 0.1; done; echo $n; done"
            .formatted(all);
    Context flexible = new Context(sh(script));
    Future<?> yielding = start(flexible);
    assertThat(lines(flexible, 1)).containsExactly("" + all);

    Context booked = new Context(sh("nproc; cat").put("cpus", all - 1).put("stdin", true));
    Future<?> booking = start(booked);
    assertThat(lines(booked, 1)).containsExactly("" + (all - 1));
    assertThat(lines(flexible, 2)).endsWith("1");
    type(booked, "", true);

    booking.get();
    yielding.get();
  }

  @Test
  void nextRunFindsTheHomeButNoFileOfTheLast() throws Exception {
    run(sh("touch ~/cache $TMPDIR/temporary left; chmod 0 $TMPDIR"));

    assertThat(stdout(sh("ls -A ~; ls -A $TMPDIR/ | grep temporary; ls -A"))).isEqualTo("cache\n");
  }

  @Test
  void lockedWorkingFolderDoesNotStopTheNextRun() throws Exception {
    run(sh("mkdir -p a/b; chmod 0 a/b a ."));

    assertThat(stdout(sh("touch new; ls"))).isEqualTo("new\n");
  }

  @Test
  void variablesReachNoProgramButTheCommand() throws Exception {
    ObjectNode payload = sh("tr '\\0' '\\n' </proc/$PPID/environ | grep -c ^LD_PRELOAD");
    payload.putObject("env").put("LD_PRELOAD", "");

    assertThat(stdout(payload)).isEqualTo("0\n");
  }

  @Test
  void sharedTreeIsARealFolderThatIsReadOnlyAndDoesNotReturn() throws Exception {
    ObjectNode payload = sh("find data -type f ! -perm /222; cp data/big ../copy");
    payload.put("directory", "a").putArray("with").add(tree("a/data/big", "shared"));

    assertThat(outputs(run(payload)))
        .isEqualTo(Map.of("stdout", "data/big\n", "files/copy", "shared"));
  }

  @Test
  void resultNamesDeletionsAndTheCachesThatTheNextRunFinds() throws Exception {
    ObjectNode first = sh("rm old; mkdir node_modules; echo 1 >node_modules/x").put("project", "a");
    first.put("files", tree("old", "")).putArray("out").add("*.csv");

    JsonNode result = run(first);
    run(sh("test ! -e node_modules").put("project", "b"));
    JsonNode second = run(sh("ls").put("project", "a"));

    assertThat(Tree.read(store, BlobId.parse(result.path("outputs").asString())).entries())
        .extracting(Tree.Entry::path)
        .containsExactly("deleted", "deleted/old");
    assertThat(result.path("caches").toString())
        .isEqualTo("[{\"path\":\"node_modules\",\"bytes\":2}]");
    assertThat(result.path("unmatched").toString()).isEqualTo("[\"*.csv\"]");
    assertThat(result.path("cold").asBoolean()).isTrue();
    assertThat(second.path("cold").asBoolean()).isFalse();
    assertThat(outputs(second)).isEqualTo(Map.of("stdout", "node_modules\n"));
    assertThat(stdout(sh("ls").put("project", "a").put("fresh", true))).isEmpty();
  }

  @Test
  void runsAtTheSameTimeGetSiblingsAndALoneRunTakesTheWarmOne() throws Exception {
    Context first =
        new Context(sh("touch mine; echo up; cat").put("project", "a").put("stdin", true));
    Future<?> running = start(first);
    lines(first, 1);

    assertThat(stdout(sh("ls; mkdir .venv; echo 1 >.venv/x").put("project", "a"))).isEmpty();
    type(first, "", true);
    running.get();

    assertThat(stdout(sh("ls -A").put("project", "a"))).isEqualTo(".venv\n");
  }

  @Test
  void runNamesTheCacheThatOnlyASiblingHas() throws Exception {
    Context first = new Context(sh("echo up; cat").put("project", "a").put("stdin", true));
    Future<JsonNode> running = start(first);
    lines(first, 1);

    JsonNode sibling = run(sh("mkdir .venv __pycache__").put("project", "a"));
    run(sh("mkdir node_modules").put("project", "b"));
    type(first, "", true);

    assertThat(RunResult.of(sibling).remarks().byKind()).isEmpty();
    assertThat(RunResult.of(running.get()).remarks().byKind())
        .isEqualTo(Map.of(Remark.CACHE_MISSING, Set.of(".venv")));
  }

  @Test
  void runNamesAChangedCacheOnlyIfTheUserHasItToo() throws Exception {
    BlobId caches = Folders.asTree(List.of("node_modules"), new byte[0]).write(store);
    // The clock of a file system has steps, so the command waits for the next one.
    String tick = "touch a b; until [ b -nt a ]; do touch b; done; ";
    ObjectNode payload = sh(tick + "mkdir -p node_modules .venv").put("project", "a");
    payload.put("localCaches", caches.toString());

    assertThat(RunResult.of(run(payload)).remarks().byKind())
        .isEqualTo(Map.of(Remark.CACHE_CHANGED, Set.of("node_modules")));
    assertThat(RunResult.of(run(payload)).remarks().byKind()).isEmpty();
  }

  @Test
  void freshRunSharesNothingAndLeavesNothing() throws Exception {
    run(sh("mkdir .venv; touch ~/earlier").put("project", "a"));
    List<File> before = Folders.list(data.resolve("runs"));
    ObjectNode fresh = sh("ls -A; ls -A ~; mkdir node_modules; touch ~/planted made");
    fresh.put("project", "a").put("fresh", true).putArray("with").add(tree("data", "shared"));

    assertThat(outputs(run(fresh))).isEqualTo(Map.of("stdout", "data\n", "files/made", ""));

    await()
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(() -> assertThat(Folders.list(data.resolve("runs"))).isSubsetOf(before));
    assertThat(stdout(sh("ls -A; ls -A ~").put("project", "a"))).isEqualTo(".venv\nearlier\n");
  }

  @Test
  void programThatARunHasInstalledInTheHomeIsFound() throws Exception {
    assertThat(obstacle(command("own-tool"))).isEqualTo("has no program own-tool");

    run(
        sh(
            "mkdir -p ~/.local/bin; cd ~/.local/bin; printf '#!/bin/sh\\n"
                + "echo found' >own-tool; chmod +x *"));

    assertThat(obstacle(command("own-tool"))).isNull();
    assertThat(stdout(command("own-tool"))).isEqualTo("found\n");
  }

  @Test
  void runningCommandAnswersWithItsFilesSoFar() throws Exception {
    Context job = new Context(sh("echo 1 | tee log other; cat").put("stdin", true));
    Future<?> running = start(job);
    lines(job, 1);

    try (JobChannel channel = open(job, InterimResult.CHANNEL)) {
      InterimResult.Request request = new InterimResult.Request(Set.of("log"));
      await()
          .atMost(Duration.ofMinutes(1))
          .until(
              () -> files(BlobId.parse(request.call(channel.input(), channel.output()).outputs())),
              Map.of("files/log", "1\n")::equals);
    }
    type(job, "", true);
    running.get();
  }

  @Test
  void diskThatNeedsRoomLosesOnlyTheOldestWorkspace() throws Exception {
    for (String project : List.of("old", "new")) {
      run(sh("mkdir .venv").put("project", project));
    }
    Path borrower = data.resolve("runs").resolve(WorkFolders.nameOf(LAPTOP, "admin"));
    int before = Folders.list(borrower).size();
    free = () -> Folders.list(borrower).size() < before ? ROOMY : FULL;

    Path runs = data.resolve("runs");
    assertThat(new WorkFolders(runs, new RunDisk(runs, free)).makeRoom(null, 0)).isTrue();

    free = () -> ROOMY;
    assertThat(stdout(sh("ls -A").put("project", "new"))).isEqualTo(".venv\n");
    assertThat(stdout(sh("ls -A").put("project", "old"))).isEmpty();
  }

  @Test
  void cleanRemovesOneProjectOrAllAndSaysWhatItFreed() throws Exception {
    for (String project : List.of("a", "b")) {
      run(sh("mkdir .venv; echo 1 >.venv/x; echo 123 >~/cache").put("project", project));
    }
    ObjectNode clean = JSON.createObjectNode().put("clean", "project").put("project", "a");
    Context stranger = new Context(JSON.createObjectNode().put("clean", "all"));
    stranger.requester = STRANGER;

    assertThat(start(stranger).get().path("workspaces").asInt()).isZero();
    assertThat(JSON.treeToValue(run(clean), Freed.class)).isEqualTo(new Freed(1, 2, 0));
    assertThat(handler.removeWorkspaces()).isEqualTo(new Freed(1, 6, 0));
    free = () -> FULL;
    assertThat(obstacle(clean)).isNull();
  }

  @Test
  void clientsOfOnePeerShareNoHomeWorkspaceOrCopyOfWith() throws Exception {
    String data = tree("data", "sound");
    ObjectNode plant = sh("mkdir .venv; touch ~/.netrc; stat -c %i data").put("project", "a");
    ObjectNode look = sh("ls -A ~ .venv; stat -c %i data").put("project", "a");
    List.of(plant, look).forEach(payload -> payload.putArray("with").add(data));
    String inode = stdout(plant);
    Context guest = new Context(look);
    guest.client = "guest";

    assertThat(outputs(start(guest).get()).get("stdout")).doesNotContain(".netrc", ".venv", inode);
    assertThat(stdout(look)).contains(".netrc", ".venv", inode);
  }

  @ParameterizedTest
  @ValueSource(strings = {"project", "all"})
  void cleanLeavesTheFoldersOfOtherClients(String scope) throws Exception {
    run(sh("mkdir .venv; touch ~/cache").put("project", "a"));
    Context guest = new Context(JSON.createObjectNode().put("clean", scope).put("project", "a"));
    guest.client = "guest";

    assertThat(start(guest).get().path("workspaces").asInt()).isZero();
    assertThat(stdout(sh("ls -A . ~").put("project", "a"))).contains(".venv", "cache");
  }

  @Test
  void filterThatOutlivesTheCommandGetsToFinish() throws Exception {
    // The filter begins only when the shell that started it is gone.
    String filter = "(while kill -0 $$ 2>/dev/null; do :; done; seq 200000 | tail -1 >last) &";

    assertThat(outputs(run(sh(filter)))).isEqualTo(Map.of("files/last", "200000\n"));
  }

  @Test
  void processThatKeepsTheOutputOpenIsEndedAndNamed() throws Exception {
    handler = handler(new RunResources.Times(LONG, LONG, LONG, LONG, Duration.ZERO));

    assertThat(outputs(run(sh("sleep 999 &"))).get("stderr")).contains("background processes");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "cat $DATA/peer.key",
        "ls $DATA/runs",
        "echo x >$DATA/lending.json",
        "env | grep -q JAVA_HOME"
      })
  void commandCannotReachThePeer(String attack) throws Exception {
    assertThat(stdout(attack("cat %s/corpus; (%s) || echo , denied".formatted(machine, attack))))
        .isEqualTo("words, denied\n");
  }

  @Test
  void linkToTheKeyBringsNoKeyBack() throws Exception {
    JsonNode result = run(attack("ln -s $DATA/peer.key key; ln -s $DATA .grapevineignore"));

    assertThat(outputs(result)).isEmpty();
    assertThat(RunResult.of(result).remarks().byKind()).containsOnlyKeys(Remark.LINK_STAYS);
  }

  @Test
  void cancelEndsEveryProcessEvenIfItHidesAndIgnoresTheSignal() throws Exception {
    handler = handler(new RunResources.Times(Duration.ofMillis(100), LONG, LONG, LONG, LONG));
    Context job =
        new Context(
            sh(
                """
                sleep NAP &
                (setsid env -i sleep NAP &)
                trap '' TERM
                (setsid sh -c 'env -i sleep NAP &' &)
                sleep NAP
                """
                    .replace("NAP", nap)));
    Future<?> run = start(job);
    await().atMost(Duration.ofMinutes(1)).until(() -> sleepers().size() == 4);

    run.cancel(true);

    await().atMost(Duration.ofMinutes(1)).until(() -> sleepers().isEmpty());
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> Folders.list(data.resolve("runs/attempts")).isEmpty());
  }

  @Test
  void commandThatIgnoresSigtermIsKilledAndItsFilesComeBack() throws Exception {
    handler = handler(new RunResources.Times(Duration.ofMillis(100), LONG, LONG, LONG, LONG));
    Context job = new Context(sh("trap '' TERM; echo 1 >log; echo begun; sleep 999"));
    Future<JsonNode> run = start(job);
    lines(job, 1);

    job.signal = StopSignal.TERMINATE;

    assertThat(run.get().path("exitCode").asInt()).isEqualTo(137);
    assertThat(outputs(run.get()))
        .containsEntry("files/log", "1\n")
        .containsEntry("stdout", "begun\n");
  }

  /** The supervisor has reported the exit, and is killed before it can confirm the output. */
  @Test
  void commandThatExitsJustAsItIsKilledStillReturnsItsFiles() throws Exception {
    Context job =
        new Context(sh("echo 1 >log; (trap '' TERM; echo begun; sleep 999) & exec sleep " + nap));
    Future<JsonNode> run = start(job);
    lines(job, 1);
    ProcessHandle command = awaitSleeper();
    Path status = Folders.list(data.resolve("runs/attempts")).getFirst().toPath().resolve("status");
    job.whenSignalIsRead =
        () -> {
          command.destroy();
          await()
              .atMost(Duration.ofMinutes(1))
              .until(() -> Files.readString(status).contains("exit "));
        };

    job.signal = StopSignal.KILL;

    assertThat(outputs(run.get())).containsEntry("files/log", "1\n");
  }

  /** The grace is an hour, so only SIGTERM can have ended them. */
  @Test
  void backgroundChildEndsWithTheCommand() throws Exception {
    run(sh("setsid sh -c 'exec >up 2>&1; exec sleep " + nap + "' & until [ -e up ]; do :; done"));

    assertThat(sleepers()).isEmpty();
  }

  @Test
  void commandSurvivesARestartAndKeepsItsInput() throws Exception {
    Context job = new Context(sh("echo begun; cat /dev/stdin").put("stdin", true));
    Future<?> first = start(job);
    lines(job, 1);
    type(job, "one ", false);
    suspend(job, first);

    handler = handler(new RunResources.Times(LONG, LONG, LONG, LONG, LONG));
    job.isResumed = true;
    Future<JsonNode> second = start(job);
    lines(job, 1);
    type(job, "x".repeat(300_000), true);

    assertThat(outputs(second.get())).containsEntry("stdout", "begun\none " + "x".repeat(300_000));
  }

  @Test
  void terminalSurvivesARestart() throws Exception {
    ObjectNode payload = sh("stty -echo; echo begun; read word; echo $word >/dev/tty");
    payload.put("stdin", true).putObject("terminal");
    Context job = new Context(payload);
    Future<?> first = start(job);
    lines(job, 1);
    suspend(job, first);

    handler = handler(new RunResources.Times(LONG, LONG, LONG, LONG, LONG));
    job.isResumed = true;
    Future<JsonNode> second = start(job);
    lines(job, 1);
    type(job, "typed\r", false);

    assertThat(outputs(second.get())).isEqualTo(Map.of("stdout", "begun\r\ntyped\r\n"));
  }

  @Test
  void terminalWithoutInputGivesItsReaderTheEnd() throws Exception {
    ObjectNode payload = sh("cat; echo over");
    payload.putObject("terminal");

    assertThat(stdout(payload)).isEqualTo("over\r\n");
  }

  @Test
  void commandThatNoJobResumesIsEnded() throws Exception {
    Context job = new Context(sh("exec sleep " + nap));
    Future<?> first = start(job);
    awaitSleeper();
    suspend(job, first);
    assertThat(sleepers()).hasSize(1);

    handler = handler(new RunResources.Times(LONG, LONG, Duration.ZERO, LONG, LONG));

    await().atMost(Duration.ofMinutes(1)).until(() -> sleepers().isEmpty());
    job.isResumed = true;
    assertThatThrownBy(() -> handler.run(job)).hasMessageContaining("did not survive");
  }

  @Test
  void commandThatWasKilledWithItsPeerGoesToAnotherMachine() throws Exception {
    Context job = new Context(sh("exec sleep " + nap));
    Future<?> first = start(job);
    ProcessHandle process = awaitSleeper();
    suspend(job, first);
    process.destroy();
    Path attempt = Folders.list(data.resolve("runs/attempts")).getFirst().toPath();
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> new LinuxSupervisor(attempt, 0, 0).status().isPresent());

    handler = handler(new RunResources.Times(LONG, LONG, LONG, LONG, LONG));
    job.isResumed = true;

    assertThatThrownBy(() -> handler.run(job)).hasMessageContaining("did not survive");
  }

  @Test
  void shutdownSavesACheckpointThatTheNextAttemptFinds() throws Exception {
    ObjectNode payload =
        sh(
            """
            cat saved/step 2>/dev/null && exit
            trap 'mkdir saved; echo 7 >saved/step; exit' TERM
            (echo begun; exec sleep 999) & wait
            """);
    payload.putArray("keep").add("saved");
    Context job = new Context(payload);
    Future<?> first = start(job);
    lines(job, 1);

    handler.drain(true);

    assertThatThrownBy(first::get).hasMessageContaining("is shutting down");
    assertThat(outputs(start(job).get()))
        .isEqualTo(Map.of("stdout", "7\n", "files/saved/step", "7\n"));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void checkpointIsSavedRegularlyAndAtAStop(boolean isStop) throws Exception {
    handler =
        handler(new RunResources.Times(LONG, isStop ? LONG : Duration.ZERO, LONG, LONG, LONG));
    ObjectNode payload = sh("mkdir saved; touch saved/step other; echo begun; exec sleep 999");
    payload.putArray("keep").add("saved/");
    Context job = new Context(payload);
    Future<?> _ = start(job);
    lines(job, 1);

    if (isStop) {
      handler.drain(false);
    }

    await()
        .atMost(Duration.ofMinutes(1))
        .ignoreExceptions()
        .until(
            () -> files(checkpoints.values().iterator().next()), Map.of("saved/step", "")::equals);
  }

  @Test
  void checkpointOfAnotherPlatformIsNamed() throws Exception {
    ObjectNode payload = sh("ls -A");
    payload.putArray("keep").add(".");
    Context job = new Context(payload);
    Tree saved = Tree.of(List.of(Tree.Entry.folder("saved")));
    checkpoints.put(
        job.attempt().job(), CheckpointOrigin.add(saved, Platform.of("macos", "ppc")).write(store));

    Map<String, String> outputs = outputs(start(job).get());

    assertThat(outputs).containsEntry("stdout", "saved\n");
    assertThat(outputs.get("stderr")).contains("were written on macOS on ppc");
  }

  @Test
  void failedCommandRunsAgainWithTheSameInput() throws Exception {
    Context job = new Context(sh("wc -c; false").put("retries", 2).put("stdin", true));
    Future<JsonNode> run = start(job);

    type(job, "x".repeat(300_000), true);

    assertThat(outputs(run.get())).containsEntry("stdout", "300000\n".repeat(3));
  }

  @Test
  void commandThatRunsAgainGetsTheInputThatComesOnlyThen() throws Exception {
    String script = "test -e tried || { touch tried; read -r _; exit 1; }; echo again; cat";
    Context job = new Context(sh(script).put("retries", 1).put("stdin", true));
    Future<JsonNode> run = start(job);
    type(job, "early\n", false);
    lines(job, 1);

    type(job, "late\n", true);

    assertThat(outputs(run.get())).containsEntry("stdout", "again\nearly\nlate\n");
  }

  @Test
  void failedCommandRunsAgainAsOftenAsAsked() throws Exception {
    assertThat(stdout(sh("echo try; false").put("retries", 2))).isEqualTo("try\n".repeat(3));
    assertThat(stdout(sh("echo try").put("retries", 2))).isEqualTo("try\n");
  }

  @Test
  void commandAboveItsMemoryIsEnded() throws Exception {
    JsonNode result = run(sh("x=$(yes | head -c 9000000); sleep 999; :").put("memoryMb", 4));

    assertThat(result.path("outOfMemory").asBoolean()).isTrue();
    assertThat(result.path("exitCode").asInt()).isEqualTo(137);
  }

  @ParameterizedTest
  @CsvSource({"0, 9999, MiB", "200000000, 9999, MiB", "999999999, 100, inodes"})
  void fullDiskLeavesTheJobToAnotherMachine(long bytes, long inodes, String word) throws Exception {
    Context job = new Context(sh("echo begun; exec sleep 999"));
    Future<?> run = start(job);
    lines(job, 1);

    free = () -> new RunDisk.Free(bytes, inodes);

    assertThat(diskFailure(run).detail()).contains(word);
    assertThat(handler.readiness(Requirements.NONE, LAPTOP).obstacle()).contains("full disk");
  }

  @ParameterizedTest
  @ValueSource(strings = {"stdout", "stderr"})
  void outputThatTheDiskDidNotTakeIsNoSuccess(String output) throws Exception {
    Context job = new Context(sh("echo short; echo short >&2; exit 0"));
    String name = WorkFolders.nameOf(LAPTOP, "admin") + "-" + job.attempt.job() + "-1";
    Path attempt = Files.createDirectories(data.resolve("runs/attempts").resolve(name));
    Files.createSymbolicLink(attempt.resolve(output), Path.of("/dev/full"));

    assertThat(diskFailure(start(job)).detail()).contains("did not take all output");
  }

  @Test
  void commandThatFillsItsHomeIsNoSuccessAndLeavesTheMachineUsable() throws Exception {
    free = () -> Files.exists(home().resolve("big")) ? FULL : ROOMY;

    diskFailure(start(new Context(sh("touch ~/big"))));

    assertThat(obstacle(sh("true"))).isNull();
    assertThat(stdout(sh("echo again"))).isEqualTo("again\n");
  }

  @Test
  void diskThatWasFullForAMomentFailsAllRunsOfThatTime() throws Exception {
    Context job = new Context(sh("echo begun; exec sleep 999"));
    Future<?> run = start(job);
    lines(job, 1);
    Thread observer = Thread.currentThread();
    free = () -> Thread.currentThread().equals(observer) ? FULL : ROOMY;

    assertThat(obstacle(sh("true"))).contains("full disk");

    diskFailure(run);
  }

  @Test
  void fullDiskIsCleanedUpWithoutARun() throws Exception {
    run(sh("touch ~/big"));
    free = () -> Files.exists(home().resolve("big")) ? FULL : ROOMY;
    assertThat(obstacle(sh("true"))).contains("full disk");

    handler = handler(new RunResources.Times(LONG, LONG, LONG, Duration.ofMillis(10), LONG));

    await().atMost(Duration.ofMinutes(1)).until(() -> obstacle(sh("true")) == null);
  }

  @Test
  void diskThatTakesNoFileIsNamedAndRefusesRuns() throws Exception {
    Files.delete(data.resolve("runs"));
    Files.writeString(data.resolve("runs"), "no folder, so nothing can be written below it");

    assertThat(diskFailure(start(new Context(sh("true")))).detail()).contains("quota");
    assertThat(obstacle(sh("true"))).contains("full disk");
  }

  @Test
  void resultReportsAFailureWithEachExitCodeButZero() throws Exception {
    assertThat(handler.run(new Context(sh("exit 3"))).failure()).contains("exit code 3");
    assertThat(handler.run(new Context(sh("exit 0"))).failure()).isNull();
  }

  private Path home() {
    return data.resolve("runs").resolve(WorkFolders.nameOf(LAPTOP, "admin")).resolve("home/files");
  }

  /** The failure of a run, which names the disk and keeps the job from this machine. */
  private static Failure diskFailure(Future<?> run) {
    Throwable cause = catchThrowableOfType(ExecutionException.class, run::get).getCause();
    assertThat(cause).isInstanceOf(WorkException.class).hasMessageStartingWith("The disk of");
    Failure failure = ((WorkException) Objects.requireNonNull(cause)).failure();
    assertThat(failure.rulesOutWorker()).isTrue();
    return failure;
  }

  @Test
  void takingTheMachineBackEndsItsCommands() throws Exception {
    Context job = new Context(sh("echo begun; exec sleep 999"));
    Future<?> run = start(job);
    lines(job, 1);

    lending.set(Lending.Terms.NONE);

    assertThatThrownBy(run::get).hasMessageContaining("taken this machine back");
  }

  @Test
  void takingTheMachineBackEndsACommandWhoseCheckpointHangs() throws Exception {
    handler = handler(new RunResources.Times(LONG, Duration.ZERO, LONG, LONG, LONG));
    isNextSaveStalled.set(true);
    ObjectNode payload = sh("touch saved; exec sleep 999");
    payload.putArray("keep").add("saved");
    Future<?> run = start(new Context(payload));
    await().atMost(Duration.ofMinutes(1)).untilFalse(isNextSaveStalled);

    lending.set(Lending.Terms.NONE);

    assertThatThrownBy(() -> run.get(30, TimeUnit.SECONDS))
        .hasMessageContaining("taken this machine back");
  }

  @Test
  void runsGetDifferentGpus() throws Exception {
    await().atMost(Duration.ofMinutes(1)).until(() -> obstacle(sh("").put("gpus", 1)) == null);
    Context first = new Context(sh("echo $CUDA_VISIBLE_DEVICES; exec sleep 999").put("gpus", 1));
    Future<?> _ = start(first);

    assertThat(lines(first, 1)).containsExactly("1");
    assertThat(stdout(sh("echo $CUDA_VISIBLE_DEVICES").put("gpus", 2))).isEqualTo("0,2\n");
  }

  @Test
  void scriptWithCarriageReturnIsExplained() throws Exception {
    ObjectNode payload = command("./go").put("files", tree("go", "#!/bin/sh\r\ntrue\r\n"));

    assertThat(outputs(run(payload)).get("stderr")).contains("ends with \\r");
  }

  @Test
  void onlyACommandThatKeepsFoldersSavesCheckpoints() {
    ObjectNode payload = sh("true");
    assertThat(savesCheckpoints(payload)).isFalse();
    payload.putArray("keep").add("saved");
    assertThat(savesCheckpoints(payload)).isTrue();
  }

  private boolean savesCheckpoints(ObjectNode payload) {
    return handler.savesCheckpoints(
        Content.of("application/json", JSON.writeValueAsBytes(payload)));
  }

  @Test
  void scriptThatIsNotExecutableIsExplained() throws Exception {
    BlobId script = Blobs.write(store, new ByteArrayInputStream("true\n".getBytes(UTF_8)));
    BlobId files = Tree.of(List.of(Tree.Entry.file("go", script, 0))).write(store);

    JsonNode result = run(command("./go").put("files", files.toString()));

    assertThat(outputs(result).get("stderr")).contains("chmod +x");
  }

  @Test
  void peerWithoutConsentGetsNothingToRun() {
    Context direct = new Context(sh("true"));
    direct.requester = STRANGER;

    assertThat(handler.readiness(Requirements.NONE, STRANGER).obstacle()).contains("not lend");
    assertThatThrownBy(() -> handler.run(direct)).hasMessageContaining("not lend");
  }

  @Test
  void rootRunsNothingOutsideOfAContainer() throws Exception {
    var docker = Optional.of(new ContainerEngine("docker", false));
    lending = new Lending(data.resolve("of-root.json"), false, true, () -> docker);
    lending.set(new Lending.Terms(List.of(LAPTOP), List.of()));
    handler = handler(RunResources.Times.DEFAULT);

    assertThat(obstacle(sh("true"))).isEqualTo("lends only containers");
    assertThatThrownBy(() -> handler.run(new Context(sh("true"))))
        .hasMessageContaining("only containers");
  }

  @Test
  void offerNamesTheProgramButNoArgument() {
    assertThat(obstacle(command("no-such-program"))).isEqualTo("has no program no-such-program");
    assertThat(obstacle(command("./inside"))).isNull();
    assertThat(requirements(sh("secret")).toString()).contains("=sh").doesNotContain("secret");
    assertThat(requirements(command("login secret")).toString()).doesNotContain("secret");
  }

  @Test
  void endlessOutputKeepsItsBeginningAndItsEnd() throws IOException {
    ByteArrayOutputStream kept = new ByteArrayOutputStream();

    Supervisor.copy(Files.writeString(machine.resolve("log"), "abcdefghij"), 2, 3, kept);

    assertThat(kept.toString(UTF_8)).isEqualTo("ab\ngrapevine: 5 bytes are left out here\nhij");
  }

  /** The runner of macOS. It has to pass the tests above that need neither Linux nor a sandbox. */
  @Nested
  class WithPosixAlone {
    @BeforeEach
    void lendWithoutSandbox() throws IOException {
      SandboxProbe probe = new SandboxProbe(Runner.POSIX, machine);
      SandboxLevels levels = new SandboxLevels(Runner.POSIX, probe::fault, probe::remedy);
      lending = new Lending(data.resolve("posix.json"), false, levels, Optional::empty);
      assertThat(lending.set(new Lending.Terms(List.of(LAPTOP), List.of())))
          .get()
          .asString()
          .contains("No sandbox works here", "--no-sandbox");
      assumeTrue(InstalledPrograms.find("ps").isPresent(), "this machine has no ps");
      assumeTrue(probe.fault(SandboxLevel.NONE).filter(it -> it.contains("glibc")).isEmpty());
      assertThat(lending.set(new Lending.Terms(List.of(LAPTOP), List.of(), true))).isEmpty();
      handler = handler(new RunResources.Times(LONG, LONG, LONG, LONG, LONG));
    }

    @ParameterizedTest
    @ValueSource(
        strings = {
          "commandGetsItsFilesAndReturnsOutputAndChanges",
          "signalAddsNothingToTheOutput",
          "argumentsAndVariablesArriveUnchanged",
          "filterThatOutlivesTheCommandGetsToFinish",
          "processThatKeepsTheOutputOpenIsEndedAndNamed",
          "commandThatIgnoresSigtermIsKilledAndItsFilesComeBack",
          "commandSurvivesARestartAndKeepsItsInput",
          "terminalSurvivesARestart",
          "terminalWithoutInputGivesItsReaderTheEnd",
          "commandThatNoJobResumesIsEnded",
          "commandThatWasKilledWithItsPeerGoesToAnotherMachine",
          "shutdownSavesACheckpointThatTheNextAttemptFinds",
          "failedCommandRunsAgainWithTheSameInput",
          "commandAboveItsMemoryIsEnded",
          "takingTheMachineBackEndsItsCommands"
        })
    void runnerPassesTheTestOfLinux(String test) throws Exception {
      RunHandlerTest.class.getDeclaredMethod(test).invoke(RunHandlerTest.this);
    }

    @Test
    void interruptReachesAnItemAndTheNextOneRuns() throws Exception {
      Context first = new Context(sh("trap 'echo saved; exit 7' INT; sleep " + nap + "; :"));
      Context second = new Context(sh("echo next"));
      first.share = new JobId(UUID.randomUUID());
      second.share = first.share;
      Future<JsonNode> running = start(first);
      awaitSleeper();

      first.signal = StopSignal.INTERRUPT;

      assertThat(running.get().path("exitCode").asInt()).isEqualTo(7);
      assertThat(outputs(running.get())).isEqualTo(Map.of("stdout", "saved\n"));
      assertThat(outputs(start(second).get())).isEqualTo(Map.of("stdout", "next\n"));
    }

    @Test
    void cancelEndsAChildThatHasItsOwnSession() throws Exception {
      Future<?> run = start(new Context(sh("setsid sleep " + nap + " & wait")));
      awaitSleeper();

      run.cancel(true);

      await().atMost(Duration.ofMinutes(1)).until(() -> sleepers().isEmpty());
    }

    @Test
    void terminalTellsItsModeAndFollowsTheSize() throws Exception {
      ObjectNode payload = sh("stty -echo -icanon; stty size; read _; stty size");
      payload.put("stdin", true).putObject("terminal").put("size", "100x30");
      Context job = new Context(payload);
      Future<JsonNode> running = start(job);
      lines(job, 1);

      assertThat(ask(job, "terminal-mode")).isEqualTo("INTERACTIVE");
      assertThat(ask(job, "resize/90x20")).isEmpty();
      type(job, "\n", false);

      assertThat(outputs(running.get())).isEqualTo(Map.of("stdout", "30 100\r\n20 90\r\n"));
    }

    private static String ask(Context job, String name) throws IOException {
      try (JobChannel channel = open(job, name)) {
        return new String(channel.input().readAllBytes(), UTF_8);
      }
    }
  }

  /** The items of a sweep, which share a sandbox while they leave nothing in it. */
  @Nested
  @ParameterizedClass
  @EnumSource(SandboxLevel.class)
  class Items {
    /** Prints what an item inherits or can find. */
    private static final String LOOK =
        """
        ls -A; [ -z "$TMPDIR" ] || ls -A "$TMPDIR/"; cat in; echo "$LEFT"; umask; ulimit -n; nice
        cat /proc/$$/oom_score_adj; ionice
        ls /proc/$$/fd; grep -h flags /proc/$$/fdinfo/2; : >/dev/stdout
        [ "$HOME" != /sandbox/home ] || { ls -A /dev /dev/shm /dev/mqueue; cat /proc/sysvipc/*; }
        """;

    private final SandboxLevel level;
    private final JobId share = new JobId(UUID.randomUUID());
    private String files = "";

    Items(SandboxLevel level) {
      this.level = level;
    }

    @BeforeEach
    void lendAtTheLevel() throws IOException {
      assumeTrue(SandboxedCommand.fault(level).isEmpty(), "this level does not work here");
      SandboxLevels only =
          new SandboxLevels(
              Runner.LINUX, it -> Optional.of("is off").filter(_ -> it != level), Optional::empty);
      lending = new Lending(data.resolve("level.json"), false, only, Optional::empty);
      lending.set(new Lending.Terms(List.of(LAPTOP), List.of(), level == SandboxLevel.NONE));
      handler = handler(new RunResources.Times(LONG, LONG, LONG, LONG, LONG));
      files = tree("in", "sent\n");
    }

    /** On a loaded machine any item may take so long that it loses the shell. */
    @Test
    void shortItemsShareOneShell() {
      String shell = "echo $PPID; cut -d ' ' -f 22 /proc/$PPID/stat";

      await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> outputs(item(sh(shell))).equals(outputs(item(sh(shell)))));
    }

    @Test
    void eachItemHasItsOwnStatusOutputFilesAndRetries() throws Exception {
      JsonNode first = item(sh("seq 100000; echo err >/dev/stderr; echo 1 >made; exit 3"));
      JsonNode second = item(sh("printf try; false").put("retries", 1));
      JsonNode third = item(sh("echo a; echo b >&2; kill $$").put("mergeErrors", true));
      JsonNode fourth = item(command("true"));

      assertThat(List.of(first, second, third, fourth))
          .extracting(result -> result.path("exitCode").asInt())
          .containsExactly(3, 1, 143, 0);
      assertThat(outputs(first)).containsEntry("stderr", "err\n").containsKey("files/made");
      assertThat(outputs(first).get("stdout")).hasLineCount(100_000).endsWith("\n100000\n");
      assertThat(outputs(second)).containsEntry("stdout", "trytry");
      assertThat(outputs(third)).isEqualTo(Map.of("stdout", "a\nb\n"));
      assertThat(outputs(fourth)).isEmpty();
    }

    @Test
    void itemFindsNothingThatAnEarlierOneLeft() throws Exception {
      Map<String, String> untouched = outputs(item(sh(LOOK)));
      List<String> scripts =
          List.of(
              "echo changed >in; mkdir new",
              "[ -z $TMPDIR ] || touch $TMPDIR/left",
              "[ $HOME != /sandbox/home ] || touch /dev/shm/left",
              "[ $HOME != /sandbox/home ] || touch /dev/left",
              "[ $HOME != /sandbox/home ] || touch /dev/mqueue/left",
              "[ $HOME != /sandbox/home ] || ipcmk -Q",
              "dd oflag=nonblock count=0 >&2; chmod 0 /dev/stdout",
              "renice -n 19 -p $PPID",
              "ionice -c 3 -P 0",
              "echo 999 >/proc/$PPID/oom_score_adj",
              "prlimit --pid $PPID --nofile=99",
              "trap '' TERM; kill 0",
              "kill -KILL $PPID",
              "echo 'LEFT=1; export LEFT' >/proc/$PPID/fd/0");

      for (String script : scripts) {
        ObjectNode payload = sh(script).put("umask", "0077");
        payload.putObject("env").put("LEFT", "variable");
        item(payload);

        assertThat(outputs(item(sh(LOOK)))).as(script).isEqualTo(untouched);
      }
    }

    @Test
    void processesOfAnItemEndWithItAndKeepTheirOutput() throws Exception {
      String daemon = "setsid sh -c 'exec >up 2>&1; exec sleep NAP' & until [ -e up ]; do :; done";
      String late = "(while kill -0 $$ 2>/dev/null; do :; done; seq 200000 | tail -1) &";

      item(sh(daemon.replace("NAP", nap)));

      assertThat(sleepers()).isEmpty();
      assertThat(outputs(item(sh(late)))).isEqualTo(Map.of("stdout", "200000\n"));
      assertThat(outputs(item(sh("true")))).isEmpty();
    }

    @Test
    void signalReachesTheItemWhichDecides() throws Exception {
      Context job = context(sh("trap 'echo saved; exit 7' INT; sleep " + nap));
      Future<JsonNode> running = start(job);
      awaitSleeper();

      job.signal = StopSignal.INTERRUPT;

      assertThat(running.get().path("exitCode").asInt()).isEqualTo(7);
      assertThat(outputs(running.get())).isEqualTo(Map.of("stdout", "saved\n"));
      assertThat(outputs(item(sh("echo next")))).isEqualTo(Map.of("stdout", "next\n"));
    }

    @Test
    void itemSurvivesARestart() throws Exception {
      item(sh("echo earlier"));
      Context job = context(sh("echo begun; sleep " + nap + " & wait; echo over; exit 5"));
      Future<?> first = start(job);
      ProcessHandle sleeper = awaitSleeper();
      suspend(job, first);
      sleeper.destroy();

      handler = handler(new RunResources.Times(LONG, LONG, LONG, LONG, LONG));
      job.isResumed = true;
      JsonNode result = start(job).get();

      assertThat(result.path("exitCode").asInt()).isEqualTo(5);
      assertThat(outputs(result)).containsEntry("stdout", "begun\nover\n");
    }

    @Test
    void runAfterASweepFindsItsWorkspace() throws Exception {
      item(sh("mkdir .venv").put("project", "a"));

      assertThat(stdout(sh("ls -A").put("project", "a"))).isEqualTo(".venv\n");
    }

    private Context context(ObjectNode payload) {
      Context job = new Context(payload.put("files", files));
      job.share = share;
      return job;
    }

    private JsonNode item(ObjectNode payload) throws Exception {
      return start(context(payload)).get();
    }
  }

  private RunHandler handler(RunResources.Times times) {
    Path runs = data.resolve("runs");
    WorkFolders folders = new WorkFolders(runs, new RunDisk(runs, () -> free.get()));
    Gpus gpus = new Gpus(() -> "0, 9\n1, 0\n2, 50\n");
    RunHandler started =
        new RunHandler(
            data.resolve("runs/attempts"),
            new RunResources(
                lending, folders, Processors.ofThisMachine(0, 0), gpus, List.of(data), times),
            false);
    OneStore peers = new OneStore();
    started.start(
        new RunPeer(
            STRANGER,
            "gpu-box",
            peers,
            peers,
            (job, kind, served) -> ((Context) job).channels.put(kind, served)));
    handlers.add(started);
    return started;
  }

  private static ObjectNode command(String... words) {
    return JSON.valueToTree(Map.of("command", words));
  }

  private static ObjectNode sh(String script) {
    return command("sh", "-c", script);
  }

  private ObjectNode attack(String script) {
    return sh("DATA=%s PEER=%d; %s".formatted(data, ProcessHandle.current().pid(), script));
  }

  private Requirements requirements(JsonNode payload) {
    return handler.requirements(new Context(payload).payload());
  }

  private @Nullable String obstacle(JsonNode payload) {
    return handler.readiness(requirements(payload), LAPTOP).obstacle();
  }

  private Future<JsonNode> start(Context job) {
    RunHandler current = handler;
    return threads.submit(() -> JSON.readTree(current.run(job).content().bytes().array()));
  }

  private void suspend(Context job, Future<?> run) {
    job.isSuspended = true;
    run.cancel(true);
    await().atMost(Duration.ofMinutes(1)).until(() -> job.wasSuspended);
    job.isSuspended = false;
    job.channels.clear();
  }

  private JsonNode run(JsonNode payload) throws Exception {
    return start(new Context(payload)).get();
  }

  private String stdout(JsonNode payload) throws Exception {
    return outputs(run(payload)).getOrDefault("stdout", "");
  }

  /** Adds to the input, and waits until the worker has confirmed it. */
  private static void type(Context job, String text, boolean isLast) throws IOException {
    try (JobChannel channel = open(job, "input")) {
      DataInputStream confirmations = new DataInputStream(channel.input());
      long confirmed = confirmations.readLong();
      long end = confirmed + text.length();
      channel.output().write(text.getBytes(UTF_8));
      while (confirmed < end) {
        confirmed = confirmations.readLong();
      }
      if (isLast) {
        channel.closeWrite();
        assertThat(confirmations.read()).isEqualTo(-1);
      }
    }
  }

  private static JobChannel open(Context job, String name) throws IOException {
    String kind = name.split("/", 2)[0];
    await().atMost(Duration.ofMinutes(1)).until(() -> job.channels.containsKey(kind));
    return FakeChannels.connect(name, Objects.requireNonNull(job.channels.get(kind)));
  }

  /** Waits for lines of output. */
  private static List<String> lines(Context job, int count) {
    return await()
        .atMost(Duration.ofMinutes(1))
        .ignoreExceptions()
        .until(() -> outputSoFar(job).lines().toList(), lines -> lines.size() >= count);
  }

  private static String outputSoFar(Context job) throws IOException {
    ByteArrayOutputStream text = new ByteArrayOutputStream();
    try (JobChannel channel = open(job, "output/0/-1")) {
      for (OutputRecord record = new OutputRecord(); record.readFrom(channel.input()); ) {
        record.writeBodyTo(text);
      }
    }
    return text.toString(UTF_8);
  }

  /** Found by their argument, since a command in a PID namespace does not know its id here. */
  private List<ProcessHandle> sleepers() {
    return ProcessHandle.allProcesses()
        .filter(
            process -> Arrays.equals(process.info().arguments().orElse(null), new String[] {nap}))
        .toList();
  }

  private ProcessHandle awaitSleeper() {
    return await()
        .atMost(Duration.ofMinutes(1))
        .until(this::sleepers, all -> !all.isEmpty())
        .getFirst();
  }

  private String tree(String... pathsAndTexts) throws IOException {
    List<Tree.Entry> entries = new ArrayList<>();
    for (int i = 0; i < pathsAndTexts.length; i += 2) {
      BlobId blob =
          Blobs.write(store, new ByteArrayInputStream(pathsAndTexts[i + 1].getBytes(UTF_8)));
      entries.add(new Tree.Entry(pathsAndTexts[i], Tree.Type.FILE, 0755, 0, blob, null));
    }
    return Tree.of(entries).write(store).toString();
  }

  private Map<String, String> outputs(JsonNode result) throws IOException {
    Map<String, String> texts = new TreeMap<>();
    if (result.has("outputs")) {
      texts.putAll(files(BlobId.parse(result.path("outputs").asString())));
    }
    for (StandardStream stream : StandardStream.values()) {
      byte[] bytes = RunResult.of(result).inlineOutput().bytes(stream);
      if (bytes.length > 0) {
        texts.put(stream.fileName(), new String(bytes, UTF_8));
      }
    }
    texts.remove("order"); // It depends on timing.
    return texts;
  }

  private Map<String, String> files(BlobId tree) throws IOException {
    Map<String, String> texts = new TreeMap<>();
    for (Tree.Entry entry : Tree.read(store, tree).entries()) {
      if (entry.content() != null) {
        texts.put(
            entry.path(), new String(Blobs.read(store, entry.content()).readAllBytes(), UTF_8));
      }
    }
    return texts;
  }

  /** Requester and worker have the same blocks. */
  private final class OneStore extends NoFiles implements Checkpoints {
    @Override
    public BlockStore store() {
      return store;
    }

    @Override
    public void shareTree(Object owner, BlobId tree) {}

    @Override
    public long fetch(Object owner, BlobId tree, List<PeerId> sources, JobFiles.Listener listener) {
      return 0;
    }

    @Override
    public void release(Object owner) {}

    @Override
    public void save(PeerId requester, JobId job, BlobId tree) throws InterruptedException {
      if (isNextSaveStalled.getAndSet(false)) {
        new CountDownLatch(1).await();
      }
      checkpoints.put(job, tree);
    }

    @Override
    public Optional<BlobId> load(PeerId requester, JobId job, Object owner) {
      return Optional.ofNullable(checkpoints.get(job));
    }
  }

  private static final class Context implements JobContext {
    private final AttemptId attempt = new AttemptId(new JobId(UUID.randomUUID()), 1);
    private final JsonNode payload;
    PeerId requester = LAPTOP;
    String client = "admin";
    final Map<String, ChannelHandler> channels = new ConcurrentHashMap<>();
    @Nullable JobId share;
    volatile @Nullable StopSignal signal;
    volatile Runnable whenSignalIsRead = () -> {};
    volatile boolean isAskedToYield;
    volatile boolean isResumed;
    volatile boolean isSuspended;
    volatile boolean wasSuspended;

    Context(JsonNode payload) {
      this.payload = payload;
    }

    @Override
    public AttemptId attempt() {
      return attempt;
    }

    @Override
    public Optional<JobId> share() {
      return Optional.ofNullable(share);
    }

    @Override
    public Content payload() {
      return Content.of(Content.JSON, JSON.writeValueAsBytes(payload));
    }

    @Override
    public PeerId requester() {
      return requester;
    }

    @Override
    public Optional<Client> submitter() {
      return Optional.of(new Client(client, requester));
    }

    @Override
    public Duration timeLeft() {
      return LONG;
    }

    @Override
    public boolean isCancelled() {
      return Thread.currentThread().isInterrupted();
    }

    @Override
    public Optional<StopSignal> signal() {
      Optional<StopSignal> read = Optional.ofNullable(signal);
      read.ifPresent(_ -> whenSignalIsRead.run());
      return read;
    }

    @Override
    public boolean isAskedToYield() {
      return isAskedToYield;
    }

    @Override
    public boolean isSuspended() {
      wasSuspended = isSuspended;
      return wasSuspended;
    }

    @Override
    public boolean isResumed() {
      return isResumed;
    }

    @Override
    public void progress(int percent, String message) {}

    @Override
    public OutputStream output(String mediaType) {
      return OutputStream.nullOutputStream();
    }
  }
}
