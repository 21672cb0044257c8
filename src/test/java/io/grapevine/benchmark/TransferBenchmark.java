package io.grapevine.benchmark;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.errorprone.annotations.FormatMethod;
import io.grapevine.testing.KeyValueOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.springframework.util.FileSystemUtils;

/**
 * Moves files from a requester to workers, over links of a given speed. Each peer is a process in a
 * network namespace of its own, and all are on one switch. It needs Linux, root, {@code ip} and
 * {@code tc}.
 */
public final class TransferBenchmark {
  private static final Map<String, String> DEFAULTS =
      Map.of(
          "megabytes", "500",
          "megabits", "100",
          "delay-ms", "0",
          "workers", "5",
          "files", "10000",
          "outage-s", "60",
          "scenarios", "one,all,small,outage",
          "jvm",
              "@src/cli/src/main/resources/io/grapevine/cli/options,-XX:TieredStopAtLevel=1,-Xmx128m");

  private final KeyValueOptions options;
  private final String hub = "grapevine-" + ProcessHandle.current().pid();
  private final List<String> namespaces = new CopyOnWriteArrayList<>();

  /** The requester is the first. */
  private final List<Process> peers = new CopyOnWriteArrayList<>();

  private final Path folder = Files.createTempDirectory(Path.of("target"), "transfer");

  private TransferBenchmark(KeyValueOptions options) throws IOException {
    this.options = options;
  }

  public static void main(String... arguments) throws Exception {
    TransferBenchmark benchmark = new TransferBenchmark(KeyValueOptions.parse(DEFAULTS, arguments));
    Runtime.getRuntime().addShutdownHook(new Thread(benchmark::cleanUp));
    benchmark.startPeers();
    System.out.println(
        "| scenario | seconds | requester sent, MB | all sent, MB | longest round trip, ms |"
            + " processor of requester / worker, s |");
    System.out.println("|---|---|---|---|---|---|");
    for (String scenario : benchmark.options.list("scenarios", name -> name)) {
      benchmark.run(scenario);
    }
  }

  private void run(String scenario) throws Exception {
    int megabytes = options.integer("megabytes");
    int workers = options.integer("workers");
    String large = "share %d 1 %d000000 ".formatted(System.nanoTime(), megabytes);
    switch (scenario) {
      case "one" -> measure("one copy", large + -1, 1, false);
      case "all" -> {
        measure("to all workers", large + -1, workers, false);
        measure("the same again", large + -1, workers, false);
        measure("1 MB overwritten", large + megabytes / 2, workers, false);
      }
      case "small" -> {
        String small = "share %d %d 4096 -1".formatted(System.nanoTime(), options.integer("files"));
        measure("small files, one worker", small, 1, false);
      }
      case "outage" -> measure("requester's cable out at half", large + -1, workers, true);
      default -> throw new IllegalArgumentException("no scenario " + scenario);
    }
  }

  private void measure(String name, String share, int count, boolean hasOutage) throws Exception {
    Process requester = peers.getFirst();
    List<Process> workers = List.copyOf(peers).subList(1, 1 + count);
    String tree = ask(requester, share);
    for (Process worker : workers) {
      String _ = ask(requester, "allow " + tree + " " + ask(worker, "id"));
    }
    String fetch = "fetch " + tree + " " + ask(requester, "address");
    double requesterBefore = sent(List.of(requester));
    double allBefore = sent(peers);
    double requesterTime = processorSeconds(requester);
    double workerTime = processorSeconds(workers.getFirst());
    long start = System.nanoTime();
    for (Process worker : workers) {
      send(worker, fetch);
    }
    if (hasOutage) {
      while (sent(List.of(requester)) - requesterBefore < options.integer("megabytes") / 2.0) {
        Thread.sleep(100);
      }
      execute("ip -n %s link set port0 down", hub);
      Thread.sleep(Duration.ofSeconds(options.integer("outage-s")));
      execute("ip -n %s link set port0 up", hub);
    }
    long roundTrip = 0;
    for (Process worker : workers) {
      roundTrip = Math.max(roundTrip, Long.parseLong(answer(worker)));
    }
    System.out.printf(
        Locale.ROOT,
        "| %s | %.1f | %.1f | %.1f | %d | %.1f / %.1f |%n",
        name,
        (System.nanoTime() - start) / 1e9,
        sent(List.of(requester)) - requesterBefore,
        sent(peers) - allBefore,
        roundTrip,
        processorSeconds(requester) - requesterTime,
        processorSeconds(workers.getFirst()) - workerTime);
  }

