package io.grapevine.os;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.Closeable;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.io.Reader;
import java.lang.ProcessBuilder.Redirect;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * The processes of one run of a command, or of one slot. On Linux they have a session of their own
 * (see setsid(2)), by which they are found to be awaited or killed. A command can exit while a
 * background process is still writing its result, as in {@code sort > >(gzip > out.gz)}, so its run
 * ends with the last process of the session. A daemon leaves the session, and is not waited for.
 * Elsewhere, a run ends with its first process.
 */
public final class ProcessSession {
  /**
   * The time between SIGTERM and SIGKILL. It must be shorter than the grace period of an
   * interrupted handler.
   */
  private static final Duration STOP_GRACE = Duration.ofSeconds(4);

  private static final Duration POLL_INTERVAL = Duration.ofMillis(20);
  private static final Path PROC = Path.of("/proc");

  private static final boolean HAS_SESSIONS =
      Files.exists(PROC.resolve("self/stat"))
          && Stream.of("setsid", "setpriv", "cat").allMatch(ProgramPath::has);

  private static final Optional<Libc> LIBC = HAS_SESSIONS ? Libc.link() : Optional.empty();

  /**
   * Waits for the end of its input, which is the end of this process, however that comes. It then
   * interrupts the process group $0, and kills its session within five seconds.
   */
  private static final String WATCHDOG =
      """
      trap '' HUP INT TERM
      read -r line
      kill -s INT -- "-$0"
      tries=50
      while kill -0 "$0" && [ $((tries -= 1)) -gt 0 ]; do sleep 0.1; done
      kill -s KILL -- "-$0"
      for status in /proc/[0-9]*/stat; do
        read -r line <"$status" && set -- ${line##*) } && [ "$4" = "$0" ] && kill -s KILL "${line%% *}"
      done
      """;

  private final Process first;
  private final Reader log;

  /** Closing this ends a pending read of the log. */
  private final Closeable logSource;

  /** The first process's own session, and those that {@link #includeDescendants} has added. */
  private final Set<Long> sessions = ConcurrentHashMap.newKeySet();

  /**
   * @param startTicks the start time, in hundredths of a second since the machine's boot
   */
  private record Member(long pid, String name, long session, long startTicks) {}

  private ProcessSession(Process first, Reader log, Closeable logSource) {
    this.first = first;
    this.log = log;
    this.logSource = logSource;
    sessions.add(first.pid());
  }

  /**
   * Starts a command, which is killed if the calling thread ends or this process dies. Its log is
   * its stdout if the error stream is merged into that, and otherwise its stderr.
   */
  public static ProcessSession start(ProcessBuilder command) throws IOException {
    return open(command.command(inNewSession(diesWithThread(command.command()))));
  }

  /**
   * Starts a program that outlives the calling thread. If this process dies, the program gets
   * SIGINT and five seconds to exit. Without setsid(1), it has to start a process group itself.
   */
  public static ProcessSession startLasting(ProcessBuilder command) throws IOException {
    ProcessSession session = open(command.command(inNewSession(command.command())));
    try {
      String pid = Long.toString(session.first.pid());
      Process watchdog = quiet(inNewSession(List.of("/bin/sh", "-c", WATCHDOG, pid))).start();
      var _ = session.first.onExit().thenRun(watchdog::destroyForcibly);
      return session;
    } catch (IOException failed) {
      session.kill();
      session.closeLog();
      throw failed;
    }
  }

  /** Whether this system has what it takes to give processes a session. */
  public static boolean isSupported() {
    return HAS_SESSIONS;
  }

  private static ProcessBuilder quiet(List<String> command) {
    return new ProcessBuilder(command)
        .redirectOutput(Redirect.DISCARD)
        .redirectError(Redirect.DISCARD);
  }

