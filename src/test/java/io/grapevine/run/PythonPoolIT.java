package io.grapevine.run;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.grapevine.GrapevineApplication;
import io.grapevine.cli.client.Json;
import io.grapevine.coordination.JobQuery;
import io.grapevine.coordination.machine.PrivateFiles;
import io.grapevine.job.JobStatus;
import io.grapevine.libp2p.identity.KeyFile;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.membership.NetworkMembers;
import io.grapevine.network.membership.Membership;
import io.grapevine.network.membership.MembershipFile;
import io.grapevine.network.membership.Newcomer;
import io.grapevine.run.consent.Consent;
import io.grapevine.run.sandbox.Lending;
import io.grapevine.run.sandbox.Lendings;
import io.grapevine.run.worker.Gpus;
import io.grapevine.service.GrapevineService;
import io.grapevine.starter.Peer;
import io.grapevine.testing.Programs;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.support.GenericApplicationContext;
import tools.jackson.databind.JsonNode;

/**
 * Pools of the Python package meet crashes and rivals. A box with two processors and one GPU is
 * lent to a laptop and to itself.
 *
 * <p>The call {@code ask} of notebook.py connects to this test and waits for a line. So a test
 * knows when a call has begun, decides when it returns, and sees the end of its process.
 */
@EnabledOnOs(OS.LINUX)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(300)
@Tag("nightly")
class PythonPoolIT {
  private static final Duration PATIENCE = Duration.ofMinutes(2);

  @TempDir private static Path home;
  @TempDir private Path folder;

  private final Map<String, ConfigurableApplicationContext> peers = new HashMap<>();
  private final List<Process> processes = new ArrayList<>();
  private final List<Notebook> notebooks = new ArrayList<>();
  private final List<Socket> calls = new ArrayList<>();
  private ServerSocket server;

  @BeforeAll
  void startPeers() throws Exception {
    assumeTrue(Lendings.hasSandbox(), "this system has no sandbox");
    assumeTrue(
        python("laptop", "-c", "import cloudpickle").start().waitFor() == 0,
        "needs: pip install --target target/python cloudpickle");
    Path laptop = home.resolve("laptop/peer.key");
    Path box = home.resolve("box/peer.key");
    PrivateFiles.createDirectoryOf(laptop);
    PrivateFiles.createDirectoryOf(box);
    Membership.found(KeyFile.loadOrCreate(laptop), MembershipFile.beside(laptop));
    start("laptop");
    Newcomer.join(
        bean("laptop", NetworkMembers.class).invite(),
        KeyFile.loadOrCreate(box),
        MembershipFile.beside(box));
    start("box");
    bean("laptop", Consent.class).trust(id("box"));
    bean("box", Lending.class).set(new Lending.Terms(List.of(id("laptop"), id("box")), List.of()));
    await()
        .atMost(PATIENCE)
        .until(
            () ->
                bean("laptop", Peer.class).coordination().workers().stream()
                    .anyMatch(it -> it.announcement().workTypes().contains(Lending.TYPE)));
  }

  @AfterAll
  void stopPeers() {
    peers.values().forEach(ConfigurableApplicationContext::close);
  }

  @BeforeEach
  void listen() throws IOException {
    server = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
    server.setSoTimeout((int) PATIENCE.toMillis());
  }

  @AfterEach
  void endNotebooks() throws Exception {
    for (Notebook notebook : notebooks) {
      notebook.end();
    }
    notebooks.clear();
    processes.forEach(Process::destroyForcibly);
    for (Socket call : calls) {
      call.close();
    }
    server.close();
    awaitWorkers(0, 0);
  }

  @Test
  @Tag("slow")
  void killedWorkerFailsOnlyItsCall() throws Exception {
    Notebook notebook = new Notebook("laptop");
    notebook.execute("pool = Executor(1); pool.submit(abs, 1).result()");
    notebook.execute("call = pool.submit(ask, port)");

    answer(nextCall(), "die");

    assertThat(notebook.run("call.result()")).isEqualTo("GrapevineError");
    assertThat(notebook.run("pool.submit(abs, -7).result()")).isEqualTo("7");
  }

  @ParameterizedTest
  @ValueSource(strings = {"laptop", "box"})
  void workerAndItsCallOutliveARestartOfAPeer(String machine) throws Exception {
    Notebook notebook = new Notebook("laptop");
    notebook.execute("pool = Executor(1); call = pool.submit(ask, port)");
    Socket call = nextCall();

    Objects.requireNonNull(peers.get(machine)).close();
    answer(call, "returned while the peer was off");
    // It has a new port, so it has to find the other peer.
    Peer other = bean(machine.equals("box") ? "laptop" : "box", Peer.class);
    start(
        machine,
        "--grapevine.network.bootstrap="
            + other.addresses().getFirst().withPeer(other.peerId().toMultihash()));

    // A call that ran again would wait for another line.
    assertThat(notebook.run("call.result()")).isEqualTo("returned while the peer was off");
    assertThat(notebook.run("pool.submit(abs, -7).result()")).isEqualTo("7");
    assertThat(notebook.run("pool.shutdown() or 'no loss'")).isEqualTo("no loss");
  }

