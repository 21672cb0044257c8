package io.grapevine.run.supervisor;

import io.grapevine.run.console.OutputLog;
import io.grapevine.run.system.InstalledPrograms;
import io.grapevine.run.system.Posix;
import io.grapevine.run.system.Signal;
import io.grapevine.run.terminal.TerminalMode;
import io.grapevine.run.terminal.WindowSize;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;

/**
 * The supervisor on macOS: a shell that leads a new session, and needs only what POSIX defines. The
 * script has to work in bash 3.2, which is {@code /bin/sh} there, and in dash.
 *
 * <pre>
 * sh                   leads the session, and has the terminal if there is one
 * |- cat, cat          copy the output and the errors of the command into files
 * |- cat               copies its input, if it has one
 * '- sh                waits for the command, and writes its exit status
 *    '- the command
 * </pre>
 *
 * <p>A shell without a terminal cannot portably start a process group, so all of these share one. A
 * signal goes to that group, and all but the command ignore it.
 */
final class PosixSupervisor extends Supervisor {
  /**
   * Its arguments are the name of the run, the folder, the kind of input, the directory of the
   * command, the descriptor for its errors, its loader, and the rows and columns of a terminal.
   *
   * <p>The shell starts with the FIFO {@code control} as 4, the FIFO {@code stdin} as 9, and the
   * master of a terminal as 0. The command writes to 6 and 8. On macOS a master has no end of file
   * while the leader of the session lives, so the shell does not wait for that copy.
   */
  private static final String SCRIPT =
      """
      trap '' HUP INT QUIT TERM USR1 USR2 ALRM
      cd "$2" && read -r _ <&4 || exit
      exec 3>>status
      copy() { cat >>"$1"; echo "copy $?" >&3; }
      run() {
        (
          trap - HUP INT QUIT TERM USR1 USR2 ALRM
          echo "group $$" >&3
          exec >&6 2>&"$5" 3>&- 6>&- 8>&-
          cd "$4" || exit
          eval "$6"
          exec "$@"
        )
        echo "exit $?" >&3
      }
      case $3 in
        terminal)
          exec 4<&- 5<&0 </dev/null 6<>terminal
          stty rows "$7" cols "$8" <&6
          stty iutf8 <&6
          (exec 6>&- 9>&-; cat <&5 | copy stdout) &
          cat <&9 >&5 6>&- & keys=$!
          exec 5<&- 9>&-
          run "$@" <&6 8>&1 >/dev/null | copy stderr
          kill -KILL $keys
          exit ;;
        input)
          exec <stdin
          read -r _ <&4 & ;;
      esac
      exec 4<&- 9>&-
      feed() { if [ "$3" = input ]; then cat 6>&- 8>&- | run "$@"; else run "$@"; fi; }
      { feed "$@" 8>&1 >/dev/null | copy stderr 6>&-; } 6>&1 >/dev/null | copy stdout
      """;

  private static final int NICENESS = 10;
  private static final Duration TABLE_AGE_MAX = Duration.ofMillis(900);

  /** The shell exits at once after its last report. Waiting for that saves a call of ps. */
  private static final Duration EXIT_WAIT = Duration.ofMillis(50);

  private static final Pattern MODE_OFF = Pattern.compile("(?<!\\S)-(isig|icanon)\\b");

  /** The id of the shell, of its session and of its group; 0 if there is none. */
  private volatile int leader;

  private volatile Sessions sessions;
  private volatile boolean hasExited;

  /**
   * @param process the shell that an earlier peer has started, or 0. Its id may be that of any
   *     other program by now, so it counts only if it has the name of the run.
   */
  PosixSupervisor(Path folder, long mark, int process) {
    super(folder, mark);
    boolean isOurs =
        process > 0 && Sessions.ps("-ww", "-o", "args=", "-p", "" + process).contains(name);
    leader = isOurs ? process : 0;
    sessions = new Sessions(leader);
  }

  @Override
  public int start(Supervisor.Launch launch) throws IOException {
    createFiles();
    int process = spawn(launch);
    leader = Math.max(0, process);
    sessions = new Sessions(leader);
    hasExited = false;
    if (process == -Posix.E2BIG) {
      refuse(126, "the arguments and variables are too long for this system. Pass fewer.");
    } else if (process < 0) {
      throw new IOException("/bin/sh cannot be started: error " + -process);
    } else {
      Posix.call("setpriority", /* PRIO_PROCESS */ 0, process, NICENESS);
    }
    return leader;
  }

