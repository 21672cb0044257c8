package io.grapevine.run.supervisor;

import static java.lang.foreign.ValueLayout.JAVA_LONG;

import io.grapevine.run.folder.Folders;
import io.grapevine.run.system.Linux;
import io.grapevine.run.system.SeccompFilter;
import io.grapevine.run.system.Signal;
import java.io.File;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntConsumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * All processes of one run on Linux, found by a mark. A process can leave its parent, its session
 * and its variables. But it inherits its resource limits, so the mark is a random value of the
 * limit for file locks, which Linux does not enforce. The {@link SeccompFilter} forbids changing
 * it.
 *
 * @param supervisor the id of the supervising shell and of its process group; 0 before the start
 */
public record Processes(long mark, int supervisor, Optional<Cgroup> cgroup) {

  private static final Path PROC = Path.of("/proc");

  /** A process in a stuck driver or disk does not end, even after SIGKILL. */
  private static final Duration KILL_LIMIT = Duration.ofSeconds(5);

  private static final Pattern LATEST_ID = Pattern.compile(" (\\d{1,9})$");
  private static final int SEARCH_ROUNDS_MAX = 1_000;

  /** With more new ids than this, a listing of all processes is cheaper. */
  private static final int NEW_IDS_MAX = 10_000;

  /** A fork has its id before the new process appears in {@code /proc}. */
  private static final int UNFINISHED_FORKS_MAX = 32;

  private static final AtomicReference<Scan> LATEST = new AtomicReference<>();

  /** The ids of all marked processes, by mark. */
  private record Scan(long atNanos, Map<Long, List<Integer>> ids) {}

  Processes(long mark, int supervisor) {
    this(mark, supervisor, Cgroup.of(Supervisor.nameOf(mark)));
  }

  /** The name of the run for its cgroup, container and sandbox. */
  String name() {
    return Supervisor.nameOf(mark);
  }

  /**
   * Marks a process, and so all that it starts from now on.
   *
   * @param memoryBytes the limit if there is a cgroup; 0 for none
   */
  void add(int process, long memoryBytes) throws IOException {
    try (Arena memory = Arena.ofConfined()) {
      long limit = memory.allocateFrom(JAVA_LONG, mark, mark).address();
      Linux.require("prlimit", process, Linux.RLIMIT_LOCKS, limit, 0);
    }
    // If the machine runs out of memory, the kernel ends a command rather than the peer.
    Linux.write(PROC.resolve(process + "/oom_score_adj"), "1000");
    cgroup.ifPresent(group -> group.add(process, memoryBytes));
  }

  /** The ids of the processes that run now, without this one, which a command could have marked. */
  List<Integer> all() {
    long self = ProcessHandle.current().pid();
    return ids(Duration.ZERO).stream().filter(process -> process != self).toList();
  }

  /** Whether a process group belongs to this run. A command may have forged the number. */
  boolean hasGroup(int group) {
    return contains(group)
        || ids(Duration.ZERO).stream().anyMatch(process -> groupOf(process) == group);
  }

  /** Moves each thread of the run to these CPUs. */
  public void setAffinity(BitSet cpus) {
    for (int process : ids(Duration.ofSeconds(1))) {
      for (File thread : Folders.list(PROC.resolve(process + "/task"))) {
        setAffinity(Integer.parseInt(thread.getName()), cpus);
      }
    }
  }

  /** Moves one thread, and what it starts from now on. If the kernel refuses, it stays. */
  static void setAffinity(int thread, BitSet cpus) {
    try (Arena memory = Arena.ofConfined()) {
      MemorySegment mask = memory.allocateFrom(JAVA_LONG, cpus.toLongArray());
      Linux.call("sched_setaffinity", thread, mask.byteSize(), mask.address());
    }
  }

  /** Whether the kernel has ended the run at the limit of its cgroup. */
  boolean hasRunOutOfMemory() {
    return cgroup.filter(Cgroup::hasRunOutOfMemory).isPresent();
  }

