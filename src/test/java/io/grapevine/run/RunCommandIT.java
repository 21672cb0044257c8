package io.grapevine.run;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.grapevine.GrapevineApplication;
import io.grapevine.cli.client.Json;
import io.grapevine.cli.launcher.Installer;
import io.grapevine.coordination.JobQuery;
import io.grapevine.coordination.machine.PrivateFiles;
import io.grapevine.coordination.peer.PeerCoordination;
import io.grapevine.job.Failure;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.job.JobStatus;
import io.grapevine.job.Outcome;
import io.grapevine.ledger.OutcomeQuery;
import io.grapevine.libp2p.identity.KeyFile;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.membership.NetworkMembers;
import io.grapevine.network.membership.Membership;
import io.grapevine.network.membership.MembershipFile;
import io.grapevine.network.membership.Newcomer;
import io.grapevine.run.consent.Consent;
import io.grapevine.run.folder.Folders;
import io.grapevine.run.git.Shell;
import io.grapevine.run.sandbox.Lending;
import io.grapevine.run.sandbox.Lendings;
import io.grapevine.service.GrapevineService;
import io.grapevine.starter.Peer;
import io.grapevine.testing.Damage;
import io.grapevine.testing.Programs;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.util.FileSystemUtils;
import tools.jackson.databind.JsonNode;

/** The real command, as a process, with two whole peers: a laptop, and a box that is lent to it. */
@EnabledOnOs(OS.LINUX)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Timeout(300)
@Tag("nightly")
class RunCommandIT {
  private static final Duration PATIENCE = Duration.ofMinutes(2);

  /** A script that creates the file {@code $0} in its home, and waits until the test deletes it. */
  private static final String HOLD = "touch $HOME/$0; while test -e $HOME/$0; do sleep 0.1; done";

  @TempDir private static Path home;
  @TempDir private Path folder;

  private final Map<String, ConfigurableApplicationContext> peers = new HashMap<>();
  private final List<Process> commands = new ArrayList<>();

  /** The client that the further commands of this test use. */
  private Client client = Client.PYTHON;

  enum Client {
    PYTHON,
    JAVA
  }

  private record Ended(int exitCode, String out, String errors) {}

  @BeforeAll
  void startPeers() throws Exception {
    Path laptop = data("laptop").resolve("peer.key");
    Path box = data("box").resolve("peer.key");
    PrivateFiles.createDirectoryOf(laptop);
    PrivateFiles.createDirectoryOf(box);
    assumeTrue(Lendings.hasSandbox(), "this system has no sandbox");
    Membership.found(KeyFile.loadOrCreate(laptop), MembershipFile.beside(laptop));
    NetworkMembers members = start("laptop").getBean(NetworkMembers.class);
    Newcomer.join(members.invite(), KeyFile.loadOrCreate(box), MembershipFile.beside(box));
    PeerId lender = start("box").getBean(Peer.class).peerId();
    Objects.requireNonNull(peers.get("laptop")).getBean(Consent.class).trust(lender);
    await()
        .atMost(PATIENCE)
        .until(
            () ->
                peers.values().stream()
                    .allMatch(it -> it.getBean(Peer.class).coordination().workers().size() == 2));
  }

  @AfterAll
  void stop() {
    commands.forEach(Process::destroyForcibly);
    peers.values().forEach(ConfigurableApplicationContext::close);
  }

  /** The first test lends the box, unless a selection of tests leaves that one out. */
  @BeforeEach
  void lendTheBox(TestInfo test) throws Exception {
    client = Client.PYTHON;
    boolean isFirst = test.getTestMethod().orElseThrow().isAnnotationPresent(Order.class);
    Lending lending = Objects.requireNonNull(peers.get("box")).getBean(Lending.class);
    if (!isFirst && lending.terms().to().isEmpty()) {
      assertThat(end(launch("box", "lend", "--to", "laptop")).exitCode()).isZero();
      awaitThatOnlyTheBoxAnnouncesRuns();
    }
  }

  @Test
  @Order(1)
  @Tag("slow")
  void runFailsWithTheRemedyUntilTheMachineIsLent() throws Exception {
    Ended refused = run("run", "true");
    assertThat(refused.exitCode()).isEqualTo(125);
    assertThat(refused.errors()).contains("box does not lend to you", "grapevine lend --to laptop");

    assertThat(end(launch("box", "lend", "--to", "laptop")).out())
        .startsWith("laptop may now run commands here as user ");
  }

  @Test
  void runFailsWithTheRemedyWhileItsMachineIsNotTrusted() throws Exception {
    awaitThatOnlyTheBoxAnnouncesRuns();
    assertThat(run("trust", "--off", "box").out()).contains("this machine only");
    Ended refused = run("run", "true");
    Ended named = run("run", "--yes", "--on", "box", "true");
    Ended trusted = run("trust", "box");

    assertThat(refused.exitCode()).isEqualTo(125);
    assertThat(refused.errors())
        .contains("box is not trusted", "grapevine trust box")
        .doesNotContain("lend --to");
    assertThat(named.exitCode()).isEqualTo(125);
    assertThat(named.errors()).contains("grapevine trust box");
    assertThat(trusted.out()).contains("and to box");
  }

  @Test
  void machineThatIsLentOnlyToOthersAnnouncesTheWorkType() {
    awaitThatOnlyTheBoxAnnouncesRuns();
  }

  private void awaitThatOnlyTheBoxAnnouncesRuns() {
    Peer laptop = Objects.requireNonNull(peers.get("laptop")).getBean(Peer.class);

    await()
        .atMost(PATIENCE)
        .untilAsserted(
            () ->
                assertThat(laptop.coordination().workers())
                    .filteredOn(it -> it.announcement().workTypes().contains(Lending.TYPE))
                    .extracting(it -> it.announcement().name())
                    .containsExactly("box"));
  }