  private int spawn(Supervisor.Launch launch) throws IOException {
    String input =
        launch.terminal().isPresent() ? "terminal" : launch.hasInput() ? "input" : "none";
    List<String> command = new ArrayList<>(List.of("/bin/sh", "-c", SCRIPT, "grapevine", name));
    command.addAll(List.of(folder.toString(), input, launch.directory()));
    command.addAll(List.of(launch.mergesErrors() ? "6" : "8", launch.command().loader()));
    Map<String, String> variables = new TreeMap<>(launch.own());
    variables.putAll(launch.command().parts());
    Map<Integer, Path> fifos = new TreeMap<>();
    fifos.put(4, Posix.createFifo(folder.resolve("control")));
    fifos.put(9, Posix.createFifo(folder.resolve("stdin")));
    if (launch.terminal().isEmpty()) {
      return Posix.spawn(command, variables, -1, fifos);
    }
    WindowSize size = launch.terminal().get().size();
    command.addAll(List.of("" + size.rows(), "" + size.columns()));
    Posix.Master master = Posix.createTerminal();
    try {
      Files.deleteIfExists(folder.resolve(TERMINAL));
      Files.createSymbolicLink(folder.resolve(TERMINAL), master.slave());
      return Posix.spawn(command, variables, master.descriptor(), fifos);
    } finally {
      Posix.call("close", master.descriptor());
    }
  }

  @Override
  synchronized int offer(String fifo, byte[] bytes, int offset, int length) {
    return Posix.offer(folder.resolve(fifo), bytes, offset, length, 0);
  }

  @Override
  void awaitRoom(String fifo) {
    Posix.offer(folder.resolve(fifo), new byte[0], 0, 0, 1000);
  }

  /** Once the shell has exited, its id is not asked for again. */
  @Override
  public synchronized boolean isAlive() {
    if (leader > 0 && !hasExited) {
      Posix.call("waitpid", leader, 0, /* WNOHANG */ 1);
      hasExited = Posix.call("kill", leader, 0) != 0;
    }
    return leader > 0 && !hasExited;
  }

  @Override
  public boolean signal(Signal signal) {
    return awaitRunning() && signal.sendToGroup(leader);
  }

  private boolean awaitRunning() {
    try {
      return awaitStart() && isAlive();
    } catch (IOException ended) {
      return false;
    }
  }

  @Override
  public List<Integer> members() {
    return sessions.members(Duration.ZERO).stream().map(Sessions.Member::id).toList();
  }

  /** Memory that several processes share counts for each of them. */
  @Override
  public boolean usesMoreThan(long bytes) {
    return sessions.members(TABLE_AGE_MAX).stream().mapToLong(Sessions.Member::residentBytes).sum()
        > bytes;
  }

  @Override
  public void maintain(OutputLog output) {
    repeatEndOfInput();
    // This notes new sessions while their parents live.
    sessions.members(TABLE_AGE_MAX);
  }

  @Override
  public boolean end(Duration grace) {
    // Until the command has begun, SIGTERM would be ignored.
    awaitRunning();
    long deadline = System.nanoTime() + EXIT_WAIT.toNanos();
    while (isAlive() && System.nanoTime() - deadline < 0) {
      LockSupport.parkNanos(1_000_000);
    }
    boolean isOrderly = sessions.end(grace, this::isAlive);
    isAlive();
    return isOrderly;
  }

  @Override
  public CommandTerminal terminal(String engine) {
    return new Terminal();
  }

  /** It uses {@code stty}, since {@code ioctl} is variadic and its requests differ by system. */
  private final class Terminal implements CommandTerminal {
    @Override
    public void resize(WindowSize size) throws IOException {
      stty("rows " + size.rows() + " cols " + size.columns());
    }

    @Override
    public TerminalMode mode() throws IOException {
      List<String> off = MODE_OFF.matcher(stty("-a")).results().map(it -> it.group(1)).toList();
      // Only a shell with job control puts another group into the foreground.
      if (off.contains("isig") || foreground() != leader) {
        return TerminalMode.KEYS;
      }
      return off.isEmpty() ? TerminalMode.ORDINARY : TerminalMode.INTERACTIVE;
    }

    /** A shell with job control ignores SIGTERM, so it gets SIGHUP as well. */
    @Override
    public boolean signal(Signal signal) {
      if (!awaitRunning()) {
        return false;
      }
      int foreground = foreground();
      boolean isSent = signal.sendToGroup(foreground);
      if (signal == Signal.TERM && foreground != leader) {
        members().forEach(Signal.HUP::sendTo);
      }
      return isSent;
    }

    /** A terminal keeps the id of a group that has ended, and any program may get that id. */
    private int foreground() {
      String text = Sessions.ps("-o", "tpgid=", "-p", "" + leader);
      int group = text.matches("[0-9]{1,9}") ? Integer.parseInt(text) : leader;
      boolean isOurs =
          group == leader || members().stream().anyMatch(id -> Posix.call("getpgid", id) == group);
      return isOurs ? group : leader;
    }

    /** After the end of the command, its slave may be the terminal of another program. */
    private String stty(String arguments) throws IOException {
      if (!hasTerminal() || !awaitRunning() || status().isPresent()) {
        throw new IOException("the command has no terminal now");
      }
      return InstalledPrograms.ask(
              "sh", "-c", "stty " + arguments + " <\"$0\"", folder.resolve(TERMINAL).toString())
          .orElseThrow(() -> new IOException("stty has failed"));
    }
  }
}