  private static ProcessSession open(ProcessBuilder command) throws IOException {
    if (!HAS_SESSIONS) {
      Process first = command.start();
      Reader log =
          command.redirectErrorStream() ? first.inputReader(UTF_8) : first.errorReader(UTF_8);
      return new ProcessSession(first, log, () -> {});
    }
    // The JDK closes the pipes of a process when it exits, so a background process would die of
    // SIGPIPE when it logs. A pipe that the JDK does not own stays open until its last writer has
    // closed it.
    return LIBC.isPresent() ? startWithOwnPipe(command, LIBC.get()) : startWithRelay(command);
  }

  private static ProcessSession startWithOwnPipe(ProcessBuilder command, Libc libc)
      throws IOException {
    // Java cannot use a raw file descriptor, so both ends are opened again through /proc.
    Libc.Pipe pipe = libc.pipe();
    try {
      FileChannel source = FileChannel.open(PROC.resolve("self/fd/" + pipe.readEnd()));
      try {
        Process first = startWithLog(command, PROC.resolve("self/fd/" + pipe.writeEnd()));
        return new ProcessSession(
            first, new InputStreamReader(Channels.newInputStream(source), UTF_8), source);
      } catch (IOException failed) {
        source.close();
        throw failed;
      }
    } finally {
      libc.close(pipe);
    }
  }

  /** Uses the pipe into {@code cat}, which costs a second process. */
  private static ProcessSession startWithRelay(ProcessBuilder command) throws IOException {
    Process relay = new ProcessBuilder(inNewSession(List.of("cat"))).start();
    try (OutputStream _ = relay.getOutputStream()) {
      Process first = startWithLog(command, PROC.resolve(relay.pid() + "/fd/0"));
      return new ProcessSession(
          first, relay.inputReader(UTF_8), () -> relay.toHandle().destroyForcibly());
    }
  }

  private static Process startWithLog(ProcessBuilder command, Path log) throws IOException {
    return command.redirectErrorStream()
        ? command.redirectOutput(log.toFile()).start()
        : command.redirectError(log.toFile()).start();
  }

  /** Ctrl+C then reaches only the peer. */
  private static List<String> inNewSession(List<String> program) {
    return wrapped(program, "setsid");
  }

  private static List<String> diesWithThread(List<String> program) {
    return wrapped(program, "setpriv", "--pdeathsig", "KILL", "--");
  }

  private static List<String> wrapped(List<String> program, String... wrapper) {
    return HAS_SESSIONS ? Stream.concat(Stream.of(wrapper), program.stream()).toList() : program;
  }

  /** Completes with the exit code of the first process, which is 128 plus any fatal signal. */
  public CompletableFuture<Integer> onExit() {
    return first.onExit().thenApply(Process::exitValue);
  }

  public Reader log() {
    return log;
  }

  /**
   * Returns the exit code of the first process. If that is 0, waits for the other processes too.
   *
   * @param waitingFor gets the name of a background process before the wait for it
   */
  public int waitFor(Consumer<String> waitingFor) throws IOException, InterruptedException {
    first.getOutputStream().close();
    int exitCode = first.waitFor();
    if (exitCode != 0) {
      return exitCode;
    }
    for (List<Member> left = members(); !left.isEmpty(); left = members()) {
      waitingFor.accept(left.getFirst().name());
      while (member(left.getFirst().pid()).isPresent()) {
        Thread.sleep(POLL_INTERVAL);
      }
    }
    return 0;
  }

  /** Closes the log, which a daemon might otherwise keep open forever. */
  public void closeLog() throws IOException {
    logSource.close();
  }

  /** Sends SIGTERM to all processes, and SIGKILL once the first has exited or its time is up. */
  public void stop() throws IOException, InterruptedException {
    List<ProcessHandle> all = all();
    all.forEach(ProcessHandle::destroy);
    try {
      var _ = first.waitFor(STOP_GRACE);
    } finally {
      Stream.concat(all.stream(), all().stream()).forEach(ProcessHandle::destroyForcibly);
    }
  }