  /** Removes the cgroup of the run, after its processes have ended. */
  void release() {
    cgroup.ifPresent(Cgroup::remove);
    // As the first process of a container, the peer inherits the orphans and has to reap them.
    if (ProcessHandle.current().pid() == 1) {
      marked().forEach(orphan -> Linux.call("waitpid", orphan, 0, /* WNOHANG */ 1));
    }
  }

  /** The processes that have the mark now, with zombies. */
  IntStream marked() {
    return allIds().filter(process -> markOf(process) == mark);
  }

  /** Whether a process runs and has the mark. */
  boolean contains(int process) {
    return markOf(process) == mark && runs(process);
  }

  /**
   * Asks all processes to end, and kills those that are left after a time. Ignores interrupts.
   *
   * @return whether all have ended without being killed
   */
  public boolean end(Duration grace) {
    boolean isKilled = false;
    Set<Integer> left = search(false);
    boolean isAsked = false;
    boolean isInterrupted = false;
    long start = System.nanoTime();
    for (long pause = 2; !left.isEmpty(); pause = Math.min(2 * pause, 100)) {
      isAsked = isAsked || terminate(left);
      isInterrupted |= Thread.interrupted();
      LockSupport.parkNanos(pause * 1_000_000);
      Duration overdue = Duration.ofNanos(System.nanoTime() - start).minus(grace);
      left = search(overdue.isPositive());
      if (overdue.isPositive() && !left.isEmpty()) {
        isKilled = true;
        cgroup.ifPresent(Cgroup::kill);
      }
      if (overdue.compareTo(KILL_LIMIT) > 0) {
        break;
      }
    }
    if (isInterrupted) {
      Thread.currentThread().interrupt();
    }
    return !isKilled;
  }

  /**
   * Sends SIGTERM to whole groups, so that a shell has it before it sees its children die. The
   * group of the supervisor is spared, since it has yet to report how the command ends.
   *
   * @return false if there was no other group, as before the command has its own
   */
  private boolean terminate(Set<Integer> ids) {
    Set<Integer> groups =
        ids.stream().map(Processes::groupOf).collect(Collectors.toCollection(HashSet::new));
    groups.removeAll(List.of(supervisor, /* a process that is gone */ -1));
    groups.forEach(Signal.TERM::sendToGroup);
    return !groups.isEmpty();
  }

  /**
   * Finds the living processes of the run, and maybe some of their threads.
   *
   * <p>A listing of {@code /proc} misses a process that forks and exits in a loop, since its id is
   * gone before it is looked at. But Linux hands ids out in ascending order, and tells the latest.
   * So the search goes on through the ids that were handed out meanwhile, until there is no new
   * one. It catches up because a look is much cheaper than a fork, and a process with a pending
   * SIGKILL cannot complete a fork.
   *
   * @param kill whether each process is killed as soon as it is seen
   */
  private Set<Integer> search(boolean kill) {
    Set<Integer> found = new HashSet<>();
    IntConsumer look =
        id -> {
          if (markOf(id) == mark && (!kill || Signal.KILL.sendTo(id)) && runs(id)) {
            found.add(id);
          }
        };
    int seen = -1;
    for (int round = 0; round < SEARCH_ROUNDS_MAX; round++) {
      int latest = latestId();
      if (latest == seen) {
        break;
      }
      // The ids start again from below when they reach pid_max.
      if (seen < 0 || latest < seen || latest - seen > NEW_IDS_MAX) {
        allIds().forEach(look);
        seen = Math.max(0, latest - UNFINISHED_FORKS_MAX);
      }
      IntStream.rangeClosed(seen + 1, latest).forEach(look);
      seen = latest;
    }
    return found;
  }