  @Test
  void killedNotebookEndsItsWorkerAndFreesTheGpu() throws Exception {
    Notebook notebook = new Notebook("laptop");
    notebook.execute("pool = Executor(1, gpu=1); call = pool.submit(ask, port)");
    Socket call = nextCall();

    notebook.process.destroyForcibly().waitFor();

    assertThat(call.getInputStream().read()).as("the end of the worker").isNegative();
    assertThat(grapevine("run", "--gpu", "1", "--", "printenv", "CUDA_VISIBLE_DEVICES"))
        .isEqualTo("0\n");
  }

  /** The child, as one of multiprocessing, would keep the connection to the peer open. */
  @Test
  void killedNotebookEndsItsWorkerAlthoughItsForkedChildLives() throws Exception {
    Notebook notebook = new Notebook("laptop");
    notebook.execute("pool = Executor(1); call = pool.submit(ask, port)");
    Socket call = nextCall();
    notebook.execute("import os, time; child = os.fork() or time.sleep(600) or os._exit(0)");
    ProcessHandle child = ProcessHandle.of(Long.parseLong(notebook.run("child"))).orElseThrow();
    try {
      notebook.process.destroyForcibly().waitFor();

      assertThat(call.getInputStream().read()).as("the end of the worker").isNegative();
      assertThat(child.isAlive()).isTrue();
    } finally {
      child.destroyForcibly();
    }
  }

  @Test
  void ctrlCEndsTheCallsOfABlockButNotThoseOfAnOpenPool() throws Exception {
    Notebook notebook = new Notebook("laptop");
    notebook.execute("pool = Executor(1); call = pool.submit(ask, port)");
    Socket ofOpenPool = nextCall();
    notebook.type("ask_in_block(port)");
    Socket ofBlock = nextCall();

    new ProcessBuilder("sh", "-c", "kill -INT " + notebook.process.pid()).start().waitFor();

    assertThat(notebook.answer()).isEqualTo("KeyboardInterrupt");
    assertThat(ofBlock.getInputStream().read()).as("the end of the worker").isNegative();
    answer(ofOpenPool, "still here");
    assertThat(notebook.run("call.result()")).isEqualTo("still here");
  }

  @Test
  void twoRequestersShareAMachine() throws Exception {
    Notebook first = new Notebook("laptop");
    first.execute("pool = Executor(); done = keep_busy(pool)");
    awaitWorkers(2, 0);
    Notebook second = new Notebook("box");

    second.execute("pool = Executor(); done = keep_busy(pool)");

    awaitWorkers(1, 1);
    first.awaitFurtherResults();
    second.awaitFurtherResults();
  }

  @Test
  void commandGetsAllProcessorsAlthoughAPoolIsBusy() throws Exception {
    Notebook notebook = new Notebook("laptop");
    notebook.execute("pool = Executor(); done = keep_busy(pool)");
    awaitWorkers(2, 0);

    assertThat(grapevine("run", "--cpus", "2", "--", "echo", "served")).isEqualTo("served\n");

    notebook.awaitFurtherResults();
  }

  @Test
  void jobsShowsAPoolAndCancelBreaksIt() throws Exception {
    Notebook notebook = new Notebook("laptop");
    notebook.execute("pool = Executor(1); call = pool.submit(ask, port)");
    Socket call = nextCall();
    awaitWorkers(1, 0);

    String line = grapevine("jobs", "--json").lines().findFirst().orElseThrow();
    JsonNode pool = Json.read(line.getBytes(UTF_8));
    assertThat(pool.path("name").asString()).isEqualTo("notebook.py");
    assertThat(pool.path("machines")).hasToString("{\"box\":1}");
    grapevine("cancel", pool.path("id").asString());

    assertThat(call.getInputStream().read()).as("the end of the worker").isNegative();
    assertThat(notebook.run("call.result()")).isEqualTo("BrokenExecutor");
    assertThat(notebook.run("pool.submit(abs, -7)")).isEqualTo("BrokenExecutor");
  }

  private Socket nextCall() throws IOException {
    calls.add(server.accept());
    calls.getLast().setSoTimeout((int) PATIENCE.toMillis());
    return calls.getLast();
  }

  private static void answer(Socket call, String line) throws IOException {
    call.getOutputStream().write((line + "\n").getBytes(UTF_8));
  }

  /** Waits until so many jobs of each requester run. */
  private void awaitWorkers(long ofLaptop, long ofBox) {
    await()
        .atMost(PATIENCE)
        .untilAsserted(
            () ->
                assertThat(List.of(running("laptop"), running("box")))
                    .containsExactly(ofLaptop, ofBox));
  }

  private long running(String machine) {
    JobQuery latest = JobQuery.of(new JobQuery.Scope.Jobs(), null, 1_000);
    return bean(machine, Peer.class).coordination().journal().list(latest).jobs().stream()
        .filter(job -> job.status() == JobStatus.RUNNING)
        .count();
  }