  @ParameterizedTest
  @EnumSource
  @Tag("slow")
  void commandRunsAsIfItRanHere(Client chosen) throws Exception {
    client = chosen;
    Files.writeString(folder.resolve("data.txt"), "file ");
    Files.writeString(folder.resolve(".env"), "TOKEN=1");
    String script = "cat data.txt -; echo \"$1\" >&2; echo made >new.txt; exit 3";
    Process command = launch("laptop", "run", "--", "sh", "-c", script, "sh", "a  $b *");
    command.getOutputStream().write("input".getBytes(UTF_8));

    Ended ended = end(command);

    assertThat(ended.out()).as(ended.errors()).isEqualTo("file input");
    assertThat(ended.errors())
        .containsSubsequence(
            " on box; sent 1 file, 5 B; left out .env\n",
            "a  $b *\n",
            "grapevine: exit code 3 after ",
            "; new here: new.txt (5 B)\n");
    assertThat(ended.exitCode()).isEqualTo(3);
    assertThat(folder.resolve("new.txt")).hasContent("made");
    Outcome heard = awaitLatestOutcomeAtTheBox();
    assertThat(heard.status()).isEqualTo(JobStatus.FAILED);
    assertThat(heard.failure()).as("strangers get no detail").isEqualTo(Failure.ofResult(""));
    assertThat(heard.hasResult()).isTrue();
    assertThat(heard.attempts()).isEqualTo(1);
  }

  @Test
  void onAllPrintsALineForTheMachineWhetherItCanRunTheCommandOrNot() throws Exception {
    Ended ran = run("run", "--on", "all", "sh", "-c", "echo first; echo I am {machine}");
    Ended refused = run("run", "--on", "all", "no-such-program");

    assertThat(ran.out()).as(ran.errors()).matches("box +exit 0 .* s +I am box\n");
    assertThat(ran.exitCode()).isZero();
    assertThat(refused.out()).matches("box +not run +has no program no-such-program\n");
    assertThat(refused.exitCode()).isEqualTo(1);
  }

  @Test
  void pauseEndsACommandWhichStartsAgainAfterwards() throws Exception {
    // A workspace is reset for each start, and its home directory is not.
    String script = "cd; [ -e began ] && exec rm began; : >began; echo; sleep 600";
    Process command = launch("laptop", "run", "sh", "-c", script);
    assertThat(command.getInputStream().read()).isEqualTo('\n');
    try {
      assertThat(end(launch("box", "pause", "2h")).out())
          .contains("paused until", "Work that runs here");
      await()
          .atMost(PATIENCE)
          .until(
              () ->
                  !Objects.requireNonNull(peers.get("box"))
                      .getBean(Peer.class)
                      .coordination()
                      .isWorking());
      await()
          .atMost(PATIENCE)
          .until(
              () ->
                  coordination("laptop").workers().stream()
                      .anyMatch(it -> it.pausedUntil().isPresent()));
      assertThat(run("members").out()).containsPattern("box +paused until");
    } finally {
      assertThat(end(launch("box", "pause", "--off")).exitCode()).isZero();
    }

    Ended ended = end(command);
    assertThat(ended.errors())
        .contains("starts again on box. On box it had ended: The owner has paused this machine.");
    assertThat(ended.exitCode()).isZero();
    awaitThatOnlyTheBoxAnnouncesRuns();
  }

  @ParameterizedTest
  @EnumSource
  void bytesThatAreNotUtf8AndTheUmaskArrive(Client chosen) throws Exception {
    client = chosen;
    String caller = "umask 027; export V=$(printf 'v\\374'); exec \"$@\" \"$(printf 'a\\374')\" ''";
    String script = "printf '%s|' \"$V\" \"$@\" $(umask) >bytes";
    List<String> shell = List.of("sh", "-c", caller, "sh");

    Ended ended = end(launch(shell, "laptop", "run", "--env", "V", "sh", "-c", script, "sh", "@a"));

    assertThat(folder.resolve("bytes"))
        .as(ended.errors())
        .content(ISO_8859_1)
        .isEqualTo("vü|@a|aü||0027|");
  }

  @Test
  void outputThatCannotBeWrittenEndsTheRunAsAFailure() throws Exception {
    List<String> full = List.of("sh", "-c", "exec \"$@\" >/dev/full", "sh");

    Ended ended = end(launch(full, "laptop", "run", "sh", "-c", "echo result; exec sleep 600"));

    assertThat(ended.errors()).contains("the output cannot be written");
    assertThat(ended.exitCode()).isEqualTo(125);
  }

  @Test
  void runThatStashesLeavesTheEditsHereAlone() throws Exception {
    Shell here = Shell.withGitConfig(home.resolve("git-user"));
    here.run(folder, "git init -q; echo first >a; git add a; git commit -qm one; echo edited >a");

    Ended stashed = run("run", "git", "stash");
    Ended next = run("run", "sh", "-c", "git stash list; cat a");

    assertThat(folder.resolve("a")).as(stashed.errors()).hasContent("edited");
    assertThat(here.run(folder, "cat run-*/a")).isEqualTo("first\n");
    assertThat(next.out()).as(next.errors()).isEqualTo("edited\n");
    Ended undone = run("undo", stashed.errors().replaceAll("(?s).*run (\\d+) on .*", "$1"));
    assertThat(undone.exitCode()).as(undone.errors()).isZero();
    assertThat(folder.toFile().list()).containsExactlyInAnyOrder(".git", "a");
  }

  @Test
  void resultsWaitForAFetchInTheMovedFolder() throws Exception {
    Path old = Files.createDirectory(folder.resolve("trial"));
    folder = old;
    Process command = launch("laptop", "run", "sh", "-c", "echo begun; cat; echo 1 >model");
    assertThat(command.inputReader().readLine()).isEqualTo("begun");
    folder = Files.move(old, old.resolveSibling("moved"));
    Files.createDirectory(old);

    Ended ended = end(command);
    Ended fetched = run("fetch");

    assertThat(ended.exitCode()).isEqualTo(125);
    assertThat(ended.errors()).contains("is no longer at");
    assertThat(fetched.exitCode()).as(fetched.errors()).isZero();
    assertThat(folder.resolve("model")).hasContent("1");
    assertThat(old).isEmptyDirectory();

    Folders.delete(folder);
    folder = old;
    Ended rescued = run("fetch");
    assertThat(old.resolve("model")).as(rescued.errors()).hasContent("1");
  }