  /** Sends a signal such as INT to the first process, or to its whole process group. */
  public void signal(String name, boolean toGroup) throws IOException {
    // The JDK can send only TERM and KILL, and to no group.
    String target = (toGroup ? "-" : "") + first.pid();
    var _ =
        quiet(List.of("/bin/sh", "-c", "kill -s $0 -- $1", name, target)).start().onExit().join();
  }

  /**
   * Adds the sessions that descendants have started to those that {@link #kill} ends. Call it
   * before an interrupt, which may orphan them.
   */
  public void includeDescendants() throws IOException {
    all().stream()
        .flatMap(ProcessHandle::descendants)
        .flatMap(it -> status(it.pid()).stream())
        .forEach(it -> sessions.add(it.session()));
  }

  /** Whether any process besides the first is younger than this. It is false without /proc. */
  public boolean hasProcessYoungerThan(Duration age) throws IOException {
    if (!HAS_SESSIONS) {
      return false;
    }
    String uptime = read(PROC + "/uptime").split(" ", 2)[0];
    // Subtract one tick, because both times are rounded.
    long since = Math.round(100 * Double.parseDouble(uptime)) - age.toMillis() / 10 - 1;
    return all().stream()
        .flatMap(it -> status(it.pid()).stream())
        .anyMatch(it -> it.pid() != first.pid() && it.startTicks() >= since);
  }

  /** Sends SIGKILL to all processes, including those that they start meanwhile. */
  public void kill() throws IOException {
    if (!HAS_SESSIONS) {
      signal("KILL", true);
    }
    Set<ProcessHandle> killed = new HashSet<>();
    for (List<ProcessHandle> left = all(); killed.addAll(left); left = all()) {
      left.forEach(ProcessHandle::destroyForcibly);
    }
  }

  private List<ProcessHandle> all() throws IOException {
    // Finding descendants reads the status of every process, and one that has exited has none.
    Stream<ProcessHandle> descendants = first.isAlive() ? first.descendants() : Stream.empty();
    return Stream.concat(
            Stream.concat(Stream.of(first.toHandle()), descendants),
            members().stream().flatMap(member -> ProcessHandle.of(member.pid()).stream()))
        .distinct()
        .toList();
  }

  private List<Member> members() throws IOException {
    List<Member> members = new ArrayList<>();
    if (HAS_SESSIONS) {
      // Check each process while listing, so that one which forks and exits cannot hide its child.
      try (DirectoryStream<Path> processes = Files.newDirectoryStream(PROC, "[0-9]*")) {
        for (Path process : processes) {
          int pid = Integer.parseInt(process.toFile().getName());
          // One system call rules out most processes, and costs far less than reading their status.
          if (LIBC.isEmpty() || !LIBC.get().isInOtherSession(pid, sessions)) {
            member(pid).ifPresent(members::add);
          }
        }
      }
    }
    return members;
  }

  private Optional<Member> member(long pid) {
    return status(pid).filter(it -> sessions.contains(it.session()));
  }

  /** Returns empty for a process that has exited. The format is proc_pid_stat(5). */
  private static Optional<Member> status(long pid) {
    String stat;
    try {
      stat = read(PROC + "/" + pid + "/stat");
    } catch (IOException _) {
      return Optional.empty();
    }
    int endOfName = stat.lastIndexOf(')');
    String name = stat.substring(stat.indexOf('(') + 1, endOfName);
    String[] fields = stat.substring(endOfName + 2).split(" ", 21); // state, parent, group, session
    return fields[0].equals("Z")
        ? Optional.empty()
        : Optional.of(new Member(pid, name, Long.parseLong(fields[3]), Long.parseLong(fields[19])));
  }

  /** Unlike a channel, this does not fail when the thread is interrupted. */
  private static String read(String file) throws IOException {
    try (InputStream in = new FileInputStream(file)) {
      return new String(in.readAllBytes(), ISO_8859_1);
    }
  }
}