  /**
   * Makes sure that no process of the run is left whose id was handed out after a given one. It is
   * the second half of {@link #search}, and costs one system call for each new id of the machine.
   *
   * @return the latest id; empty if there is such a process, or the ids cannot tell
   */
  OptionalInt noneStartedAfter(int id) {
    int seen = id;
    for (int round = 0; round < SEARCH_ROUNDS_MAX; round++) {
      int latest = latestId();
      if (latest <= id || latest < seen || latest - seen > NEW_IDS_MAX) {
        break;
      }
      if (latest == seen) {
        return OptionalInt.of(latest);
      }
      while (seen < latest) {
        if (contains(++seen)) {
          return OptionalInt.empty();
        }
      }
    }
    return OptionalInt.empty();
  }

  /** The last field of {@code /proc/loadavg}; 0 if the system does not tell it. */
  static int latestId() {
    Matcher id = LATEST_ID.matcher(Linux.read(PROC.resolve("loadavg")));
    return id.find() ? Integer.parseInt(id.group(1)) : 0;
  }

  /** The ids of all processes of this machine. */
  static IntStream allIds() {
    return Arrays.stream(Objects.requireNonNull(PROC.toFile().list()))
        .filter(name -> Character.isDigit(name.charAt(0)))
        .mapToInt(Integer::parseInt);
  }

  private static int groupOf(int process) {
    return Linux.call("getpgid", process);
  }

  /** Whether the processes together use more memory than this, without files that they map. */
  boolean useMoreThan(long bytes) {
    List<Integer> ids = ids(Duration.ofSeconds(1));
    // The first sum is cheap, but counts what forked processes share several times.
    return sum(ids, "status", "RssAnon", "RssShmem") > bytes
        && sum(ids, "smaps_rollup", "Pss_Anon", "Pss_Shmem") > bytes;
  }

  /** The id of this start of the system. */
  static String boot() {
    return Linux.read(PROC.resolve("sys/kernel/random/boot_id"));
  }

  /** The memory of the machine, in bytes. */
  static long memory() {
    return bytes(Linux.read(PROC.resolve("meminfo")), "MemTotal");
  }

  /** Whether less than a twentieth of the machine's memory is available. */
  static boolean isMemoryShort() {
    String memory = Linux.read(PROC.resolve("meminfo"));
    return bytes(memory, "MemAvailable") < bytes(memory, "MemTotal") / 20;
  }

  private static long sum(List<Integer> ids, String file, String own, String shared) {
    return ids.stream()
        .map(process -> Linux.read(PROC.resolve(process + "/" + file)))
        .mapToLong(text -> bytes(text, own) + bytes(text, shared))
        .sum();
  }

  private static long bytes(String text, String field) {
    Matcher line = Pattern.compile("(?m)^" + field + ":\\s+(\\d{1,15}) kB").matcher(text);
    return line.find() ? Long.parseLong(line.group(1)) << 10 : 0;
  }

  /** All runs share a scan that is recent enough. */
  private List<Integer> ids(Duration ageMax) {
    Scan scan = LATEST.get();
    if (scan == null || System.nanoTime() - scan.atNanos() >= ageMax.toNanos()) {
      Map<Long, List<Integer>> ids =
          allIds().boxed().collect(Collectors.groupingBy(Processes::markOf));
      scan = new Scan(System.nanoTime(), ids);
      LATEST.set(scan);
    }
    return scan.ids().getOrDefault(mark, List.of()).stream().filter(Processes::runs).toList();
  }

  /** Each end of a command asks for all processes, and /proc/PID/limits is slow for that. */
  private static long markOf(int process) {
    try (Arena memory = Arena.ofConfined()) {
      MemorySegment limit = memory.allocate(JAVA_LONG, 2);
      Linux.call("prlimit", process, Linux.RLIMIT_LOCKS, 0, limit.address());
      return limit.getAtIndex(JAVA_LONG, 1);
    }
  }

  /** False if the process has ended and only waits for its parent. */
  private static boolean runs(int process) {
    // A process whose first thread has ended looks like a zombie, too.
    String status = Linux.read(PROC.resolve(process + "/status"));
    return !(status.contains("\nState:\tZ") && status.contains("\nThreads:\t1\n"));
  }
}
