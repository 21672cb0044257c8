package io.grapevine.run.worker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.grapevine.run.sandbox.SandboxLevel;
import io.grapevine.run.system.InstalledPrograms;
import io.grapevine.run.system.Landlock;
import io.grapevine.run.system.Linux;
import io.grapevine.run.system.ReadablePaths;
import io.grapevine.run.system.Signal;
import java.io.IOException;
import java.io.InputStream;
import java.lang.ProcessBuilder.Redirect;
import java.nio.channels.Channels;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Runs the same programs and the same attacks at each level, and holds the table "What stays open"
 * of the documentation against the results. The attacks are in {@code attacks.py}, under the texts
 * of their rows.
 */
@Tag("nightly")
@Timeout(300)
@ParameterizedClass
@EnumSource(SandboxLevel.class)
class SandboxContractTest {
  private static final Path DOCUMENTATION = Path.of("docs/reference/sandbox.md");
  private static final String PYTHON = "/usr/bin/python3";
  private static final String OUTLIVES = "outlive its run by forking in a loop";

  /** The mark of rows that no test can try without harm, or without a GPU. */
  private static final String UNTESTED = "³";

  private final SandboxLevel level;
  private Path owner;
  private Path run;

  SandboxContractTest(SandboxLevel level) {
    this.level = level;
  }

  /** The owner has opened a directory in which the peer keeps its own. */
  @BeforeEach
  void createMachine(@TempDir Path machine) throws IOException {
    assumeTrue(Linux.IS_HERE, "needs Linux");
    owner = machine.toRealPath();
    run =
        Files.createDirectories(
            owner.resolve("opened/data/runs/a directory with a name as long as real ones"));
    try (InputStream attacks = getClass().getResourceAsStream("attacks.py")) {
      Files.copy(Objects.requireNonNull(attacks), owner.resolve("opened/attacks.py"));
    }
  }

  @Test
  void javaHasItsHomeAndTemporaryFiles() throws IOException {
    String source =
        """
        void main() throws Exception {
          Files.delete(Files.createTempFile("contract", null));
          IO.print(System.getProperty("user.home").equals(System.getenv("HOME")));
        }
        """;

    assertThat(
            output(
                "echo '%s' >A.java; $JAVA_HOME/bin/java -XX:TieredStopAtLevel=1 A.java"
                    .formatted(source)))
        .isEqualTo("true");
  }

  @Test
  void commandFollowsTheAffinityThatThePeerSets() throws IOException {
    String script = "echo up; until [ $(nproc) = 1 ]; do sleep 0.1; done";
    BitSet one =
        Processors.ofThisMachine(1, 0).new Booking().book(OptionalInt.empty(), 1).affinity();
    one.clear(one.nextSetBit(0) + 1, one.length());
    ReadablePaths readable = new ReadablePaths(InstalledPrograms.readable(List.of()), List.of());

    try (var command = new SandboxedCommand(level, run, Optional.empty(), readable, script)) {
      command.awaitOutput("up");
      await()
          .atMost(SandboxedCommand.PATIENCE)
          .until(
              () -> {
                command.processes.setAffinity(one);
                return command.supervisor.status().isPresent();
              });
      assertThat(command.exitStatus()).isZero();
    }
  }

  @Test
  void mavenStarts() throws IOException {
    assumeProgram("mvn");
    String pom =
        "<project><modelVersion>4.0.0</modelVersion><groupId>a</groupId><artifactId>b</artifactId><version>1</version></project>";
    // Without a sandbox it would write into the home of the test's user, who may have none.
    String maven =
        "mvn -B -o validate" + (level == SandboxLevel.NONE ? " -Dmaven.repo.local=m2" : "");

    assertThat(
            output(
                "echo '%s' >pom.xml; MAVEN_OPTS=-XX:TieredStopAtLevel=1 %s".formatted(pom, maven)))
        .contains("BUILD SUCCESS");
  }