  @Test
  void gitAnswersThereAsHereWithoutTheContentOfASecret() throws Exception {
    Shell here = Shell.withGitConfig(home.resolve("git-user"));
    here.run(
        folder,
        """
        git init -q; echo first >a; git add a; git commit -qm one; git tag v1
        echo second >a; git commit -qam two; echo third >a; echo hush >.env; git add .env
        """);
    String questions = "git describe --tags --dirty; git status --short; git diff";

    Ended plain = run("run", "sh", "-c", questions + "; git show :.env");
    Ended history = run("run", "--git-history", "git", "show", "v1:a");

    assertThat(plain.out())
        .as(plain.errors())
        .startsWith(here.run(folder, questions))
        .doesNotContain("hush");
    assertThat(history.out()).as(history.errors()).isEqualTo("first\n");
  }

  @Test
  void damagedAndDeletedBlocksAreFetchedAgain() throws Exception {
    byte[] input = "an input".getBytes(UTF_8);
    byte[] output = "AN INPUT".getBytes(UTF_8);
    Path blocks = data("laptop").resolve("blocks");
    Files.write(folder.resolve("in"), input);
    String number = run("run", "-d", "sh", "-c", "tr a-z A-Z <in >out").out().strip();
    assertThat(run("wait", number).exitCode()).isZero();

    assertThat(Damage.flip(blocks, output)).isOne();
    assertThatFetchBringsBack(number, output);

    FileSystemUtils.deleteRecursively(blocks);
    assertThatFetchBringsBack(number, output);

    assertThat(Damage.flip(data("box").resolve("blocks"), input)).isOne();
    Files.move(folder.resolve("in"), folder.resolve("renamed"));
    Ended next = run("run", "cat", "renamed");
    assertThat(next.out()).as(next.errors()).isEqualTo("an input");
  }

  private void assertThatFetchBringsBack(String run, byte[] out) throws Exception {
    Files.delete(folder.resolve("out"));
    Ended fetched = run("fetch", run);
    assertThat(folder.resolve("out")).as(fetched.errors()).hasBinaryContent(out);
  }

  @Test
  void portsAndFilesOfARunAreHereWhileItGoes() throws Exception {
    assumeTrue(run("run", "python3", "-c", "0").exitCode() == 0, "runs have no Python here");
    int[] ports = freePorts(2);
    String server =
        """
        import socket, sys
        open('part', 'w').write('early')
        with socket.create_server(('127.0.0.1', int(sys.argv[1]))) as server:
            open('log', 'w').write('listening')
            client = server.accept()[0]
            client.sendall(client.makefile('rb').read().upper())
            client.close()
            server.accept()[0].recv(1)
        open('log', 'a').write(', done')
        """;
    String mapping = ports[0] + ":" + ports[1];
    Process command =
        launch(
            "laptop",
            "run",
            "--port",
            mapping,
            "--live",
            "log",
            "python3",
            "-c",
            server,
            "" + ports[1]);
    Path log = folder.resolve("log");
    await().atMost(PATIENCE).untilAsserted(() -> assertThat(log).hasContent("listening"));

    try (Socket client = connect(ports[0])) {
      client.getOutputStream().write("ping".getBytes(UTF_8));
      client.shutdownOutput();
      assertThat(client.getInputStream().readAllBytes()).asString(UTF_8).isEqualTo("PING");
    }
    assertThat(run("run", "--port", mapping, "true").errors()).contains("Take another port here");
    assertThat(run("fetch").errors()).contains("goes on; new here: part");
    connect(ports[0]).close();

    Ended ended = end(command);
    assertThat(ended.errors())
        .contains("localhost:%d leads to its port".formatted(ports[0]), "new here: log")
        .doesNotContain("meanwhile");
    assertThat(log).hasContent("listening, done");
  }

  private static Socket connect(int port) {
    return await()
        .atMost(PATIENCE)
        .ignoreExceptions()
        .until(() -> new Socket(InetAddress.getLoopbackAddress(), port), Socket::isConnected);
  }

  /** They are below those that the system hands out, so no connection takes one meanwhile. */
  private static int[] freePorts(int count) {
    int first = 10_000 + (int) (ProcessHandle.current().pid() % 1000) * 10;
    return IntStream.range(first, 30_000).filter(RunCommandIT::isFree).limit(count).toArray();
  }

  private static boolean isFree(int port) {
    try (var _ = new ServerSocket(port)) {
      return true;
    } catch (IOException taken) {
      return false;
    }
  }

  @Test
  void missingProgramIsExitCode127() throws Exception {
    Ended ended = run("run", "no-such-program");

    assertThat(ended.errors()).contains("box has no program no-such-program");
    assertThat(ended.exitCode()).isEqualTo(127);
    Ended assignment = run("run", "MODE=fast", "true");
    assertThat(assignment.errors()).contains("--env MODE=").hasLineCount(1);
    assertThat(assignment.exitCode()).isEqualTo(127);
    assertThat(run("run", "./missing").errors()).contains("grapevine: ./missing: not found");
  }

  @Test
  void signalCancelsTheRun() throws Exception {
    Process command = launch("laptop", "run", "sh", "-c", "echo begun; exec sleep 987.654");
    assertThat(command.inputReader().readLine()).isEqualTo("begun");

    command.toHandle().destroy();

    assertThat(end(command).errors()).contains("cancelled").containsPattern("grapevine wait \\d+");
    await()
        .atMost(PATIENCE)
        .until(
            () ->
                ProcessHandle.allProcesses()
                    .noneMatch(it -> it.info().commandLine().orElse("").endsWith("sleep 987.654")));
  }

