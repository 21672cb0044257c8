package io.grapevine.run.command;

import io.grapevine.cli.client.CommandException;
import io.grapevine.job.StopSignal;
import io.grapevine.run.socket.ClientSignal;
import io.grapevine.run.store.Run;
import java.io.IOException;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * What signals do to the command that has started a run.
 *
 * <p>Ctrl+C goes to the remote command as SIGINT, a second one as SIGTERM, and a third as SIGKILL.
 * Ctrl+\ does the same, but begins with SIGQUIT. The client keeps showing the output until the
 * files are back. After the third, and after SIGTERM, it waits only a few seconds for that. A
 * closed terminal ends no run.
 *
 * <p>However the client ends, its caller learns the number of a run that may exist. The number is
 * printed before any waiting, since a caller's SIGKILL often follows its SIGTERM closely.
 */
final class Interrupts implements AutoCloseable {
  /** How long a client that has to exit waits for the end of the run. */
  private static final long EXIT_SECONDS = 5;

  /** Starts a run. */
  @FunctionalInterface
  interface Start {
    Run run() throws IOException;
  }

  private final Call call;
  private final CompletableFuture<Boolean> over = new CompletableFuture<>();
  private volatile Runnable onHangUp = () -> {};

  // All guarded by this.
  private @Nullable Run run;
  private @Nullable StopSignal latest;
  private @Nullable Integer exitCode;
  private boolean isAnnounced;

  Interrupts(Call call) {
    this.call = call;
    isAnnounced = call.bookmark().run() > 0;
    call.session().onSignal(this::handle);
  }

  /** Starts the run to which the signals go, unless one has come before. */
  synchronized Run adopt(Start start) throws IOException {
    if (call.session().isOver()) {
      throw new CommandException("Nothing was started.");
    }
    Run started = start.run();
    // A run that only has the same name is another command's.
    run = started.launch().key().equals(call.session().invocation().id()) ? started : null;
    return started;
  }

  void onHangUp(Runnable action) {
    onHangUp = action;
  }

  /** Prints the first JSON line, with the number, unless that is done. */
  synchronized void announce() {
    if (!isAnnounced && run != null) {
      isAnnounced = true;
      call.printJson(run);
    }
  }

  private void handle(ClientSignal signal) {
    switch (signal) {
      case INT -> send(escalate(StopSignal.INTERRUPT));
      case QUIT -> send(escalate(StopSignal.QUIT));
      case TERM -> leave(StopSignal.TERMINATE, signal.exitCode());
      default -> onHangUp.run();
    }
  }

  /** Picks the signal for a key: its own, or the next stronger one if the run has had that. */
  private synchronized StopSignal escalate(StopSignal ofKey) {
    if (latest == null || !latest.covers(ofKey)) {
      latest = ofKey;
    } else {
      latest = latest.covers(StopSignal.TERMINATE) ? StopSignal.KILL : StopSignal.TERMINATE;
    }
    return latest;
  }

  /** Sends a signal to the run. */
  void send(StopSignal signal) {
    if (signal == StopSignal.KILL) {
      leave(signal, Run.CANCELLED);
      return;
    }
    runOrExit(Run.CANCELLED)
        .ifPresent(
            started -> {
              call.runs().stop(started, signal);
              if (signal == StopSignal.TERMINATE) {
                call.status().say("sent SIGTERM; press Ctrl+C again for SIGKILL");
              }
            });
  }

  /** Sends a signal to the run, and ends the client within a few seconds. */
  void leave(StopSignal signal, int code) {
    Run started = runOrExit(code).orElse(null);
    if (started == null) {
      return;
    }
    synchronized (this) {
      exitCode = code;
    }
    Thread.ofVirtual().start(() -> call.runs().stop(started, signal));
    announce();
    call.status().say("ending " + started + ". For its result: grapevine wait " + started.number());
    if (!over.copy().completeOnTimeout(false, EXIT_SECONDS, TimeUnit.SECONDS).join()) {
      call.raw().close();
      call.status().say(started + " is being cancelled in the background. See: grapevine jobs");
      call.session().exit(code);
    }
  }

  private synchronized Optional<Run> runOrExit(int code) {
    if (run == null) {
      call.status().say("cancelled; nothing was started");
      call.terminal().json().error("cancelled", "Nothing was started.", Run.CANCELLED);
      call.session().exit(code);
    }
    return Optional.ofNullable(run);
  }

  /** The code of the signal that is ending the client, or else the given one. */
  synchronized int exitCode(int ofRun) {
    return Objects.requireNonNullElse(exitCode, ofRun);
  }

  @Override
  public void close() {
    over.complete(true);
  }
}