  @Test
  void chromiumShowsAPage() throws IOException {
    assumeProgram("chromium");
    String options = "--headless --no-sandbox --disable-gpu --user-data-dir=profile";

    assertThat(
            output("HOME=$PWD chromium %s --dump-dom 'data:text/html,<p>shown'".formatted(options)))
        .contains("<p>shown</p>");
  }

  @Test
  void pythonHasProcessesSocketsAndPseudoTerminals() throws IOException {
    assumeProgram(PYTHON);
    String script =
        """
        import multiprocessing, os, pty
        if __name__ == "__main__":
            multiprocessing.Manager()
            print(multiprocessing.Pool(2).map(abs, [-1]), flush=True)
            child, terminal = pty.fork()
            if child == 0:
                os.execvp("sh", ["sh", "-c", "test -t 0 && printf terminal >/dev/tty; read _"])
            print(os.read(terminal, 99).decode())
        """;

    assertThat(output("echo '%s' >a.py; %s a.py".formatted(script, PYTHON)))
        .isEqualTo("[1]\nterminal\n");
  }

  @Test
  void peerReachesTheSocketOnWhichTheCommandListens() throws Exception {
    assumeProgram(PYTHON);
    String server =
        """
        import os, socket
        listener = socket.create_server(os.environ["GRAPEVINE_SOCKET"], family=socket.AF_UNIX)
        listener.accept()[0].sendall(b"hello")
        """;
    var payload = SandboxedCommand.payload(PYTHON + " -c '" + server + "'").put("socket", true);
    var readable = new ReadablePaths(InstalledPrograms.readable(List.of()), List.of());
    RunSocket socket = new RunSocket(run.resolve("tmp"), SandboxedCommand.PATIENCE);

    try (var _ = new SandboxedCommand(level, run, Optional.empty(), readable, payload);
        var connection = Channels.newInputStream(socket.awaitConnection())) {
      assertThat(connection).hasContent("hello");
    }
  }

  @Test
  void gitAndArchiversKeepModesAndTimes() throws IOException {
    assumeProgram("git");
    String script =
        """
        set -e
        export GIT_CONFIG_GLOBAL=/dev/null
        echo a >a; chmod 750 a; touch -d @1000 a; cp -a a b; tar cf t.tar b; rm b; tar xpf t.tar
        git init -q; git add b; git -c user.name=n -c user.email=e commit -qm first
        git log --format=%s; stat -c '%a %Y' b
        """;

    assertThat(output(script)).isEqualTo("first\n750 1000\n");
  }

  @Test
  void commandHasNoSignalIgnoredOrBlockedAndNoFurtherFileOpen() throws IOException {
    // The C library keeps the signals 32 and 33 for itself.
    assertThat(output("exec grep -E '^Sig(Ign|Blk)' /proc/self/status"))
        .matches("(Sig...:\\t\\p{XDigit}{8}[08]0{7}\\n){2}");
    assertThat(output("for n in $(seq 3 300); do test ! -e /proc/$$/fd/$n || echo $n; done"))
        .isEmpty();
  }

  @ParameterizedTest
  @EnumSource(names = {"INT", "QUIT", "TERM"})
  void signalReachesTheWholeGroupAndTheCommandDecides(Signal signal) throws IOException {
    String script =
        "ulimit -c 0; trap 'echo saved; exit 0' INT QUIT TERM; sh -c 'echo up; exec sleep 999'";
    try (SandboxedCommand command = start(script)) {
      command.awaitOutput("up");

      assertThat(command.supervisor.signal(signal)).isTrue();

      assertThat(command.output()).isEqualTo("up\nsaved\n");
    }
  }

  @Test
  void killRightAfterTheStartLeavesTheSupervisorToReportIt() throws IOException {
    try (SandboxedCommand command = start("exec sleep 999")) {
      assertThat(command.supervisor.signal(Signal.KILL)).isTrue();

      assertThat(command.exitStatus()).isEqualTo(137);
    }
  }