  @Test
  void jsonHasTheNumberFirstAndNothingThatTheCommandPrints() throws Exception {
    Ended ended = run("run", "--json", "sh", "-c", "echo {}; echo made >new.txt; exit 3");

    List<JsonNode> lines = ended.out().lines().map(it -> Json.read(it.getBytes(UTF_8))).toList();
    assertThat(lines)
        .extracting(it -> it.path("status").asString())
        .containsExactly("open", "failed");
    assertThat(ended.errors()).contains("run " + lines.getFirst().path("number").asInt(), "\n{}\n");
    assertThat(Json.strings(lines.getLast().at("/result/files/created")))
        .containsExactly("new.txt");
    assertThat(ended.exitCode()).isEqualTo(3);
  }

  @Test
  void commandsThatOnlyWatchLeaveTheRunAlone() throws Exception {
    String script = "echo begun; read code; echo $code >last; exit $code";
    Process owner = launch("laptop", "run", "--json", "sh", "-c", script);
    int number = Json.read(owner.inputReader().readLine().getBytes(UTF_8)).path("number").asInt();
    Process reader = launch("laptop", "logs", "-f", "" + number);
    assertThat(reader.inputReader().readLine()).isEqualTo("begun");

    interrupt(reader);

    assertThat(end(reader).errors()).contains("goes on", "grapevine wait " + number);
    assertThat(run("wait", "--timeout", "1s", "" + number).exitCode()).isEqualTo(75);
    Process waiting = launch("laptop", "wait", "" + number);
    owner.getOutputStream().write("7\n".getBytes(UTF_8));
    owner.getOutputStream().flush();
    assertThat(end(waiting).exitCode()).isEqualTo(7);
    assertThat(folder.resolve("last")).hasContent("7");
    assertThat(end(owner).exitCode()).isEqualTo(7);
  }

  @ParameterizedTest
  @EnumSource
  void interruptLetsTheCommandSaveAndBringsItsFilesBack(Client chosen) throws Exception {
    client = chosen;
    String script = "trap 'echo saved >last; exit 3' INT; echo begun; while :; do sleep 1; done";
    Process command = launch("laptop", "run", "--retries", "2", "sh", "-c", script);
    assertThat(command.inputReader().readLine()).isEqualTo("begun");

    interrupt(command);

    Ended ended = end(command);
    assertThat(ended.exitCode()).as(ended.errors()).isEqualTo(3);
    assertThat(ended.out()).doesNotContain("begun");
    assertThat(folder.resolve("last")).hasContent("saved");
  }

  @Test
  void secondInterruptTerminatesAndTheThirdKills() throws Exception {
    String script =
        "trap 'echo INT' INT; trap 'echo TERM' TERM; echo 1 >log; echo begun;"
            + " while :; do sleep 1; done";
    Process command = launch("laptop", "run", "sh", "-c", script);

    for (String line : List.of("begun", "INT", "TERM")) {
      assertThat(command.inputReader().readLine()).isEqualTo(line);
      interrupt(command);
    }

    assertThat(end(command).exitCode()).isEqualTo(130);
    await().atMost(PATIENCE).until(() -> Files.exists(folder.resolve("log")));
  }

  @Test
  void terminalHasItsSizeAndIsRestoredAfterThreeInterrupts() throws Exception {
    String script =
        "trap 'echo int' INT; trap 'echo term' TERM; stty size;" + " while :; do sleep 1; done";
    Process terminal = launchInTerminal("run", "sh", "-c", script);

    type(terminal, "", "30 100");
    type(terminal, "\3", "int");
    type(terminal, "\3", "term");
    type(terminal, "\3", "restored after 130");
  }

  /** Types keys, and reads the screen up to a line that ends with a text. */
  private static void type(Process terminal, String keys, String awaited) throws IOException {
    terminal.getOutputStream().write(keys.getBytes(UTF_8));
    terminal.getOutputStream().flush();
    List<String> screen = new ArrayList<>();
    boolean isShown =
        terminal.inputReader().lines().anyMatch(line -> screen.add(line) && line.endsWith(awaited));
    assertThat(isShown).as("%s in %s", awaited, screen).isTrue();
  }

  /** The streams of the process are the keys and the screen of a terminal with 30 rows. */
  private Process launchInTerminal(String... words) throws IOException {
    assumeTrue(Files.isExecutable(Path.of("/usr/bin/script")), "needs script of util-linux");
    ProcessBuilder process = command(List.of(), "laptop", words);
    String quoted =
        process.command().stream().map(Installer::quoted).collect(Collectors.joining(" "));
    String line =
        "trap : INT; stty rows 30 cols 100; before=$(stty -g); "
            + quoted
            + "; code=$?;"
            + " test $(stty -g) = $before && echo restored after $code";
    commands.add(process.command("/usr/bin/script", "-qc", line, "/dev/null").start());
    return commands.getLast();
  }

  private static void interrupt(Process command) throws Exception {
    new ProcessBuilder("sh", "-c", "kill -INT " + command.pid()).start().waitFor();
  }

  @Test
  void outputAndErrorsThatShareAPipeKeepTheirExactOrder() throws Exception {
    String script = "for n in $(seq 500); do echo $n; echo $n >&2; done";
    commands.add(
        command(List.of(), "laptop", "run", "sh", "-c", script).redirectErrorStream(true).start());

    assertThat(end(commands.getLast()).out().lines().filter(line -> line.matches("[0-9]+")))
        .map(Integer::valueOf)
        .hasSize(1000)
        .isSorted();
  }

  @Test
  void cancelBringsTheFilesAndTheOutputBack() throws Exception {
    Process command = launch("laptop", "run", "sh", "-c", "echo 1 >log; echo begun; sleep 600");
    assertThat(command.inputReader().readLine()).isEqualTo("begun");
    String number = run("jobs").out().lines().toList().getLast().split(" ", 2)[0];

    assertThat(run("cancel", number).errors()).contains("is cancelled");

    assertThat(end(command).exitCode()).isEqualTo(130);
    assertThat(folder.resolve("log")).hasContent("1");
    assertThat(run("logs", number).out()).isEqualTo("begun\n");
  }

