package io.grapevine.run.worker;

import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * All processes of one run, found by a mark. A process can leave its parent, its session and its
 * variables. But it inherits its limits, so the mark is a random value of the limit for file locks,
 * which Linux does not enforce. The {@link Sandbox} forbids changing it.
 */
record Processes(long mark) {
  static final int RLIMIT_LOCKS = 10;

  private static final Path PROC = Path.of("/proc");

  /** A process in a stuck driver or disk does not end, even after SIGKILL. */
  private static final Duration KILL_LIMIT = Duration.ofSeconds(5);

  private static final AtomicReference<Scan> LATEST = new AtomicReference<>();

  /** The ids of all marked processes, by mark. */
  private record Scan(long atNanos, Map<Long, List<Integer>> ids) {}

  /** A new mark, which no process has yet. */
  static Processes create() {
    return new Processes(new SecureRandom().nextLong(1L << 40, 1L << 59));
  }

  /** Marks a process, and so all that it starts from now on. */
  void add(int process) throws IOException {
    try (Arena memory = Arena.ofConfined()) {
      long limit = memory.allocateFrom(JAVA_LONG, mark, mark).address();
      Linux.require("prlimit", process, RLIMIT_LOCKS, limit, 0);
    }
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
  boolean end(Duration grace) {
    boolean isKilled = false;
    List<Integer> left = ids(Duration.ZERO);
    left.forEach(Signal.TERM::sendTo);
    boolean isInterrupted = false;
    long start = System.nanoTime();
    for (long pause = 2; !left.isEmpty(); pause = Math.min(2 * pause, 100)) {
      isInterrupted |= Thread.interrupted();
      LockSupport.parkNanos(pause * 1_000_000);
      Duration overdue = Duration.ofNanos(System.nanoTime() - start).minus(grace);
      left = ids(Duration.ZERO);
      if (overdue.isPositive()) {
        isKilled |= !left.isEmpty();
        left.forEach(Signal.KILL::sendTo);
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

  /** Whether the processes together use more memory than this, without files that they map. */
  boolean useMoreThan(long bytes) {
    List<Integer> ids = ids(Duration.ofSeconds(1));
    // The first sum is cheap, but counts what forked processes share several times.
    return sum(ids, "status", "RssAnon", "RssShmem") > bytes
        && sum(ids, "smaps_rollup", "Pss_Anon", "Pss_Shmem") > bytes;
  }

  /** The id of this start of the system. */
  static String boot() {
    return read(PROC.resolve("sys/kernel/random/boot_id"));
  }

  /** The memory of the machine, in bytes. */
  static long memory() {
    return bytes(read(PROC.resolve("meminfo")), "MemTotal");
  }

  /** Whether less than a twentieth of the machine's memory is available. */
  static boolean isMemoryShort() {
    String memory = read(PROC.resolve("meminfo"));
    return bytes(memory, "MemAvailable") < bytes(memory, "MemTotal") / 20;
  }

  private static long sum(List<Integer> ids, String file, String own, String shared) {
    return ids.stream()
        .map(process -> read(PROC.resolve(process + "/" + file)))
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
          Arrays.stream(Objects.requireNonNull(PROC.toFile().list()))
              .filter(name -> Character.isDigit(name.charAt(0)))
              .map(Integer::valueOf)
              .collect(Collectors.groupingBy(Processes::markOf));
      scan = new Scan(System.nanoTime(), ids);
      LATEST.set(scan);
    }
    return scan.ids().getOrDefault(mark, List.of()).stream().filter(Processes::runs).toList();
  }

  /** Each end of a command asks for all processes, and /proc/PID/limits is slow for that. */
  private static long markOf(int process) {
    try (Arena memory = Arena.ofConfined()) {
      MemorySegment limit = memory.allocate(JAVA_LONG, 2);
      Linux.call("prlimit", process, RLIMIT_LOCKS, 0, limit.address());
      return limit.getAtIndex(JAVA_LONG, 1);
    }
  }

  /** False if the process has ended and only waits for its parent. */
  private static boolean runs(int process) {
    // A process whose first thread has ended looks like a zombie, too.
    String status = read(PROC.resolve(process + "/status"));
    return !(status.contains("\nState:\tZ") && status.contains("\nThreads:\t1\n"));
  }

  /** An interrupt would close a channel, but not this stream. */
  private static String read(Path file) {
    try (InputStream in = new FileInputStream(file.toFile())) {
      return new String(in.readAllBytes(), UTF_8);
    } catch (IOException ended) {
      return "";
    }
  }
}