  private static double processorSeconds(Process peer) {
    return peer.info().totalCpuDuration().orElseThrow().toMillis() / 1e3;
  }

  private void startPeers() throws Exception {
    addNamespace(hub);
    execute("ip -n %s link add switch up type bridge", hub);
    for (int number = 0; number <= options.integer("workers"); number++) {
      String own = hub + "-" + number;
      String port = "port" + number;
      String address = "10.0.0." + (number + 1);
      addNamespace(own);
      execute("ip -n %s link add %s type veth peer name eth0 netns %s", hub, port, own);
      execute("ip -n %s link set %s master switch up", hub, port);
      execute("ip -n %s address add %s/24 dev eth0", own, address);
      execute("ip -n %s link set eth0 up", own);
      execute("ip -n %s link set lo up", own);
      shape(hub, port);
      shape(own, "eth0");
      List<String> flags = new ArrayList<>(options.list("jvm", flag -> flag));
      flags.add("--enable-native-access=ALL-UNNAMED");
      ProcessBuilder peer =
          ChildJvm.java(
              flags,
              TransferPeer.class,
              address,
              folder.resolve(port).toString(),
              "" + options.integer("delay-ms"));
      peer.command().addAll(0, List.of("ip", "netns", "exec", own));
      peers.add(peer.redirectError(ProcessBuilder.Redirect.INHERIT).start());
    }
  }

  private void shape(String namespace, String device) throws Exception {
    execute(
        "tc -n %s qdisc add dev %s root tbf rate %smbit burst 256k latency 20ms",
        namespace, device, options.integer("megabits"));
  }

  private void addNamespace(String name) throws Exception {
    execute("ip netns add %s", name);
    namespaces.add(name);
  }

  private void cleanUp() {
    try {
      for (Process peer : peers) {
        peer.destroyForcibly().waitFor();
      }
      for (String namespace : namespaces) {
        execute("ip netns delete %s", namespace);
      }
      FileSystemUtils.deleteRecursively(folder);
    } catch (IOException | InterruptedException failed) {
      throw new IllegalStateException(failed);
    }
  }

  /** Megabytes that peers have written to their connections. */
  private static double sent(List<Process> peers) throws IOException {
    long bytes = 0;
    for (Process peer : peers) {
      bytes += Long.parseLong(ask(peer, "sent"));
    }
    return bytes / 1e6;
  }

  private static String ask(Process peer, String command) throws IOException {
    send(peer, command);
    return answer(peer);
  }

  private static void send(Process peer, String command) throws IOException {
    peer.outputWriter(UTF_8).append(command).append('\n').flush();
  }

  private static String answer(Process peer) throws IOException {
    while (true) {
      String line = peer.inputReader(UTF_8).readLine();
      if (line == null) {
        throw new IOException("a peer has ended");
      }
      if (line.startsWith(TransferPeer.ANSWER)) {
        return line.substring(TransferPeer.ANSWER.length());
      }
    }
  }

  @FormatMethod
  private static void execute(String format, Object... values)
      throws IOException, InterruptedException {
    String command = format.formatted(values);
    if (new ProcessBuilder(command.split(" ", -1)).inheritIO().start().waitFor() != 0) {
      throw new IOException(command + " failed");
    }
  }
}
