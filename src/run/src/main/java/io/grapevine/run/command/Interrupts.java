package io.grapevine.run.command;

import io.grapevine.cli.client.PeerClient;
import io.grapevine.cli.client.PeerException;
import io.grapevine.cli.client.StatusLine;
import io.grapevine.cli.client.Terminal;
import io.grapevine.cli.launcher.QuitSignal;
import io.grapevine.cli.launcher.Signals;
import io.grapevine.job.StopSignal;
import java.io.Closeable;
import java.io.IOException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * What signals do to the command that has started a run.
 *
 * <p>Ctrl+C goes to the remote command as SIGINT, a second one as SIGTERM, and a third as SIGKILL.
 * Ctrl+\ does the same, but begins with SIGQUIT. This process keeps showing the output and brings
 * the files back. After the third, and after any other signal that ends this process, it waits a
 * few seconds and leaves the rest to the {@link BackgroundCollector}.
 *
 * <p>However this process ends, its caller learns the number of a run that may exist. The number is
 * printed before any waiting, since a caller's SIGKILL often follows its SIGTERM closely.
 */
final class Interrupts implements Closeable {
  /** How long this process waits for the end of the run when it has to exit. */
  private static final long EXIT_SECONDS = 5;

  private final Terminal terminal;
  private final PeerClient peer;
  private final RunRecord run;
  private final StatusLine status;
  private final CountDownLatch over = new CountDownLatch(1);
  private final Thread atExit = new Thread(this::cancelAtExit, "cancel");
  private final Closeable handler;
  private final Closeable quitHandler;
  private @Nullable StopSignal latest;
  private boolean isAnnounced;

  /** Handles signals until it is closed. */
  Interrupts(Terminal terminal, PeerClient peer, RunRecord run, StatusLine status) {
    this.terminal = terminal;
    this.peer = peer;
    this.run = run;
    this.status = status;
    Runtime.getRuntime().addShutdownHook(atExit);
    handler = Signals.handle("INT", () -> send(escalate(StopSignal.INTERRUPT)));
    quitHandler = QuitSignal.handle(() -> send(escalate(StopSignal.QUIT)));
  }

  /** Prints the first JSON line, with the number, unless that is done or there is no run. */
  synchronized void announce() throws IOException {
    if (!isAnnounced && (run.isSubmitted() || run.isClosed() || !run.variables.isEmpty())) {
      isAnnounced = true;
      new RunJson(terminal, peer).print(run);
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

  /** Sends a signal to the run. Ends this process if there is nothing to wait for. */
  void send(StopSignal signal) {
    if (signal == StopSignal.TERMINATE) {
      status.say("sent SIGTERM; press Ctrl+C again for SIGKILL");
    }
    if (!forward(signal) || signal == StopSignal.KILL) {
      System.exit(RunRecord.CANCELLED);
    }
  }

  /** Returns whether the peer has the signal, so that waiting for the end makes sense. */
  private boolean forward(StopSignal signal) {
    boolean _ = run.requestCancel(signal);
    try {
      if (!run.id.isEmpty()) {
        peer.call("POST", run.path() + "/cancel?signal=" + signal);
      }
      return !run.id.isEmpty();
    } catch (IOException failed) {
      // A run that is over already is bringing its files back.
      return failed instanceof PeerException refused && refused.status() == 409;
    }
  }

  private void cancelAtExit() {
    try {
      boolean isNoted;
      synchronized (RunStarter.SUBMITTING) {
        isNoted = run.requestCancel(StopSignal.TERMINATE);
        if (!run.isSubmitted() && run.variables.isEmpty()) {
          status.say("cancelled; nothing was started");
          terminal.json().error("cancelled", "Nothing was started.", RunRecord.CANCELLED);
          run.abandon("It was cancelled.");
          return;
        }
      }
      announce();
      status.say("ending " + run + ". For its result: grapevine wait " + run.number);
      if (over.await(EXIT_SECONDS, TimeUnit.SECONDS)) {
        return;
      } else if (isNoted) {
        new BackgroundCollector(terminal, peer).ensure();
        status.say(run + " is being cancelled in the background. See: grapevine jobs");
        return;
      }
    } catch (IOException | InterruptedException failed) {
      // The advice below is all that is left.
    }
    terminal.say(run + " may still be running. End it: grapevine cancel " + run.number);
  }

  @Override
  public void close() throws IOException {
    try (handler;
        quitHandler) {
      announce();
    } finally {
      over.countDown();
      removeHook();
    }
  }

  private void removeHook() {
    try {
      Runtime.getRuntime().removeShutdownHook(atExit);
    } catch (IllegalStateException endsAlready) {
      // The exit code is that of the signal.
    }
  }
}