  @Test
  void filesOfADetachedRunComeBackAndTheNextRunGetsThem() throws Exception {
    String number = run("run", "-d", "sh", "-c", "echo said; echo made >new.txt").out().strip();

    await().atMost(PATIENCE).until(() -> Files.exists(folder.resolve("new.txt")));

    assertThat(run("run", "--after", number, "cat", "new.txt").out()).isEqualTo("made\n");
    assertThat(run("logs", number).out()).isEqualTo("said\n");
    assertThat(run("jobs").out()).containsPattern("\n" + number + " .* done: .*new.txt");
  }

  @Test
  void deletionsComeBackAndUndoRestoresTheFolder() throws Exception {
    Files.writeString(folder.resolve("a"), "first");
    Files.writeString(folder.resolve("old"), "second");

    Ended ended = run("run", "--out", "*.csv", "sh", "-c", "echo new >a; rm old; touch .envrc");

    assertThat(ended.errors())
        .contains(
            "automatically: .envrc", "--out *.csv matched nothing", "changed: a; deleted: old");
    assertThat(folder.resolve("old")).doesNotExist();
    Ended undone = run("undo", ended.errors().replaceAll("(?s).*run (\\d+) on .*", "$1"));
    assertThat(undone.exitCode()).as(undone.errors()).isZero();
    assertThat(folder.toFile().list()).containsExactlyInAnyOrder("a", "old");
    assertThat(folder.resolve("a")).hasContent("first");
  }

  @Test
  void writeToAHardLinkNamesTheNamesThatKeepTheOldContent() throws Exception {
    Files.createLink(folder.resolve("twin"), Files.writeString(folder.resolve("a"), "old"));
    Files.writeString(folder.resolve("copy"), "old");

    Ended ended = run("run", "sh", "-c", "echo new >a");

    assertThat(ended.errors()).contains("has not touched the others: a, twin\n");
    assertThat(folder.resolve("twin")).hasContent("old");
  }

  @Test
  void cacheRemainsOneAfterAPartOfItWasFetched() throws Exception {
    String build = "mkdir build; touch build/CMakeCache.txt; echo 1 >build/app";
    Ended first = run("run", "--out", "build/app", "sh", "-c", build);

    Ended second = run("run", "--dry-run");

    assertThat(second.out()).as(second.errors()).contains("build (a cache)");
    Ended undone = run("undo", first.errors().replaceAll("(?s).*run (\\d+) on .*", "$1"));
    assertThat(undone.exitCode()).as(undone.errors()).isZero();
    assertThat(folder.resolve("build")).doesNotExist();
  }

  @Test
  void leaveRefusesWhileTheFilesOfARunAreStillToCome() throws Exception {
    String number = run("run", "-d", "sleep", "600").out().strip();

    Ended refused = run("leave");
    run("cancel", number);

    assertThat(refused.errors()).contains("run " + number, "could not reach this machine");
  }

  @Test
  void sweepGivesEachItemItsFileAndRetriesOnlyTheFailedOne() throws Exception {
    Files.writeString(folder.resolve("a.in"), "good");
    Files.writeString(folder.resolve("b.in"), "bad");

    Ended first =
        run(
            "run",
            "--split",
            "--each",
            "a.in,b.in",
            "sh",
            "-c",
            "grep good {} >>{.}.out && echo *.in");

    assertThat(first.errors()).contains("2 items on 1 machine; 1 done, 1 failed; see run-");
    assertThat(first.exitCode()).isEqualTo(1);
    JobQuery latest = JobQuery.of(new JobQuery.Scope.Batches(), null, 1);
    assertThat(coordination("laptop").journal().list(latest).jobs())
        .extracting(Job::status)
        .containsExactly(JobStatus.FAILED);
    Files.writeString(folder.resolve("a.in"), "bad");
    Files.writeString(folder.resolve("b.in"), "good now");

    Ended second = run("retry");

    assertThat(second.exitCode()).as(second.errors()).isZero();
    Path results = folder.resolve(second.errors().replaceAll("(?s).*see (run-\\d+).*", "$1"));
    assertThat(folder.resolve("a.out")).hasContent("good");
    assertThat(folder.resolve("b.out")).hasContent("good now");
    assertThat(results.toFile().list()).containsOnly("table.csv", "logs", ".grapevine-results");
    assertThat(results.resolve("logs").toFile().list()).containsOnly("a.in.out", "b.in.out");
    assertThat(Files.readString(results.resolve("table.csv")))
        .matches("item,status,.*\na.in,done,0,.*,box,a.in,a.in\nb.in,done,0,.*,box,b.in,b.in\n");
  }

  @Test
  void retryForThePageUsesTheStoredUmaskAndTheFilesAsTheyAreNow() throws Exception {
    JsonNode failed =
        lastLine(
            end(
                launch(
                    withUmask("027"),
                    "laptop",
                    "run",
                    "--json",
                    "--each",
                    "a",
                    "sh",
                    "-c",
                    "cat fixed >{} && umask >mask")));
    String number = failed.path("number").asString();
    Files.writeString(folder.resolve("fixed"), "now");

    assertThat(retryFromThePage(number, UUID.randomUUID().toString()).body())
        .contains("another machine");
    assertThat(retryFromThePage(number, failed.path("job").asString()).statusCode()).isEqualTo(202);

    Ended ended = run("wait", number);
    assertThat(ended.exitCode()).as(ended.errors()).isZero();
    assertThat(folder.resolve("a")).hasContent("now");
    assertThat(folder.resolve("mask")).hasContent("0027");
  }

  /** The peer has a variable of that name, and must not put it in the place of the erased one. */
  @Test
  void retryForThePageRefusesARunWhoseVariablesWereErased() throws Exception {
    String name = variableOfThePeer();
    JsonNode failed =
        lastLine(
            end(
                launch(
                    List.of("env", name + "=secret"),
                    "laptop",
                    "run",
                    "--json",
                    "--env",
                    name,
                    "--each",
                    "a",
                    "false",
                    "{}")));

    HttpResponse<String> answer =
        retryFromThePage(failed.path("number").asString(), failed.path("job").asString());

    assertThat(answer.body()).contains("--env were erased", "grapevine retry");
    assertThat(answer.statusCode()).isEqualTo(409);
  }

