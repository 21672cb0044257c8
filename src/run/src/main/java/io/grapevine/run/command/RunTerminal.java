package io.grapevine.run.command;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.grapevine.job.JobId;
import io.grapevine.job.StopSignal;
import io.grapevine.run.channel.JobChannel;
import io.grapevine.run.job.RunJobs;
import io.grapevine.run.store.Run;
import io.grapevine.run.terminal.TerminalMode;
import io.grapevine.run.terminal.WindowSize;
import java.io.EOFException;
import java.io.IOException;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * Connects the client's terminal with that of a run. Keys and output travel as the run's input and
 * output, so they outlast a lost connection. The size and the mode have channels.
 */
final class RunTerminal implements KeystrokeFilter.Target {
  private static final byte CTRL_BACKSLASH = 28;
  private static final long MODE_SECONDS = 3;
  private static final long RETRY_NANOS = 1_000_000_000;

  private final Call call;
  private final Run run;
  private final JobId job;
  private final Interrupts interrupts;
  private final TypedKeys keys = new TypedKeys();
  private final AtomicBoolean isStarted = new AtomicBoolean();
  private final ReentrantLock resizing = new ReentrantLock();
  private volatile @Nullable WindowSize size;

  /** The size that the run's terminal has, as far as this is known. */
  private volatile @Nullable WindowSize applied;

  private volatile boolean hasTyped;
  private volatile boolean isClosed;
  private boolean endsWithInterrupt;

  RunTerminal(Call call, Run run, JobId job, Interrupts interrupts) {
    this.call = call;
    this.run = run;
    this.job = job;
    this.interrupts = interrupts;
    size = run.launch().streams().window();
    applied = call.bookmark().attempt() == 0 ? size : null;
    interrupts.onHangUp(keys::end);
  }

  InputSender input() {
    return new InputSender(this::readKeys, () -> !hasTyped);
  }

  /** A client that has gone without a hang-up must not end the command's input. */
  private byte[] readKeys(long offset, long keepFrom) throws IOException {
    byte[] typed = keys.read(offset, keepFrom);
    if (isClosed) {
      throw new EOFException("The command has ended.");
    }
    return typed;
  }

  /** Takes the terminal, unless that is done. Before that, Ctrl+C is an ordinary signal. */
  void start() {
    if (!isStarted.getAndSet(true)) {
      call.raw().start(new KeystrokeFilter(this), this::resize);
    }
  }

  /** Prepares for a new attempt, whose terminal has the size of the payload. */
  void restart() {
    call.raw().resetScreen();
    applied = run.launch().streams().window();
    Optional.ofNullable(size).ifPresent(this::resize);
  }

  private void resize(WindowSize to) {
    size = to;
    Thread.ofVirtual().name("grapevine-resize").start(this::applySize);
  }

  private void applySize() {
    resizing.lock();
    try {
      for (WindowSize wanted = size; !isClosed && !Objects.equals(wanted, applied); wanted = size) {
        try {
          String _ = ask("resize/" + wanted);
          applied = wanted;
        } catch (IOException failed) {
          if (!RunJobs.isTemporary(failed)) {
            return;
          }
          LockSupport.parkNanos(RETRY_NANOS);
        }
      }
    } finally {
      resizing.unlock();
    }
  }

  private String ask(String name) throws IOException {
    try (JobChannel channel = call.jobs().open(job, name)) {
      return new String(channel.input().readNBytes(32), US_ASCII);
    }
  }

  @Override
  public TerminalMode mode() {
    var answer = new FutureTask<>(() -> TerminalMode.valueOf(ask("terminal-mode")));
    Thread.ofVirtual().start(answer);
    try {
      return answer.get(MODE_SECONDS, TimeUnit.SECONDS);
    } catch (ExecutionException | TimeoutException | InterruptedException unknown) {
      // A lost connection must not turn Ctrl+C against a session in which the user works.
      return hasTyped ? TerminalMode.KEYS : TerminalMode.ORDINARY;
    }
  }

  @Override
  public void send(byte[] typed) {
    hasTyped |= !new String(typed, US_ASCII).matches("[\r\n]*");
    byte last = typed[typed.length - 1];
    if (endsWithInterrupt != (last == KeystrokeFilter.CTRL_C || last == CTRL_BACKSLASH)) {
      endsWithInterrupt = !endsWithInterrupt;
      run.markLastKey(endsWithInterrupt);
    }
    keys.add(typed);
  }

  @Override
  public void stop(StopSignal signal) {
    call.terminal().errors().print("^C");
    // The next key must be read while this one is at work.
    Thread.ofVirtual().start(() -> interrupts.send(signal));
  }

  @Override
  public void leave() {
    call.raw().close();
    Thread.ofVirtual().start(() -> interrupts.leave(StopSignal.TERMINATE, Run.CANCELLED));
  }

  @Override
  public void suspend() {
    call.terminal().say(run + " goes on. Return to it with fg.");
    call.session().suspend();
  }

  @Override
  public void hint() {
    call.terminal().say("Ctrl+C goes to the program. To end " + run + ", type Enter ~ .");
  }

  void close() {
    isClosed = true;
    keys.end();
  }
}
