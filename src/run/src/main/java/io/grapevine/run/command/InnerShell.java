package io.grapevine.run.command;

import io.grapevine.cli.client.ChannelClient;
import io.grapevine.cli.client.CommandException;
import io.grapevine.cli.client.PeerClient;
import io.grapevine.cli.client.PeerException;
import io.grapevine.cli.client.Terminal;
import io.grapevine.coordination.channel.JobChannel;
import io.grapevine.job.StopSignal;
import io.grapevine.run.terminal.ShellMessage;
import io.grapevine.run.terminal.ShellMessage.Kind;
import io.grapevine.run.terminal.TerminalMode;
import io.grapevine.run.terminal.WindowSize;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.util.Arrays;

/**
 * A shell inside a run that goes on, for {@code grapevine shell RUN}. No key reaches the run's own
 * command, and leaving the shell leaves the run as it is.
 */
final class InnerShell implements KeystrokeFilter.Target {
  private static final byte[] CTRL_D = {4};
  private static final long END_OF_INPUT_MILLIS = 1000;
  private static final long RETRY_MILLIS = 500;
  private static final int TRIES_MAX = 20;

  private final Terminal terminal;
  private final JobChannel channel;
  private final RawTerminal raw;
  private final TypedKeys keys = new TypedKeys();
  private volatile boolean hasLeft;

  private InnerShell(Terminal terminal, JobChannel channel) {
    this.terminal = terminal;
    this.channel = channel;
    this.raw = new RawTerminal(terminal);
  }

  /** Returns the exit code of the shell. */
  static int run(Terminal terminal, PeerClient peer, RunRecord run) throws IOException {
    if (run.items.isSweep()) {
      throw new CommandException(run + " is a sweep. A shell can enter only a single run.");
    } else if (run.isClosed()) {
      throw new CommandException(run + " is over. For a shell in its workspace: grapevine shell");
    } else if (run.id.isEmpty()) {
      throw new CommandException(run + " has not begun. See: grapevine jobs");
    }
    try (JobChannel channel = open(terminal, peer, run)) {
      InnerShell shell = new InnerShell(terminal, channel);
      try {
        return shell.converse();
      } catch (IOException lost) {
        if (shell.hasLeft) {
          return RunRecord.CANCELLED;
        }
        terminal.errors().println();
        throw new CommandException(
            "The shell in %s is closed. %s".formatted(run, CommandException.explain(lost)));
      }
    }
  }

  /** A run that was started a moment ago may not be ready yet. */
  private static JobChannel open(Terminal terminal, PeerClient peer, RunRecord run)
      throws IOException {
    String type = terminal.variable("TERM").filter(ShellMessage::isTerminalType).orElse("dumb");
    String name = "shell/" + LocalTerminal.get().size().orElse(WindowSize.DEFAULT) + "/" + type;
    for (int tries = 1; ; tries++) {
      try {
        return new ChannelClient(peer).open(run.id, name);
      } catch (PeerException refused) {
        if (!refused.isTemporary() || tries == TRIES_MAX) {
          throw new CommandException(run + " takes no shell now. " + refused.getMessage());
        }
        RunFollower.pause(RETRY_MILLIS);
      }
    }
  }

  private int converse() throws IOException {
    try (raw) {
      boolean hasKeys = LocalTerminal.isTerminal(terminal, LocalTerminal.INPUT);
      if (hasKeys) {
        var listener =
            new RawTerminal.Listener(new KeystrokeFilter(this), this::resize, this::leave);
        raw.start(listener, () -> false);
      }
      Thread.ofPlatform().daemon().start(() -> type(hasKeys ? keys : terminal.in()));
      PrintStream screen = raw.screen();
      while (true) {
        ShellMessage message =
            ShellMessage.read(channel.input())
                .orElseThrow(() -> new EOFException("The run has ended."));
        if (message.kind() == Kind.EXIT) {
          return message.text().matches("[0-9]{1,3}")
              ? Integer.parseInt(message.text())
              : RunRecord.FAILED;
        }
        screen.write(message.body(), 0, message.body().length);
      }
    }
  }

  /** After the end of the input it repeats Ctrl+D, since a terminal has no lasting end of file. */
  private void type(InputStream from) {
    byte[] buffer = new byte[ShellMessage.BODY_MAX];
    try {
      while (true) {
        int count = from.read(buffer);
        RunFollower.pause(count < 0 ? END_OF_INPUT_MILLIS : 0);
        byte[] typed = count < 0 ? CTRL_D : Arrays.copyOf(buffer, count);
        new ShellMessage(Kind.DATA, typed).writeTo(channel.output());
      }
    } catch (IOException closed) {
      // The reader of the channel reports it.
    }
  }

  private void resize(WindowSize size) {
    try {
      ShellMessage.of(Kind.RESIZE, size).writeTo(channel.output());
    } catch (IOException closed) {
      // The reader of the channel reports it.
    }
  }

  @Override
  public TerminalMode mode() {
    return TerminalMode.KEYS;
  }

  @Override
  public void send(byte[] typed) {
    keys.add(typed);
  }

  @Override
  public void stop(StopSignal signal) {
    leave();
  }

  @Override
  public void leave() {
    hasLeft = true;
    channel.close();
  }

  @Override
  public void suspend() {
    raw.suspend();
  }

  @Override
  public void hint() {
    terminal.say("Ctrl+C goes to the shell. To leave it, type Enter ~ .");
  }
}