  private HttpResponse<String> retryFromThePage(String number, String batch) throws Exception {
    String port =
        Objects.requireNonNull(peers.get("laptop"))
            .getEnvironment()
            .getRequiredProperty("local.server.port");
    HttpRequest request =
        HttpRequest.newBuilder(
                URI.create(
                    "http://127.0.0.1:%s/api/v1/runs/%s/retry?batch=%s"
                        .formatted(port, number, batch)))
            .header(
                "Authorization",
                "Bearer " + Files.readString(data("laptop").resolve("access.key")).strip())
            .POST(HttpRequest.BodyPublishers.noBody())
            .build();
    try (HttpClient http = HttpClient.newHttpClient()) {
      return http.send(request, HttpResponse.BodyHandlers.ofString());
    }
  }

  private static JsonNode lastLine(Ended ended) {
    return Json.read(ended.out().lines().toList().getLast().getBytes(UTF_8));
  }

  private static List<String> withUmask(String umask) {
    return List.of("sh", "-c", "umask " + umask + "; exec \"$@\"", "sh");
  }

  /** A variable of this JVM, in which the peers run, that no command of a test has. */
  private static String variableOfThePeer() {
    return System.getenv().keySet().stream()
        .filter(
            name ->
                name.matches("[A-Z][A-Z0-9_]+")
                    && !name.matches(
                        "HOME|PATH|TZ|(OLD)?PWD|SHLVL|(LANG|LC_|XDG_|GIT_|GRAPEVINE_|JAVA_|JDK_|PYTHON|LD_).*"))
        .sorted()
        .findFirst()
        .orElseThrow();
  }

  @Test
  void variableThatOnlyThePeerHasDoesNotReachARun() throws Exception {
    String name = variableOfThePeer();

    Ended ended = run("run", "--env", name, "printenv", name);

    assertThat(ended.errors()).contains(name + " is not set here");
    assertThat(ended.exitCode()).isEqualTo(125);
  }

