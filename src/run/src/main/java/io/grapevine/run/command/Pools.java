package io.grapevine.run.command;

import io.grapevine.cli.client.CommandException;
import io.grapevine.cli.client.Terminal;
import io.grapevine.cli.client.UsageException;
import io.grapevine.cli.client.Words;
import io.grapevine.cli.commands.Command;
import io.grapevine.coordination.Caller;
import io.grapevine.coordination.JobQuery;
import io.grapevine.files.Tree;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.job.JobStatus;
import io.grapevine.job.data.BlobId;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.run.receive.PoolLanding;
import io.grapevine.run.request.Items;
import io.grapevine.run.result.RunResult;
import io.grapevine.run.sandbox.Lending;
import io.grapevine.run.send.ProjectFiles;
import io.grapevine.run.socket.Session;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import tools.jackson.databind.JsonNode;

/**
 * Shows and ends the pools of the Python package. A pool is not stored: it is the open jobs with
 * the labels {@code from=python} and {@code pool=ID}, one for each worker.
 */
record Pools(Call call) {
  private static final Set<JobStatus> OPEN =
      EnumSet.of(JobStatus.QUEUED, JobStatus.SOLICITING, JobStatus.DIALING, JobStatus.RUNNING);
  private static final int JOBS_MAX = 1000;
  private static final int CANCEL_TRIES = 100;
  private static final long CANCEL_PAUSE_NANOS = 200_000_000;

  /**
   * One pool.
   *
   * @param name of the script or notebook
   * @param machines the number of running workers on each machine
   * @param waiting the number of its jobs that have no slot
   */
  record Pool(
      String id, String name, Instant startedAt, Map<String, Integer> machines, int waiting) {
    int workers() {
      return machines.values().stream().mapToInt(count -> count).sum();
    }

    /** Such as "3 workers on box (2), nas (1); 1 more waiting for a slot". */
    String state() {
      if (workers() == 0) {
        return "waits for a slot";
      }
      List<String> places = new ArrayList<>();
      machines.forEach((machine, count) -> places.add(machine + " (" + count + ")"));
      return Words.count(workers(), "worker")
          + " on "
          + Words.some(places)
          + (waiting == 0 ? "" : "; " + waiting + " more waiting for a slot");
    }
  }

  /** Whether an operand is meant as the id of a pool rather than the number of a run. */
  static boolean isId(String word) {
    return word.startsWith("py-");
  }

  /** The open jobs with these labels besides {@code from=python}, the youngest first. */
  private List<Job> jobs(Map<String, String> more) {
    Map<String, String> labels = new HashMap<>(more);
    labels.put("from", "python");
    return call.jobs()
        .journal()
        .list(
            new JobQuery(
                OPEN,
                null,
                Lending.TYPE,
                labels,
                null,
                null,
                null,
                null,
                JOBS_MAX,
                new JobQuery.Scope.Jobs(),
                Caller.ADMINISTRATOR,
                null,
                null))
        .jobs();
  }

  private Pool describe(List<Job> youngestFirst) {
    Job oldest = youngestFirst.getLast();
    Map<String, String> labels = oldest.spec().options().labels();
    List<PeerId> workers =
        youngestFirst.stream()
            .filter(job -> job.status() == JobStatus.RUNNING)
            .map(Job::worker)
            .toList();
    Map<String, Integer> machines = new TreeMap<>();
    workers.forEach(worker -> machines.merge(call.machines().name(worker), 1, Integer::sum));
    return new Pool(
        labels.getOrDefault("pool", ""),
        labels.getOrDefault("name", "python"),
        oldest.submittedAt().truncatedTo(ChronoUnit.SECONDS),
        machines,
        youngestFirst.size() - workers.size());
  }

  /** Prints the open pools, the oldest first, and returns whether there is any. */
  boolean print() {
    List<Pool> pools =
        jobs(Map.of()).stream()
            .collect(
                Collectors.groupingBy(
                    job -> job.spec().options().labels().getOrDefault("pool", "")))
            .values()
            .stream()
            .map(this::describe)
            .filter(pool -> !pool.id().isEmpty())
            .sorted(Comparator.comparing(Pool::startedAt))
            .toList();
    if (!pools.isEmpty()) {
      call.terminal().out().println(row("POOL", "AGE", "PROGRAM", "STATE"));
    }
    for (Pool pool : pools) {
      long age = Math.max(0, Duration.between(pool.startedAt(), Instant.now()).toSeconds());
      call.terminal()
          .out()
          .println(row(pool.id(), Words.time((double) age), pool.name(), pool.state()));
      printJson(pool, "open");
    }
    return !pools.isEmpty();
  }

