package io.grapevine.work.command;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.Closeable;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.io.Reader;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * The processes of one run of a command. A command can exit while a background process is still
 * writing its result, as in {@code sort > >(gzip > out.gz)}. So on Linux each run has a session of
 * its own (see setsid(2)), and ends when the last process of that session has exited. A daemon
 * leaves the session, and is not waited for. Elsewhere, a run ends with its first process.
 */
final class CommandProcesses {
  /**
   * The time between SIGTERM and SIGKILL. It must be shorter than the grace period of an
   * interrupted handler.
   */
  private static final Duration STOP_GRACE = Duration.ofSeconds(4);

  private static final Duration POLL_INTERVAL = Duration.ofMillis(20);
  private static final Path PROC = Path.of("/proc");

  private static final boolean HAS_SESSIONS =
      Files.exists(PROC.resolve("self/stat"))
          && Stream.of("setsid", "setpriv", "cat").allMatch(CommandHandler::isProgram);

  private static final Optional<Libc> LIBC = HAS_SESSIONS ? Libc.link() : Optional.empty();

  private final Process first;
  private final Reader log;

  /** Closing this ends a pending read of the log. */
  private final Closeable logSource;

  private record Member(long pid, String name) {}

  private CommandProcesses(Process first, Reader log, Closeable logSource) {
    this.first = first;
    this.log = log;
    this.logSource = logSource;
  }

  /**
   * Starts a command. Its log is its stdout if the error stream is merged into that, and otherwise
   * its stderr.
   */
  static CommandProcesses start(ProcessBuilder command) throws IOException {
    if (!HAS_SESSIONS) {
      Process first = command.start();
      Reader log =
          command.redirectErrorStream() ? first.inputReader(UTF_8) : first.errorReader(UTF_8);
      return new CommandProcesses(first, log, () -> {});
    }
    // The JDK closes the pipes of a process when it exits, so a background process would die of
    // SIGPIPE when it logs. A pipe that the JDK does not own stays open until its last writer has
    // closed it.
    return LIBC.isPresent() ? startWithOwnPipe(command, LIBC.get()) : startWithRelay(command);
  }

  private static CommandProcesses startWithOwnPipe(ProcessBuilder command, Libc libc)
      throws IOException {
    // Java cannot use a raw file descriptor, so both ends are opened again through /proc.
    Libc.Pipe pipe = libc.pipe();
    try {
      FileChannel source = FileChannel.open(PROC.resolve("self/fd/" + pipe.readEnd()));
      try {
        Process first = startInSession(command, PROC.resolve("self/fd/" + pipe.writeEnd()));
        return new CommandProcesses(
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
  private static CommandProcesses startWithRelay(ProcessBuilder command) throws IOException {
    Process relay = new ProcessBuilder(inNewSession(List.of("cat"))).start();
    try (OutputStream _ = relay.getOutputStream()) {
      Process first = startInSession(command, PROC.resolve(relay.pid() + "/fd/0"));
      return new CommandProcesses(
          first, relay.inputReader(UTF_8), () -> relay.toHandle().destroyForcibly());
    }
  }

  private static Process startInSession(ProcessBuilder command, Path log) throws IOException {
    command.command(inNewSession(command.command()));
    return command.redirectErrorStream()
        ? command.redirectOutput(log.toFile()).start()
        : command.redirectError(log.toFile()).start();
  }

  /** Ctrl+C then reaches only the peer, and the program is killed if the peer dies. */
  private static List<String> inNewSession(List<String> program) {
    return Stream.concat(
            Stream.of("setsid", "setpriv", "--pdeathsig", "KILL", "--"), program.stream())
        .toList();
  }

  Reader log() {
    return log;
  }

  /**
   * Returns the exit code of the first process. If that is 0, waits for the other processes too.
   *
   * @param waitingFor gets the name of a background process before the wait for it
   */
  int waitFor(Consumer<String> waitingFor) throws IOException, InterruptedException {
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
  void closeLog() throws IOException {
    logSource.close();
  }

  /** Sends SIGTERM to all processes, and SIGKILL once the first has exited or its time is up. */
  void stop() throws IOException, InterruptedException {
    List<ProcessHandle> all = all();
    all.forEach(ProcessHandle::destroy);
    try {
      var _ = first.waitFor(STOP_GRACE);
    } finally {
      Stream.concat(all.stream(), all().stream()).forEach(ProcessHandle::destroyForcibly);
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
          if (LIBC.isEmpty() || !LIBC.get().isInOtherSession(pid, first.pid())) {
            member(pid).ifPresent(members::add);
          }
        }
      }
    }
    return members;
  }

  /** Returns a process if it is in this session and no zombie. The format is proc_pid_stat(5). */
  private Optional<Member> member(long pid) {
    String stat;
    // Unlike a channel, this stream does not fail when the thread is interrupted.
    try (InputStream in = new FileInputStream(PROC + "/" + pid + "/stat")) {
      stat = new String(in.readAllBytes(), ISO_8859_1);
    } catch (IOException _) {
      return Optional.empty(); // The process has exited.
    }
    int endOfName = stat.lastIndexOf(')');
    String[] fields = stat.substring(endOfName + 2).split(" ", 5); // state, parent, group, session
    return !fields[0].equals("Z") && Long.parseLong(fields[3]) == first.pid()
        ? Optional.of(new Member(pid, stat.substring(stat.indexOf('(') + 1, endOfName)))
        : Optional.empty();
  }
}