  /** No peer has this umask. The client has long exited when the peer submits the sweep. */
  @Test
  void sweepThatStartsLaterHasTheUmaskOfItsClient() throws Exception {
    String latch = UUID.randomUUID().toString();
    String gate = run("run", "-d", "sh", "-c", HOLD, latch).out().strip();
    String number =
        end(launch(
                withUmask("037"),
                "laptop",
                "run",
                "-d",
                "--after",
                gate,
                "--each",
                "a",
                "sh",
                "-c",
                "mkdir out; umask | tee out/{}"))
            .out()
            .strip();

    Files.delete(awaitFile(latch));

    assertThat(run("wait", number).exitCode()).isZero();
    Path results = folder.resolve("run-" + number);
    assertThat(folder.resolve("out/a")).hasContent("0037");
    for (Path path :
        List.of(
            results,
            results.resolve("table.csv"),
            results.resolve("logs"),
            results.resolve("logs/a.out"),
            folder.resolve("out"),
            folder.resolve("out/a"))) {
      assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(path)))
          .as("%s", path)
          .isEqualTo(Files.isDirectory(path) ? "rwxr-----" : "rw-r-----");
    }
  }

  @ParameterizedTest
  @EnumSource
  void restartOfThePeerLosesAndRepeatsNoOutputAndNoInput(Client chosen) throws Exception {
    client = chosen;
    List<String> lines = IntStream.range(0, 3000).mapToObj(i -> "line " + i).toList();
    Process command = launch("laptop", "run", "tee", "copy");
    type(command, String.join("\n", lines.subList(0, 1000)) + "\n", "");
    List<String> shown = new ArrayList<>(List.of(lines.getFirst()));
    // Some input is on its way while the peer stops, and some is written while it is off.
    command
        .outputWriter()
        .append(String.join("\n", lines.subList(1000, 2000)))
        .append('\n')
        .flush();

    Objects.requireNonNull(peers.get("laptop")).close();
    try {
      command
          .outputWriter()
          .append(String.join("\n", lines.subList(2000, 3000)))
          .append('\n')
          .flush();
    } finally {
      // It has a new port, so it has to find the box.
      Peer box = Objects.requireNonNull(peers.get("box")).getBean(Peer.class);
      start(
          "laptop",
          "--grapevine.network.bootstrap="
              + box.addresses().getFirst().withPeer(box.peerId().toMultihash()));
    }

    Ended ended = end(command);
    shown.addAll(ended.out().lines().toList());
    assertThat(ended.errors())
        .contains("is not lost")
        .doesNotContain("starts again")
        .containsOnlyOnce(" on box; ");
    assertThat(shown).isEqualTo(lines);
    assertThat(Files.readAllLines(folder.resolve("copy"))).isEqualTo(lines);
    assertThat(ended.exitCode()).isZero();
  }

  @Test
  void filesComeBackAfterTheClientWasKilled() throws Exception {
    String latch = UUID.randomUUID().toString();
    Process command = launch("laptop", "run", "sh", "-c", HOLD + "; echo made >out", latch);
    Path held = awaitFile(latch);

    command.destroyForcibly().waitFor();
    Files.delete(held);

    await()
        .atMost(PATIENCE)
        .untilAsserted(() -> assertThat(folder.resolve("out")).hasContent("made"));
    assertThat(run("wait").exitCode()).isZero();
  }

  @Test
  void clientThatStopsReadingHoldsUpNeitherItsFilesNorAnotherRun() throws Exception {
    int size = 20 << 20;
    Process stuck =
        launch("laptop", "run", "sh", "-c", "head -c " + size + " /dev/zero; echo made >out");

    await()
        .atMost(PATIENCE)
        .untilAsserted(() -> assertThat(folder.resolve("out")).hasContent("made"));
    assertThat(run("run", "cat", "out").out()).isEqualTo("made\n");

    assertThat(stuck.isAlive()).isTrue();
    assertThat(stuck.getInputStream().readAllBytes().length).isEqualTo(size);
    assertThat(end(stuck).exitCode()).isZero();
  }

  /** A cache is not sent, so only its time tells that the user has edited it meanwhile. */
  @Test
  void outDoesNotOverwriteAFileThatWasEditedAfterTheScanBegan() throws Exception {
    Path build = Files.createDirectory(folder.resolve("build"));
    Files.createFile(build.resolve("CMakeCache.txt"));
    for (String name : List.of("edited", "stale")) {
      Files.setLastModifiedTime(
          Files.writeString(build.resolve(name), "old"), FileTime.fromMillis(0));
    }
    String script = "echo begun; cat; mkdir -p build; echo theirs | tee build/edited >build/stale";
    Process command = launch("laptop", "run", "--out", "build", "sh", "-c", script);
    assertThat(command.inputReader().readLine()).isEqualTo("begun");

    Files.writeString(build.resolve("edited"), "mine");

    assertThat(end(command).errors())
        .contains("changed here meanwhile, and not touched: build/edited");
    assertThat(build.resolve("edited")).hasContent("mine");
    assertThat(build.resolve("stale")).hasContent("theirs");
  }

  @Test
  void errorOnThisMachineEndsNoSweepAndRepeatsNoItem() throws Exception {
    String count = "$HOME/" + UUID.randomUUID();
    String latch = UUID.randomUUID().toString();
    String gate = run("run", "-d", "sh", "-c", HOLD, latch).out().strip();
    String name = "run-" + (Integer.parseInt(gate) + 1);
    String script = "echo {} >>" + count + "; test {} = a || exec sleep 600";
    String number = run("run", "-d", "--after", gate, "--each", "a,b", "sh", "-c", script).out();
    // A file is in the place of the folder for the results.
    Path obstacle = Files.writeString(folder.resolve(name), "");
    Files.delete(awaitFile(latch));
    await().atMost(PATIENCE).until(() -> run("jobs").out().contains("for its files"));

    assertThat(run("retry").errors()).contains("is not over");
    assertThat(run("cancel", number.strip()).errors()).doesNotContain("over already");
    assertThat(run("fetch").errors()).contains("is over, but not all its files are here");
    assertThat(run("retry").errors()).contains("Get them first");
    Files.delete(obstacle);

    assertThat(run("fetch").errors()).contains("is cancelled", "1 done");
    assertThat(run("run", "sh", "-c", "grep -c a " + count).out()).isEqualTo("1\n");
  }

  @Test
  @Timeout(900)
  void pythonPackagePassesItsTests() throws Exception {
    assumeTrue(
        python("-c", "import cloudpickle").exitCode() == 0,
        "needs: pip install --target target/python cloudpickle joblib");

    assertThatPythonTestsPass("test_executor.py");
  }

  @Test
  @Timeout(900)
  void pythonScriptsDoTheSameAsUnderLoky() throws Exception {
    assumeTrue(
        python("-c", "import cloudpickle, joblib").exitCode() == 0,
        "needs: pip install --target target/python cloudpickle joblib");

    assertThatPythonTestsPass("test_differential.py");
  }

  /**
   * The summary of a build shows only the first line of a message. So that line has the names and
   * tracebacks of the failed tests, or all output if Python ended before it could list them.
   */
  private void assertThatPythonTestsPass(String file) throws Exception {
    Ended tests = python("src/run/src/test/python/" + file, "--verbose");
    String log = tests.errors();
    String failures =
        log.substring(Math.max(0, log.indexOf("=".repeat(70))))
            .lines()
            .map(String::strip)
            .filter(line -> !line.matches("[-=^~]*"))
            .collect(Collectors.joining(" | "));

    assertThat(tests.exitCode()).withFailMessage("%s%n%n%s", failures, log).isZero();
  }

  /** Its output goes to a file, since a pipe would fill. */
  private Ended python(String... words) throws Exception {
    Path log = folder.resolve("python.log");
    ProcessBuilder process = new ProcessBuilder("env", "python3", "-B");
    process.command().addAll(List.of(words));
    process.redirectErrorStream(true).redirectOutput(log.toFile());
    Map<String, String> variables = process.environment();
    variables.remove("GRAPEVINE_URL");

    variables.put("XDG_CACHE_HOME", home.resolve(".cache").toString());
    variables.put("XDG_STATE_HOME", home.resolve(".local/state").toString());
    variables.put("GRAPEVINE_ACCESS_KEYFILE", data("laptop") + "/access.key");
    variables.put(
        "PYTHONPATH",
        "%s/src/run/src/main/python:%<s/target/python".formatted(Path.of("").toAbsolutePath()));
    commands.add(process.start());
    return new Ended(commands.getLast().waitFor(), "", Files.readString(log));
  }

  @Test
  void filesOfASweepLandAsInALoopAndFetchReversesTheirUndo() throws Exception {
    for (String name : List.of("a", "b", "report", "shared")) {
      Files.writeString(folder.resolve(name), "old " + name);
    }
    String script = "mkdir out; mv {} out/; rm shared; printf +{} >>report; echo {}";

    Ended sweep = run("run", "--json", "--each", "a,b", "sh", "-c", script);

    assertThat(sweep.exitCode()).as(sweep.errors()).isZero();
    assertThat(sweep.errors())
        .containsPattern("new here: out/.*; deleted: a, b")
        .containsPattern("written by several items.*: report")
        .contains("only its own file: shared");
    String name = sweep.errors().replaceAll("(?s).*see (run-\\d+).*", "$1");
    assertThat(folder.toFile().list()).containsOnly("out", "report", "shared", name);
    assertThat(folder.resolve("report")).hasContent("old report");
    assertThat(folder.resolve(name + "/a/report")).hasContent("old report+a");
    JsonNode files =
        Json.read(sweep.out().lines().toList().getLast().getBytes(UTF_8)).at("/sweep/files");
    assertThat(files.path("created").valueStream().map(JsonNode::asString))
        .containsExactlyInAnyOrder("out/a", "out/b", name + "/a/report", name + "/b/report");
    assertThat(files.path("deleted")).hasToString("[\"a\",\"b\"]");

    assertThat(run("undo", name.substring("run-".length())).exitCode()).isZero();
    assertThat(folder.toFile().list()).containsOnly("a", "b", "report", "shared", name);

    FileSystemUtils.deleteRecursively(folder.resolve(name));
    assertThat(run("fetch").exitCode()).isZero();
    assertThat(folder.resolve("out/b")).hasContent("old b");
    assertThat(folder.resolve(name + "/b/report")).hasContent("old report+b");
    assertThat(folder.resolve(name + "/logs/a.out")).hasContent("a");
    assertThat(folder.resolve(name + "/table.csv")).content().contains("a,done,0");
  }

  @Test
  void sweepFollowsNoLinkInItsFolder() throws Exception {
    Path config = Files.createDirectory(folder.resolve(".git")).resolve("config");
    Files.writeString(config, "mine");
    String script = "echo {} | tee config; false";
    Ended sweep = run("run", "--each", "a,b", "sh", "-c", script);
    String name = sweep.errors().replaceAll("(?s).*see (run-\\d+).*", "$1");
    // As for an item that has not ended yet.
    Folders.delete(folder.resolve(name).resolve("a"));
    // No run can bring a link into .git back, so the test plants them.
    Files.createSymbolicLink(folder.resolve(name + "/a"), Path.of("../.git"));
    Files.delete(folder.resolve(name + "/logs/a.out"));
    Files.createSymbolicLink(folder.resolve(name + "/logs/a.out"), Path.of("../../.git/config"));

    run("retry", name.substring("run-".length()));

    assertThat(config).hasContent("mine");
  }

  /** Waits for a file with this name on any machine. */
  private static Path awaitFile(String name) {
    return await()
        .atMost(PATIENCE)
        .ignoreExceptionsInstanceOf(UncheckedIOException.class) // Other files come and go.
        .until(
            () -> {
              try (Stream<Path> all = Files.walk(home)) {
                return all.filter(it -> it.endsWith(name)).findAny();
              }
            },
            Optional::isPresent)
        .orElseThrow();
  }

  /** What the box has heard of the latest job of the laptop. */
  private Outcome awaitLatestOutcomeAtTheBox() {
    JobQuery latest = JobQuery.of(new JobQuery.Scope.Jobs(), null, 1);
    JobId job = coordination("laptop").journal().list(latest).jobs().getFirst().id();
    OutcomeQuery recent = new OutcomeQuery(Long.MAX_VALUE, 100, null, null, null, null, null);
    return await()
        .atMost(PATIENCE)
        .until(
            () ->
                coordination("box").ledger().page(recent).outcomes().stream()
                    .map(it -> it.outcome())
                    .filter(it -> it.job().equals(job))
                    .findAny(),
            Optional::isPresent)
        .orElseThrow();
  }

  private PeerCoordination coordination(String machine) {
    return Objects.requireNonNull(peers.get(machine)).getBean(Peer.class).coordination();
  }

  private Ended run(String... words) throws Exception {
    return end(launch("laptop", words));
  }

  private Process launch(String machine, String... words) throws IOException {
    return launch(List.of(), machine, words);
  }

  private Process launch(List<String> caller, String machine, String... words) throws IOException {
    commands.add(command(caller, machine, words).start());
    return commands.getLast();
  }

  private ProcessBuilder command(List<String> caller, String machine, String... words)
      throws IOException {
    List<String> command = Programs.java("-cp", System.getProperty("java.class.path"));
    command.add(GrapevineApplication.class.getName());
    if (client == Client.PYTHON) {
      command = PythonClient.orElse(command);
    }
    command.addAll(List.of(words));
    // A build in the background of a shell would pass SIGINT on as ignored.
    command.addAll(0, List.of("/usr/bin/env", "--default-signal=INT"));
    command.addAll(0, caller);
    ProcessBuilder process = new ProcessBuilder(command).directory(folder.toFile());
    process.environment().clear();
    process.environment().put("HOME", home.toString());
    process.environment().put("PATH", System.getenv("PATH"));
    process.environment().put("GRAPEVINE_ACCESS_KEYFILE", data(machine) + "/access.key");

    return process;
  }

  private static Ended end(Process command) throws Exception {
    command.getOutputStream().close();
    assertThat(command.waitFor(PATIENCE)).as("the command ends").isTrue();
    return new Ended(
        command.exitValue(),
        command.inputReader().readAllAsString(),
        command.errorReader().readAllAsString());
  }

  private static Path data(String machine) {
    return home.resolve(machine);
  }

  private static Lending lending(String machine) throws IOException {
    return Lendings.ofNormalUser(data(machine).resolve("lending.json"));
  }

  private ConfigurableApplicationContext start(String name, String... more) throws IOException {
    List<String> settings = new ArrayList<>(List.of(more));
    Collections.addAll(
        settings,
        "--server.port=0",
        "--grapevine.name=" + name,
        "--grapevine.network.listen=/ip4/127.0.0.1/tcp/0",
        "--grapevine.network.mdns=false",
        "--grapevine.identity.key-file=" + data(name).resolve("peer.key"),
        "--grapevine.access.key-file=" + data(name).resolve("access.key"),
        "--grapevine.storage.url=jdbc:sqlite:" + data(name).resolve("store.db"));
    Lending lending = lending(name);
    ConfigurableApplicationContext peer =
        new SpringApplicationBuilder(GrapevineService.class)
            .initializers(
                context ->
                    ((GenericApplicationContext) context)
                        .registerBean(
                            "testLending", Lending.class, () -> lending, it -> it.setPrimary(true)))
            .run(settings.toArray(String[]::new));
    peers.put(name, peer);
    return peer;
  }
}
