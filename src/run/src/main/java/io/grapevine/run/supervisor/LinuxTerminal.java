package io.grapevine.run.supervisor;

import io.grapevine.run.system.InstalledPrograms;
import io.grapevine.run.system.Linux;
import io.grapevine.run.system.Signal;
import io.grapevine.run.terminal.TerminalMode;
import io.grapevine.run.terminal.WindowSize;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * The terminal of a command on Linux. It is found anew for each call, so a later process of the
 * peer reaches it too.
 *
 * <p>A container has a second terminal. The engine's client keeps the first one raw, and passes on
 * keys and sizes; the mode and the foreground are those of the second.
 *
 * @param engine the program that runs the container; empty if the command has none
 */
record LinuxTerminal(LinuxSupervisor supervisor, String engine) implements CommandTerminal {
  @Override
  public void resize(WindowSize size) throws IOException {
    try (Pty slave = supervisor.openTerminal()) {
      slave.resize(size);
    }
  }

  @Override
  public TerminalMode mode() throws IOException {
    Optional<TerminalSession> session = session();
    if (session.isEmpty()) {
      // The command is starting, or its image is still being pulled.
      return TerminalMode.ORDINARY;
    } else if (session.get().hasJobControl()) {
      return TerminalMode.KEYS;
    }
    try (Pty slave =
        engine.isEmpty()
            ? supervisor.openTerminal()
            : Pty.open(Path.of("/proc/" + session.get().leader() + "/fd/0"))) {
      return slave.mode();
    }
  }

  @Override
  public boolean signal(Signal signal) {
    try {
      return supervisor.awaitStart()
          && session().or(this::outerSession).filter(it -> it.signal(signal)).isPresent();
    } catch (IOException ended) {
      return false;
    }
  }

  private Optional<TerminalSession> session() {
    return engine.isEmpty() ? outerSession() : TerminalSession.among(containerInit());
  }

  private Optional<TerminalSession> outerSession() {
    return TerminalSession.among(supervisor.processes().marked());
  }

  /** Empty if the engine runs in a virtual machine, whose ids mean nothing here. */
  private IntStream containerInit() {
    return InstalledPrograms.ask(
            engine, "inspect", "--format={{.State.Pid}} {{.Id}}", supervisor.name)
        .map(String::strip)
        .filter(answer -> answer.matches("[1-9][0-9]{0,8} [0-9a-f]{64}"))
        .map(answer -> answer.split(" ", 2))
        .filter(init -> Linux.read(Path.of("/proc", init[0], "cgroup")).contains(init[1]))
        .stream()
        .mapToInt(init -> Integer.parseInt(init[0]));
  }
}
