package io.grapevine.benchmark;

import io.grapevine.testing.KeyValueOptions;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * The service as a user meets it: fresh processes from the built jar, with their store, and 1 KiB
 * {@code echo} jobs over HTTP with {@code Prefer: wait}. Run with {@code ./mvnw -q -Pbenchmark}.
 *
 * <p>{@code -Dbenchmark.options} takes {@code rounds=}, {@code seconds=} of load, {@code settling=}
 * seconds before the idle figures (timers slow down after 70), {@code workers=4,16}, {@code
 * processes=one,each} (one for all peers, one for each), and any number of variants that take
 * turns, as {@code NAME=[JAR][,JVM OPTION…]}; see {@link ServiceVariant}.
 */
final class ServiceBenchmark {
  private static final Map<String, String> DEFAULTS =
      Map.of(
          "rounds", "1", "seconds", "20", "settling", "3", "processes", "one,each", "workers", "3");
  private static final int FIRST_JOBS = 500;
  private static final int CALLERS = 64;
  private static final Duration IDLE = Duration.ofSeconds(10);

  private ServiceBenchmark() {}

  /** Measures and prints. */
  public static void main(String... arguments) throws Exception {
    Map<Boolean, List<String>> given =
        Arrays.stream(arguments)
            .collect(
                Collectors.partitioningBy(it -> DEFAULTS.containsKey(it.replaceFirst("=.*", ""))));
    KeyValueOptions options =
        KeyValueOptions.parse(DEFAULTS, given.getOrDefault(true, List.of()).toArray(String[]::new));
    List<ServiceVariant> variants =
        given.getOrDefault(false, List.of()).stream().map(ServiceVariant::parse).toList();
    if (variants.isEmpty()) {
      variants = List.of(ServiceVariant.parse("grapevine="));
    }
    Duration load = Duration.ofSeconds(options.integer("seconds"));
    Table table = new Table(variants.stream().map(ServiceVariant::name).toList());
    JobClient.warmUp();
    for (int round = 0; round < options.integer("rounds"); round++) {
      for (String processes : options.list("processes", it -> it)) {
        for (ServiceVariant variant : variants) {
          String scenario = processes.equals("one") ? "one process" : "a process each";
          for (int workers : options.list("workers", Integer::parseInt)) {
            String row = scenario + ", " + workers + " workers";
            measure(
                variant,
                processes.equals("one"),
                workers,
                Duration.ofSeconds(options.integer("settling")),
                load,
                figure -> table.add(row, variant.name(), figure));
          }
        }
      }
    }
    System.out.printf(
        "%d processors, %s%n%n%s",
        Runtime.getRuntime().availableProcessors(), Runtime.version(), table);
    System.exit(0);
  }

  private static void measure(
      ServiceVariant variant,
      boolean oneProcess,
      int workers,
      Duration settling,
      Duration load,
      Consumer<Measurement> figures)
      throws Exception {
    long start = System.nanoTime();
    try (ServiceProcesses service = ServiceProcesses.start(variant, oneProcess, workers)) {
      JobClient client = new JobClient(service.httpPort());
      service.awaitFirstJob(client);
      figures.accept(Measurement.low("start to first job, s", (System.nanoTime() - start) / 1e9));
      firstJobs(service, client, figures);
      idle(service, settling, figures);
      underLoad(service, client, load, figures);
    }
  }

  private static void firstJobs(
      ServiceProcesses service, JobClient client, Consumer<Measurement> figures)
      throws IOException {
    List<Double> millis = new ArrayList<>();
    Duration before = service.cpu();
    long switches = service.contextSwitches();
    long writes = service.writes();
    for (int i = 0; i < FIRST_JOBS; i++) {
      long sent = System.nanoTime();
      client.job();
      millis.add((System.nanoTime() - sent) / 1e6);
    }
    double cpu = service.cpu().minus(before).toMillis();
    millis.sort(null);
    String jobs = "jobs 1–" + FIRST_JOBS + ", ";
    figures.accept(Measurement.low(jobs + "p50 ms", millis.get(FIRST_JOBS / 2)));
    figures.accept(Measurement.low(jobs + "p99 ms", millis.get(FIRST_JOBS * 99 / 100)));
    figures.accept(Measurement.low(jobs + "CPU ms each", cpu / FIRST_JOBS));
    figures.accept(
        Measurement.low(
            jobs + "thread switches each",
            (double) (service.contextSwitches() - switches) / FIRST_JOBS));
    figures.accept(
        Measurement.low(jobs + "writes each", (double) (service.writes() - writes) / FIRST_JOBS));
  }

  private static void idle(
      ServiceProcesses service, Duration settling, Consumer<Measurement> figures)
      throws IOException, InterruptedException {
    Thread.sleep(settling);
    Duration before = service.cpu();
    double wakeUps = service.wakeUpsOfEach();
    Thread.sleep(IDLE);
    figures.accept(
        Measurement.low(
            "idle, wake-ups/s of a process",
            (service.wakeUpsOfEach() - wakeUps) / IDLE.toSeconds()));
    double cpu = service.cpu().minus(before).toMillis();
    figures.accept(Measurement.low("idle, CPU %", 100 * cpu / IDLE.toMillis()));
    figures.accept(Measurement.low("idle, memory MiB", service.residentMebibytes()));
  }

  private static void underLoad(
      ServiceProcesses service, JobClient client, Duration window, Consumer<Measurement> figures)
      throws Exception {
    Duration before = service.cpu();
    Optional<Duration> bystanderBefore = service.bystanderCpu();
    Load.Figures load = Load.run(CALLERS, window, caller -> client.job());
    double cpu = service.cpu().minus(before).toMillis();
    String callers = CALLERS + " callers, ";
    figures.accept(Measurement.high(callers + "jobs/s", load.perSecond()));
    figures.accept(Measurement.low(callers + "p50 ms", load.p50Nanos() / 1e6));
    figures.accept(Measurement.low(callers + "p99 ms", load.p99Nanos() / 1e6));
    figures.accept(
        Measurement.low(callers + "CPU ms each", cpu / load.perSecond() / window.toSeconds()));
    double jobs = load.perSecond() * window.toSeconds();
    bystanderBefore.ifPresent(
        earlier ->
            figures.accept(
                Measurement.low(
                    callers + "CPU ms each at a peer that does other work",
                    service.bystanderCpu().orElseThrow().minus(earlier).toMillis() / jobs)));
    figures.accept(Measurement.low("after load, memory MiB", service.residentMebibytes()));
  }
}
