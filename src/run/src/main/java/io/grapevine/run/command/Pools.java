package io.grapevine.run.command;

import io.grapevine.cli.client.CommandException;
import io.grapevine.cli.client.PeerClient;
import io.grapevine.cli.client.PeerException;
import io.grapevine.cli.client.Terminal;
import io.grapevine.cli.client.UsageException;
import io.grapevine.cli.client.Words;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import tools.jackson.databind.JsonNode;

/**
 * Shows and ends the pools of the Python package. A pool has no record on the disk: it is the open
 * jobs with the labels {@code from=python} and {@code pool=ID}, one for each worker.
 */
record Pools(Terminal terminal, PeerClient peer) {
  /** In the order in which a job passes them, so that none is missed between two calls. */
  private static final List<String> OPEN = List.of("QUEUED", "SOLICITING", "DIALING", "RUNNING");

  private static final int CANCEL_TRIES = 100;
  private static final long CANCEL_PAUSE_MILLIS = 200;

  /**
   * One pool.
   *
   * @param jobs its open jobs, the oldest first; never empty
   */
  record Pool(String id, List<JsonNode> jobs) {
    /** Groups open jobs into pools, the oldest first. */
    static List<Pool> of(Collection<JsonNode> jobs) {
      Map<String, List<JsonNode>> byId = new LinkedHashMap<>();
      for (JsonNode job : jobs.stream().sorted(Comparator.comparing(Pool::submittedAt)).toList()) {
        job.at("/labels/pool")
            .stringValueOpt()
            .ifPresent(id -> byId.computeIfAbsent(id, _ -> new ArrayList<>()).add(job));
      }
      return byId.entrySet().stream().map(it -> new Pool(it.getKey(), it.getValue())).toList();
    }

    private static Instant submittedAt(JsonNode job) {
      return Instant.parse(job.path("submittedAt").asString());
    }

    /** The script or notebook. */
    String name() {
      return jobs.getFirst().at("/labels/name").asString("python");
    }

    Instant startedAt() {
      return submittedAt(jobs.getFirst()).truncatedTo(ChronoUnit.SECONDS);
    }

    /** The number of running workers on each machine. */
    Map<String, Integer> machines() {
      Map<String, Integer> machines = new TreeMap<>();
      for (JsonNode job : jobs) {
        if (job.path("status").asString().equals("RUNNING")) {
          String machine =
              job.path("workerName").stringValueOpt().orElse(job.path("worker").asString(""));
          machines.merge(machine, 1, Integer::sum);
        }
      }
      return machines;
    }

    int workers() {
      return machines().values().stream().mapToInt(count -> count).sum();
    }

    int waiting() {
      return jobs.size() - workers();
    }

    /** Such as "3 workers on box (2), nas (1); 1 more waiting for a slot". */
    String state() {
      if (workers() == 0) {
        return "waits for a slot";
      }
      List<String> places = new ArrayList<>();
      machines().forEach((machine, count) -> places.add(machine + " (" + count + ")"));
      String more = waiting() == 0 ? "" : "; " + waiting() + " more waiting for a slot";
      return Words.count(workers(), "worker") + " on " + Words.some(places) + more;
    }
  }

  /** Whether an operand is meant as the id of a pool rather than the number of a run. */
  static boolean isId(String word) {
    return word.startsWith("py-");
  }

  /** Prints the open pools, and returns whether there is any. A peer that is off has none. */
  boolean print() {
    List<Pool> pools = List.of();
    try {
      pools = list();
    } catch (IOException failed) {
      boolean isOff = failed instanceof PeerException it && it.status() == PeerException.NO_ANSWER;
      if (!isOff) {
        terminal.say("Python's pools are not listed. " + CommandException.explain(failed));
      }
    }
    if (!pools.isEmpty()) {
      terminal.out().println(row("POOL", "AGE", "PROGRAM", "STATE"));
    }
    for (Pool pool : pools) {
      long age = Math.max(0, Duration.between(pool.startedAt(), Instant.now()).toSeconds());
      terminal.out().println(row(pool.id(), Words.time((double) age), pool.name(), pool.state()));
      printJson(pool, "open");
    }
    return !pools.isEmpty();
  }

  private static String row(String id, String age, String name, String state) {
    String row = "%-11s %-12s %-24s  %s".formatted(id, age, name, state);
    return Terminal.printable(row.replace('\n', ' '));
  }

  private void printJson(Pool pool, String status) {
    terminal
        .json()
        .line("pool")
        .with("id", pool.id())
        .with("status", status)
        .with("name", pool.name())
        .with("startedAt", pool.startedAt())
        .with("workers", pool.workers())
        .with("waiting", pool.waiting())
        .with("machines", pool.machines())
        .print();
  }

  /**
   * Cancels the jobs of a pool until none is left, since it may start a worker before it notices.
   *
   * @throws UsageException if there is no such pool
   * @throws CommandException if it still has a worker after 20 seconds
   */
  void cancel(String id) throws IOException {
    Optional<Pool> left = find(id);
    if (left.isEmpty()) {
      throw new UsageException(
          "There is no pool %s. The pools are listed by: grapevine jobs".formatted(id));
    }
    Pool pool = left.get();
    for (int tries = 0; left.isPresent(); tries++) {
      if (tries == CANCEL_TRIES) {
        throw new CommandException(
            "The pool %s still has workers. End %s, or try again.".formatted(id, pool.name()));
      }
      // The youngest jobs go first, or one that waits would start in the slot of an older one.
      for (JsonNode job : left.get().jobs().reversed()) {
        cancelJob(job.path("id").asString());
      }
      RunFollower.pause(CANCEL_PAUSE_MILLIS);
      left = find(id);
    }
    terminal.say("the pool %s of %s is cancelled".formatted(id, Terminal.printable(pool.name())));
    printJson(pool, "cancelled");
  }

  private void cancelJob(String job) throws IOException {
    try {
      peer.call("POST", "/api/v1/jobs/" + job + "/cancel?signal=NONE");
    } catch (PeerException refused) {
      boolean hasEnded = refused.status() == 409;
      if (!hasEnded) {
        throw refused;
      }
    }
  }

  private Optional<Pool> find(String id) throws IOException {
    return list().stream().filter(pool -> pool.id().equals(id)).findAny();
  }

  /** Reads at most 1 000 jobs of each status. */
  private List<Pool> list() throws IOException {
    Map<String, JsonNode> jobs = new LinkedHashMap<>();
    for (String status : OPEN) {
      String path = "/api/v1/jobs?type=run&label=from%3Dpython&limit=1000&status=" + status;
      for (JsonNode job : peer.call("GET", path).path("items")) {
        jobs.put(job.path("id").asString(), job);
      }
    }
    return Pool.of(jobs.values());
  }
}