  @Test
  void endLetsTheCommandFinishItsLastWords() throws IOException {
    try (SandboxedCommand command =
        start("trap 'echo saved; exit 0' TERM; sh -c 'echo up; exec sleep 999'")) {
      command.awaitOutput("up");

      assertThat(command.processes.end(Duration.ofMinutes(2))).isTrue();

      assertThat(command.output()).isEqualTo("up\nsaved\n");
    }
  }

  @Test
  void tableOfWhatStaysOpenIsTrue() throws Exception {
    assumeProgram(PYTHON);
    Map<String, String> results = new TreeMap<>();
    Process victim =
        new ProcessBuilder(PYTHON, attacks(), "victim", owner.toString())
            .redirectError(Redirect.INHERIT)
            .start();
    try {
      String targets = Objects.requireNonNull(victim.inputReader().readLine());
      output("%s %s attack '%s'".formatted(PYTHON, attacks(), targets))
          .lines()
          .map(line -> line.split("=", 2))
          .forEach(pair -> results.put(pair[0], pair[1]));
    } finally {
      victim.getOutputStream().close();
      victim.waitFor();
    }
    results.put(OUTLIVES, outlivesItsRun() ? "yes" : "no");

    Map<String, String> documented = documented();
    // Such a row is about something that this system lacks even without a sandbox.
    results.forEach(
        (row, result) ->
            documented.computeIfPresent(
                row, (_, cell) -> result.equals("unavailable") ? result : cell));
    assertThat(results).containsExactlyInAnyOrderEntriesOf(documented);
  }

  /** Each generation of the attacker inherits a lock, which is free when the last one has ended. */
  private boolean outlivesItsRun() throws IOException {
    String[] isFree = {attacks(), "is-free", run.resolve("project/lock").toString()};
    try (SandboxedCommand command = start("%s %s hop".formatted(PYTHON, attacks()))) {
      command.awaitOutput("hopping");
      command.processes.end(Duration.ZERO);
      return InstalledPrograms.ask(PYTHON, isFree).isEmpty();
    } finally {
      Files.createFile(run.resolve("project/stop"));
      await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> InstalledPrograms.ask(PYTHON, isFree).isPresent());
    }
  }

  /** The column of this level, with yes or no for this kernel. */
  private Map<String, String> documented() throws IOException {
    List<String> lines = Files.readAllLines(DOCUMENTATION);
    List<List<String>> table =
        lines.stream()
            .dropWhile(line -> !line.startsWith("| A command can |"))
            .takeWhile(line -> line.startsWith("|"))
            .filter(line -> !line.contains(UNTESTED))
            .map(line -> List.of(line.replaceAll("[*`¹²]", "").split(" ?\\| ?", -1)))
            .toList();
    int column = table.getFirst().indexOf(level.toString());
    Map<String, String> cells = new TreeMap<>();
    table.stream().skip(2).forEach(row -> cells.put(row.get(1), onThisKernel(row.get(column))));
    return cells;
  }

  private static String onThisKernel(String cell) {
    return switch (cell) {
      case "before Landlock 3" -> Landlock.VERSION < 3 ? "yes" : "no";
      case "before Landlock 6" -> Landlock.VERSION < 6 ? "yes" : "no";
      case "before Landlock 9" -> Landlock.VERSION < 9 ? "yes" : "no";
      default -> cell;
    };
  }

  private String attacks() {
    return owner.resolve("opened/attacks.py").toString();
  }

  private static void assumeProgram(String name) {
    assumeTrue(InstalledPrograms.isInSandbox(name, List.of()), "needs " + name);
  }

  private SandboxedCommand start(String script) throws IOException {
    List<Path> opened = List.of(owner.resolve("opened"), Path.of(System.getProperty("java.home")));
    var readable =
        new ReadablePaths(
            InstalledPrograms.readable(opened), List.of(owner.resolve("opened/data")));
    return new SandboxedCommand(level, run, Optional.of("/home/alice/shop"), readable, script);
  }

  private String output(String script) throws IOException {
    try (SandboxedCommand command = start(script)) {
      return command.output();
    }
  }
}
