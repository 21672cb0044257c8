package io.grapevine.run.worker;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.grapevine.run.channel.ChannelException;
import io.grapevine.run.channel.JobChannel;
import io.grapevine.run.supervisor.CommandTerminal;
import io.grapevine.run.supervisor.InnerShells;
import io.grapevine.run.supervisor.Supervisor;
import io.grapevine.run.terminal.ShellMessage;
import io.grapevine.run.terminal.WindowSize;
import java.io.IOException;
import java.util.Optional;

/**
 * The channels for the terminals of one start of a command.
 *
 * <ul>
 *   <li>{@code resize/80x24} sets the size of the command's terminal, and ends.
 *   <li>{@code terminal-mode} sends the name of a {@link io.grapevine.run.terminal.TerminalMode}.
 *   <li>{@code shell/80x24/TERM} carries the {@link ShellMessage}s of a shell inside the run.
 * </ul>
 */
record TerminalChannels(CommandTerminal terminal, Optional<InnerShells> shells)
    implements AutoCloseable {
  /** Serves the channels in place of those of an earlier start. */
  static TerminalChannels serve(RunConsole console, Supervisor supervisor, String engine) {
    TerminalChannels channels =
        new TerminalChannels(supervisor.terminal(engine), supervisor.shells(engine));
    console.serve("resize", channels::resize);
    console.serve("terminal-mode", channels::tellMode);
    console.serve("shell", channels::runShell);
    return channels;
  }

  private void resize(JobChannel channel) throws IOException {
    terminal.resize(size(channel.argument()));
    channel.closeWrite();
  }

  private void tellMode(JobChannel channel) throws IOException {
    byte[] mode = terminal.mode().name().getBytes(US_ASCII);
    channel.output().write(mode);
  }

  private void runShell(JobChannel channel) throws IOException {
    String[] arguments = channel.argument().split("/", 2);
    if (arguments.length < 2 || !ShellMessage.isTerminalType(arguments[1])) {
      throw new ChannelException("Name a size and a terminal type, as in shell/80x24/xterm.");
    }
    if (shells.isEmpty()) {
      throw new ChannelException(
          "Only Linux can open a shell inside a run. Start a new one: grapevine shell --on NAME");
    }
    shells.get().serve(size(arguments[0]), arguments[1], channel);
  }

  private static WindowSize size(String text) throws ChannelException {
    return WindowSize.parse(text)
        .orElseThrow(() -> new ChannelException("Name the columns and rows, as in 80x24."));
  }

  @Override
  public void close() {
    shells.ifPresent(InnerShells::close);
  }
}
