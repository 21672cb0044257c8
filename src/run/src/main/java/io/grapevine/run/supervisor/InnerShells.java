package io.grapevine.run.supervisor;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.grapevine.run.channel.ChannelException;
import io.grapevine.run.channel.JobChannel;
import io.grapevine.run.system.ContainerEngine;
import io.grapevine.run.system.InstalledPrograms;
import io.grapevine.run.terminal.ShellMessage;
import io.grapevine.run.terminal.ShellMessage.Kind;
import io.grapevine.run.terminal.WindowSize;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The interactive shells that a user opens inside a command that runs.
 *
 * <p>The peer does not enter the sandbox, nor build a second one. It asks a process that is inside
 * already ({@link LinuxSupervisor#runInside}), so a shell inherits the command's namespaces,
 * Landlock domain, seccomp filter, cgroup and mark. It can signal the command's processes, can do
 * no more than they can, and ends with them. In a container, the engine's {@code exec} does the
 * same.
 *
 * <p>The peer holds the master of the shell's terminal. When that closes, with the channel or with
 * the peer, the shell gets SIGHUP. The exit status comes through a second pseudo-terminal, since
 * that is the only kind of pipe which both sides can open by name in every sandbox.
 */
public final class InnerShells implements AutoCloseable {
  static final int OPEN_MAX = 8;

  private static final Duration START_LIMIT = Duration.ofSeconds(20);
  private static final int POLL_MILLIS = 50;

  /** Reads of what the shell has left in its terminal, since a background job may write on. */
  private static final int LAST_READS_MAX = 16;

  /** Its arguments are the shell's terminal, that for the report, and the command. */
  private static final String SCRIPT =
      """
      terminal=$1 report=$2
      shift 2
      echo started >"$report" || exit
      (exec setsid -c "$@" <>"$terminal" >&0 2>&0)
      echo "exit $?" >"$report"
      """;

  /** Its arguments are the command's TERM and, outside of a container, its PATH. */
  private static final String INNER_SCRIPT =
      "export TERM=\"$1\" PATH=\"${2-$PATH}\"; " + ShellMessage.START_SHELL;

  private static final Pattern EXIT = Pattern.compile("exit ([0-9]{1,3})\r\n");

  private final LinuxSupervisor supervisor;
  private final String engine;

  // Guarded by this.
  private final Set<Pty> terminals = new HashSet<>();
  private boolean isClosed;

  /**
   * @param engine the program that runs the container; empty if the command has none
   */
  public InnerShells(LinuxSupervisor supervisor, String engine) {
    this.supervisor = supervisor;
    this.engine = engine;
  }

  /**
   * Starts a shell and exchanges {@link ShellMessage}s until it ends. Needs a platform thread.
   *
   * @param type the value of {@code TERM}
   * @throws ChannelException with a text for the user, if the shell does not start or is ended
   */
  public void serve(WindowSize size, String type, JobChannel channel) throws IOException {
    if (!supervisor.awaitStart() || supervisor.status().isPresent()) {
      throw new ChannelException("The command has ended.");
    }
    Path multiplexer = supervisor.terminalMultiplexer();
    try (Pty terminal = Pty.create(multiplexer, size);
        Pty report = Pty.create(multiplexer, size)) {
      admit(terminal);
      try {
        if (!supervisor.runInside(line(terminal.slave(), report.slave(), type))) {
          throw new ChannelException("The run cannot open a shell now. Try again.");
        }
        InputStream from = channel.input();
        OutputStream to = channel.output();
        Thread.ofPlatform().daemon().name("grapevine-shell").start(() -> type(from, terminal));
        ShellMessage.of(Kind.EXIT, show(terminal, report, to)).writeTo(to);
      } catch (IOException failed) {
        requireOpen();
        throw failed;
      } finally {
        forget(terminal);
      }
    }
  }

  private synchronized void requireOpen() throws ChannelException {
    if (isClosed) {
      throw new ChannelException("The command has ended, or the peer of its machine restarts.");
    }
  }

  private synchronized void admit(Pty terminal) throws IOException {
    requireOpen();
    if (terminals.size() == OPEN_MAX) {
      throw new ChannelException("The run has " + OPEN_MAX + " shells already. Close one of them.");
    }
    terminals.add(terminal);
  }

  private synchronized void forget(Pty terminal) {
    terminals.remove(terminal);
  }

  private String line(Path terminal, Path report, String type) {
    List<String> words = new ArrayList<>(List.of("setsid", "setsid", "sh", "-c", SCRIPT, "sh"));
    words.addAll(List.of(terminal.toString(), report.toString()));
    if (!engine.isEmpty()) {
      words.addAll(
          List.of(InstalledPrograms.find(engine).map(Path::toString).orElse(engine), "exec"));
      words.addAll(ContainerEngine.CONTAINER_TERMINAL);
      words.addAll(List.of("--interactive", supervisor.name));
    }
    words.addAll(List.of("sh", "-c", INNER_SCRIPT, "sh", type));
    return words.stream().map(CommandScript::quote).collect(Collectors.joining(" "))
        + (engine.isEmpty() ? " \"$2\"" : "")
        + " </dev/null";
  }

  /** Passes on keys and sizes. When the user is gone, the terminal hangs up. */
  private static void type(InputStream from, Pty terminal) {
    try (terminal) {
      for (var next = ShellMessage.read(from); next.isPresent(); next = ShellMessage.read(from)) {
        ShellMessage message = next.get();
        if (message.kind() == Kind.DATA) {
          terminal.write(message.body());
        } else if (message.kind() == Kind.RESIZE) {
          terminal.resize(WindowSize.parse(message.text()).orElse(WindowSize.DEFAULT));
        }
      }
    } catch (IOException ended) {
      // The other thread finds the terminal closed.
    }
  }

  /** Passes on the output of the shell, and returns its exit status. */
  private static int show(Pty terminal, Pty report, OutputStream to) throws IOException {
    long deadline = System.nanoTime() + START_LIMIT.toNanos();
    String reported = "";
    Matcher exit = EXIT.matcher(reported);
    while (!exit.reset(reported).find()) {
      copy(terminal, POLL_MILLIS, to);
      // The command could write to this terminal, too.
      reported = reported.substring(Math.max(0, reported.length() - 16));
      reported += new String(report.read(0), US_ASCII);
      if (reported.isEmpty() && System.nanoTime() - deadline > 0) {
        throw new ChannelException(
            "The shell did not start. The run may have ended the process grapevine-shells.");
      }
    }
    int reads = 0;
    while (reads < LAST_READS_MAX && copy(terminal, 0, to)) {
      reads++;
    }
    return Integer.parseInt(exit.group(1));
  }

  private static boolean copy(Pty terminal, int millis, OutputStream to) throws IOException {
    byte[] output = terminal.read(millis);
    if (output.length > 0) {
      new ShellMessage(Kind.DATA, output).writeTo(to);
    }
    return output.length > 0;
  }

  /** Hangs up on all shells, since they would ignore the SIGTERM at the end of the run. */
  @Override
  public synchronized void close() {
    isClosed = true;
    terminals.forEach(Pty::close);
  }
}