  /** Runs the program at the laptop, and returns its output. It must succeed. */
  private String grapevine(String... words) throws Exception {
    List<String> command = Programs.java("-cp", System.getProperty("java.class.path"));
    command.add(GrapevineApplication.class.getName());
    command.addAll(List.of(words));
    Path project = Files.createDirectories(folder.resolve("commands"));
    Process process =
        prepare(new ProcessBuilder(command), "laptop").directory(project.toFile()).start();
    processes.add(process);
    process.getOutputStream().close();
    assertThat(process.waitFor(PATIENCE)).as("the command ends").isTrue();
    assertThat(process.exitValue()).as(process.errorReader().readAllAsString()).isZero();
    return process.inputReader().readAllAsString();
  }

  private static ProcessBuilder python(String machine, String... words) {
    ProcessBuilder process = prepare(new ProcessBuilder("env", "python3", "-B"), machine);
    process.command().addAll(List.of(words));
    String path =
        "%s/src/run/src/main/python:%<s/target/python".formatted(Path.of("").toAbsolutePath());
    process.environment().put("PYTHONPATH", path);
    return process;
  }

  private static ProcessBuilder prepare(ProcessBuilder process, String machine) {
    process.environment().clear();
    process.environment().putAll(variables(machine));
    return process;
  }

  private static Map<String, String> variables(String machine) {
    return Map.of(
        "HOME", home.toString(),
        "PATH", System.getenv("PATH"),
        "GRAPEVINE_ACCESS_KEYFILE", home.resolve(machine).resolve("access.key").toString());
  }

  private PeerId id(String machine) {
    return bean(machine, Peer.class).peerId();
  }

  private <T> T bean(String machine, Class<T> type) {
    return Objects.requireNonNull(peers.get(machine)).getBean(type);
  }

  private void start(String name, String... more) throws IOException {
    Path data = home.resolve(name);
    Lending lending = Lendings.ofNormalUser(data.resolve("lending.json"));
    SpringApplicationBuilder builder =
        new SpringApplicationBuilder(GrapevineService.class)
            .initializers(
                (GenericApplicationContext context) -> {
                  context.registerBean(
                      "testLending", Lending.class, () -> lending, it -> it.setPrimary(true));
                  context.registerBean(
                      "testGpus", Gpus.class, Lendings::oneGpu, it -> it.setPrimary(true));
                });
    List<String> settings = new ArrayList<>(List.of(more));
    Collections.addAll(
        settings,
        "--server.port=0",
        "--grapevine.name=" + name,
        "--grapevine.worker.processors=2",
        "--grapevine.network.listen=/ip4/127.0.0.1/tcp/0",
        "--grapevine.network.mdns=false",
        "--grapevine.identity.key-file=" + data.resolve("peer.key"),
        "--grapevine.access.key-file=" + data.resolve("access.key"),
        "--grapevine.storage.url=jdbc:sqlite:" + data.resolve("store.db"));
    peers.put(name, builder.run(settings.toArray(String[]::new)));
  }

  /** A process of notebook.py, whose variable {@code port} is that of this test. */
  private final class Notebook {
    final Process process;
    private final Path log;

    Notebook(String machine) throws Exception {
      Path project = Files.createDirectory(folder.resolve(machine));
      Files.copy(Path.of("src/run/src/test/python/notebook.py"), project.resolve("notebook.py"));
      log = folder.resolve(machine + ".log");
      process =
          python(machine, "notebook.py")
              .directory(project.toFile())
              .redirectError(log.toFile())
              .start();
      processes.add(process);
      notebooks.add(this);
      execute("port = " + server.getLocalPort());
    }

    /** Returns when the jobs of its pool are over, so that the next test has the box. */
    void end() throws Exception {
      if (process.isAlive()) {
        type("pool.terminate_workers()");
        process.getOutputStream().close();
        boolean _ = process.waitFor(PATIENCE);
      }
    }

    void execute(String statement) throws Exception {
      assertThat(run(statement)).as(Files.readString(log)).isEqualTo("done");
    }

    String run(String cell) throws Exception {
      type(cell);
      return answer();
    }

    void type(String cell) throws IOException {
      process.outputWriter().append(cell).append('\n').flush();
    }

    String answer() throws Exception {
      FutureTask<String> line = new FutureTask<>(process.inputReader()::readLine);
      Thread.ofPlatform().daemon().start(line);
      try {
        return line.get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
      } catch (TimeoutException silent) {
        throw new AssertionError("The notebook is silent.\n" + Files.readString(log), silent);
      }
    }

    /** Waits until {@code keep_busy} has further results, and checks that no call has failed. */
    void awaitFurtherResults() throws Exception {
      int before = Integer.parseInt(run("len(done)"));
      await().atMost(PATIENCE).until(() -> Integer.parseInt(run("len(done)")) > before);
      assertThat(run("[it.exception() for it in done if it.exception()]")).isEqualTo("[]");
    }
  }
}
