package io.grapevine.run.command;

import io.grapevine.cli.client.PeerClient;
import io.grapevine.cli.client.Terminal;
import java.io.Closeable;
import java.io.IOException;

/**
 * What signals do to a command that only watches a run, such as {@code wait}: they end this process
 * and leave the run alone. The last line says how to get back to it. {@link Interrupts} is the
 * counterpart for the command that has started the run.
 */
final class Detachment implements Closeable {
  private final Thread atExit;

  /** Watches for the end of this process until it is closed. */
  Detachment(Terminal terminal, PeerClient peer, RunRecord run) {
    atExit = new Thread(() -> report(terminal, peer, run), "detach");
    Runtime.getRuntime().addShutdownHook(atExit);
  }

  private static void report(Terminal terminal, PeerClient peer, RunRecord run) {
    if (terminal.isInteractive()) {
      terminal.errors().println();
    }
    terminal.say(run.isClosed() ? run + " is over" : advice(run));
    try {
      new RunJson(terminal, peer).print(run);
    } catch (IOException unreadable) {
      // The line above has the number.
    }
  }

  /** The line for a run that this command leaves open. */
  static String advice(RunRecord run) {
    return "%s goes on. To wait for it: grapevine wait %d".formatted(run, run.number);
  }

  @Override
  public void close() {
    try {
      Runtime.getRuntime().removeShutdownHook(atExit);
    } catch (IllegalStateException endsAlready) {
      // The exit code is that of the signal.
    }
  }
}