  private static String row(String id, String age, String name, String state) {
    return Terminal.printable(
        "%-11s %-12s %-24s  %s".formatted(id, age, name, state).replace('\n', ' '));
  }

  private void printJson(Pool pool, String status) {
    call.terminal()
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
   * Cancels a pool.
   *
   * @throws UsageException if there is no such pool
   * @throws CommandException if it still has a worker after 20 seconds
   */
  void cancel(String id) throws IOException {
    List<Job> jobs = jobs(Map.of("pool", id));
    if (jobs.isEmpty()) {
      throw new UsageException(
          "There is no pool %s. The pools are listed by: grapevine jobs".formatted(id));
    }
    Pool pool = describe(jobs);
    if (!cancelAll(id)) {
      throw new CommandException(
          "The pool %s still has workers. End %s, or try again.".formatted(id, pool.name()));
    }
    call.terminal().say("the pool %s of %s is cancelled".formatted(id, pool.name()));
    printJson(pool, "cancelled");
  }

  /** Repeats until no job is left, since a pool may start a worker before it notices. */
  private boolean cancelAll(String id) {
    for (int tries = 0; tries < CANCEL_TRIES; tries++) {
      List<Job> left = jobs(Map.of("pool", id));
      if (left.isEmpty() && tries > 0) {
        return true;
      }
      // The youngest jobs go first, or one that waits would start in the slot of an older one.
      left.forEach(job -> call.jobs().cancel(job.id(), null));
      LockSupport.parkNanos(CANCEL_PAUSE_NANOS);
    }
    return false;
  }

  /**
   * The internal command {@code --pool ID}, which lasts as long as the pool's process. A worker
   * cannot tell a dead client from a gap in the network, but the system closes this socket when a
   * notebook is killed. If the peer stops first, the client connects again and the pool goes on.
   */
  int hold() {
    Session session = call.session();
    session.bookmark(Bookmark.START.toString());
    while (session.pause(Duration.ofDays(1))) {
      // The pool lives.
    }
    if (!session.isCutOff()) {
      call.arguments().operands().forEach(this::cancelAll);
    }
    return Command.DONE;
  }

  /**
   * The internal command {@code --land NAME TREE NANOS NUMBER JOB}, which the pool calls for each
   * worker that has ended with files. The first three are from its {@code --upload}; TREE is a dash
   * if the project was not sent. It prints the lines of {@link PoolLanding#land} as {@code report}.
   */
  int land() throws IOException {
    List<String> words = call.arguments().operands();
    if (!String.join(" ", words).matches("py-\\w+ \\S+ \\d{1,19} \\d{1,6} \\S+")) {
      throw new UsageException("--land is for the Python package.");
    }
    Job job =
        JobId.parse(words.get(4))
            .flatMap(call.jobs()::find)
            .orElseThrow(() -> new CommandException("Your peer no longer knows the worker's job."));
    JsonNode result =
        call.jobs().result(job).orElseThrow(() -> new CommandException("Its result is lost."));
    Optional<BlobId> tree = BlobId.ofText(words.get(1));
    ProjectFiles files =
        new ProjectFiles(
            call.runs().cache(),
            call.user(),
            call.arguments(),
            new Items(Map.of()),
            call.project(),
            List.of());
    List<String> report =
        new PoolLanding(
                words.getFirst(),
                call.runs().store().poolFolder(words.getFirst()),
                files,
                call.jobs(),
                tree.isPresent() ? Tree.read(call.jobs().store(), tree.get()) : Tree.EMPTY,
                Long.parseLong(words.get(2)))
            .land(Integer.parseInt(words.get(3)), RunResult.of(result), call.user());
    call.terminal().json().line("landed").with("report", report).print();
    return Command.DONE;
  }
}
