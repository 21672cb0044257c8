package io.grapevine.run.worker;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.grapevine.run.channel.ChannelException;
import io.grapevine.run.channel.JobChannel;
import io.grapevine.run.supervisor.CommandTerminal;
import io.grapevine.run.supervisor.Supervisor;
import io.grapevine.run.terminal.WindowSize;
import java.io.IOException;

/**
 * The channels for the terminal of one start of a command.
 *
 * <ul>
 *   <li>{@code resize/80x24} sets the size of the command's terminal, and ends.
 *   <li>{@code terminal-mode} sends the name of a {@link io.grapevine.run.terminal.TerminalMode}.
 * </ul>
 */
record TerminalChannels(CommandTerminal terminal) {
  /** Serves the channels in place of those of an earlier start. */
  static void serve(RunConsole console, Supervisor supervisor, String engine) {
    TerminalChannels channels = new TerminalChannels(supervisor.terminal(engine));
    console.serve("resize", channels::resize);
    console.serve("terminal-mode", channels::tellMode);
  }

  private void resize(JobChannel channel) throws IOException {
    terminal.resize(size(channel.argument()));
    channel.closeWrite();
  }

  private void tellMode(JobChannel channel) throws IOException {
    byte[] mode = terminal.mode().name().getBytes(US_ASCII);
    channel.output().write(mode);
  }

  private static WindowSize size(String text) throws ChannelException {
    return WindowSize.parse(text)
        .orElseThrow(() -> new ChannelException("Name the columns and rows, as in 80x24."));
  }
}
