package io.grapevine.run.command;

import io.grapevine.cli.client.CommandException;
import io.grapevine.job.JobId;
import io.grapevine.job.StopSignal;
import io.grapevine.run.channel.JobChannel;
import io.grapevine.run.job.RunJobs;
import io.grapevine.run.socket.Invocation;
import io.grapevine.run.store.Run;
import io.grapevine.run.terminal.ShellMessage;
import io.grapevine.run.terminal.ShellMessage.Kind;
import io.grapevine.run.terminal.TerminalMode;
import io.grapevine.run.terminal.WindowSize;
import java.io.EOFException;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;

/**
 * A shell inside a run that goes on, for {@code grapevine shell RUN}. No key reaches the run's own
 * command, and leaving the shell leaves the run as it is.
 */
final class InnerShell implements KeystrokeFilter.Target {
  private static final byte[] CTRL_D = {4};
  private static final Duration END_OF_INPUT_PAUSE = Duration.ofSeconds(1);
  private static final Duration RETRY_PAUSE = Duration.ofMillis(500);
  private static final int TRIES_MAX = 20;

  private final Call call;
  private final JobChannel channel;
  private final TypedKeys keys = new TypedKeys();
  private volatile boolean hasLeft;

  private InnerShell(Call call, JobChannel channel) {
    this.call = call;
    this.channel = channel;
  }

  /** Returns the exit code of the shell. */
  static int run(Call call, Run run) throws IOException {
    JobId job = run.job();
    if (run.items().isSweep()) {
      throw new CommandException(run + " is a sweep. A shell can enter only a single run.");
    } else if (run.isClosed()) {
      throw new CommandException(run + " is over. For a shell in its workspace: grapevine shell");
    } else if (job == null) {
      throw new CommandException(run + " has not begun. See: grapevine jobs");
    }
    try (JobChannel channel = open(call, run, job)) {
      InnerShell shell = new InnerShell(call, channel);
      call.session().onEnd(channel::close);
      try {
        return shell.converse();
      } catch (IOException lost) {
        if (shell.hasLeft) {
          return Run.CANCELLED;
        }
        call.terminal().errors().println();
        throw new CommandException(
            "The shell in %s is closed. %s".formatted(run, CommandException.explain(lost)));
      }
    }
  }

  /** A run that was started a moment ago may not be ready yet. */
  private static JobChannel open(Call call, Run run, JobId job) throws IOException {
    String type =
        call.terminal().variable("TERM").filter(ShellMessage::isTerminalType).orElse("dumb");
    for (int tries = 1; ; tries++) {
      try {
        return call.jobs().open(job, "shell/" + call.session().invocation().window() + "/" + type);
      } catch (IOException refused) {
        if (!RunJobs.isTemporary(refused)
            || tries == TRIES_MAX
            || !call.session().pause(RETRY_PAUSE)) {
          throw new CommandException(run + " cannot open a shell now. " + refused.getMessage());
        }
      }
    }
  }

  private int converse() throws IOException {
    try (RawMode raw = call.raw()) {
      boolean hasKeys = call.has(Invocation.Trait.STDIN_TERMINAL);
      if (hasKeys) {
        raw.start(new KeystrokeFilter(this), this::resize);
      }
      Thread.ofVirtual().start(() -> type(hasKeys ? keys::read : call.session()::read));
      while (true) {
        ShellMessage message =
            ShellMessage.read(channel.input())
                .orElseThrow(() -> new EOFException("The run has ended."));
        if (message.kind() == Kind.EXIT) {
          return message.text().matches("[0-9]{1,3}")
              ? Integer.parseInt(message.text())
              : Run.FAILED;
        }
        raw.observe(message.body());
        call.terminalForOutput().out().write(message.body(), 0, message.body().length);
      }
    } finally {
      keys.end();
    }
  }

  /** After the end of the input it repeats Ctrl+D, since a terminal has no lasting end of file. */
  private void type(InputSender.Source from) {
    try {
      long offset = 0;
      for (byte[] piece = from.read(0, 0); piece.length > 0; piece = from.read(offset, offset)) {
        byte[] typed = Arrays.copyOf(piece, Math.min(piece.length, ShellMessage.BODY_MAX));
        new ShellMessage(Kind.DATA, typed).writeTo(channel.output());
        offset += typed.length;
      }
      while (call.session().pause(END_OF_INPUT_PAUSE)) {
        new ShellMessage(Kind.DATA, CTRL_D).writeTo(channel.output());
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
    call.session().suspend();
  }

  @Override
  public void hint() {
    call.terminal().say("Ctrl+C goes to the shell. To leave it, type Enter ~ .");
  }
}
