package io.grapevine.run.supervisor;

import io.grapevine.run.system.Linux;
import io.grapevine.run.system.Signal;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The processes that have the terminal of a command as their controlling terminal.
 *
 * @param leader the first of them, whose id is that of the session
 * @param foreground the process group that gets the signals of keys
 */
record TerminalSession(int leader, int foreground) {
  private static final Pattern IGNORED = Pattern.compile("(?m)^SigIgn:\\s+\\w*(\\w{8})$");

  /** SIGTSTP and SIGTTOU, which a shell ignores while it controls jobs. */
  private static final long JOB_CONTROL = 1 << (20 - 1) | 1 << (22 - 1);

  /** Some fields of {@code /proc/PID/stat}. */
  private record Stat(int id, int session, int foreground, long startTicks) {
    static Stream<Stat> of(int id) {
      String text = Linux.read(Path.of("/proc/" + id + "/stat"));
      // The name of the program comes before, and may have any characters.
      String[] fields = text.substring(text.lastIndexOf(')') + 1).strip().split(" ", -1);
      return fields.length < 20
          ? Stream.empty()
          : Stream.of(
              new Stat(
                  id,
                  Integer.parseInt(fields[3]),
                  Integer.parseInt(fields[5]),
                  Long.parseLong(fields[19])));
    }
  }

  /** The oldest session that one of these processes leads, among those with a terminal. */
  static Optional<TerminalSession> among(IntStream processes) {
    return processes
        .boxed()
        .flatMap(Stat::of)
        .filter(process -> process.id() == process.session() && process.foreground() > 0)
        .min(Comparator.comparingLong(Stat::startTicks).thenComparingInt(Stat::id))
        .map(leader -> new TerminalSession(leader.id(), leader.foreground()));
  }

  /** Whether an interactive shell is among the processes. */
  boolean hasJobControl() {
    return shells().findAny().isPresent();
  }

  private IntStream shells() {
    return Processes.allIds().filter(id -> Linux.call("getsid", id) == leader && controlsJobs(id));
  }

  private static boolean controlsJobs(int process) {
    Matcher ignored = IGNORED.matcher(Linux.read(Path.of("/proc/" + process + "/status")));
    return ignored.find() && (Long.parseLong(ignored.group(1), 16) & JOB_CONTROL) == JOB_CONTROL;
  }

  /** Sends a signal to the foreground. A shell ignores SIGTERM, so it gets SIGHUP as well. */
  boolean signal(Signal signal) {
    boolean isSent = hasForeground() && signal.sendToGroup(foreground);
    if (signal == Signal.TERM) {
      shells().forEach(Signal.HUP::sendTo);
    }
    return isSent;
  }

  /** A terminal keeps the number of a group that has ended, and any program may get that number. */
  private boolean hasForeground() {
    return Processes.allIds()
        .anyMatch(
            id -> Linux.call("getpgid", id) == foreground && Linux.call("getsid", id) == leader);
  }
}
