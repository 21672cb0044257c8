package io.grapevine.run.command;

import io.grapevine.cli.client.ChannelClient;
import io.grapevine.cli.client.CommandException;
import io.grapevine.cli.client.PeerClient;
import io.grapevine.cli.client.StatusLine;
import io.grapevine.cli.client.Terminal;
import io.grapevine.cli.commands.Arguments;
import java.io.Closeable;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * The ports and the live files of a run, in a process that stays with it: its terminal, {@code logs
 * -f}, or the {@link BackgroundCollector}. They last as long as the run, whether or not a terminal
 * does.
 */
final class RunAttachment implements Closeable {
  /** A warning is said once, and a run cannot fill the terminal with them. */
  private static final int WARNINGS_MAX = 100;

  private final Terminal terminal;
  private final PeerClient peer;
  private final RunRecord run;
  private final StatusLine status;
  private final Set<String> warnings = new HashSet<>();
  private String job = "";
  private int attempt;
  private @Nullable PortForwarder ports;
  private @Nullable LiveFiles live;

  RunAttachment(Terminal terminal, PeerClient peer, RunRecord run, StatusLine status) {
    this.terminal = terminal;
    this.peer = peer;
    this.run = run;
    this.status = status;
  }

  /**
   * Refuses a run whose ports are taken here, also by a run that still waits.
   *
   * @throws CommandException with the remedy
   */
  static void requireFreePorts(Terminal terminal, PeerClient peer, Arguments arguments)
      throws IOException {
    if (arguments.has(RunOption.AFTER)) {
      return; // The earlier run may have the same ports until it ends.
    }
    for (ForwardedPort mapping : ForwardedPort.of(arguments)) {
      for (RunRecord other : new Runs(terminal).open(peer)) {
        if (ForwardedPort.of(other.arguments()).stream()
            .anyMatch(it -> it.local() == mapping.local())) {
          throw new CommandException(
              "localhost:%d leads to %s. %s".formatted(mapping.local(), other, mapping.remedy()));
        }
      }
      LoopbackPort.bind(mapping).close();
    }
  }

  /** Such as "; localhost:6006 leads there; logs arrives as it is written", or nothing. */
  static String describe(RunRecord run) throws IOException {
    StringBuilder text = new StringBuilder();
    ForwardedPort.of(run.arguments()).forEach(it -> text.append("; ").append(it.describe()));
    List<String> paths = run.arguments().all(RunOption.LIVE);
    if (!paths.isEmpty()) {
      text.append("; ").append(String.join(", ", paths));
      text.append(paths.size() == 1 ? " arrives as it is written" : " arrive as they are written");
    }
    return text.toString();
  }

  /** Starts, moves or stops by what the peer says of the job. It does not block. */
  void update(JsonNode state) throws IOException {
    if (RunWatch.isFinal(state)) {
      stop();
      return;
    } else if (!job.equals(run.id)) {
      stop();
      start();
    }
    int latest = SingleRunResult.attempt(state);
    if (latest > attempt && live != null) {
      live.moveTo(latest);
    }
    attempt = latest;
  }

  private void start() throws IOException {
    String id = run.id;
    job = id;
    List<ForwardedPort> mappings = ForwardedPort.of(run.arguments());
    if (!mappings.isEmpty()) {
      ChannelClient client = new ChannelClient(peer);
      ports =
          new PortForwarder(
              id, mappings, name -> client.open(id, name), run.file("ports.lock"), this::warn);
      ports.start();
    }
    if (run.arguments().has(RunOption.LIVE)) {
      List<String> paths = new RunRequest(run.arguments(), run.items, run.project).live();
      live = new LiveFiles(terminal, peer, run, paths, this::warn);
      live.start();
    }
  }

  private synchronized void warn(String line) {
    if (warnings.size() < WARNINGS_MAX && warnings.add(line)) {
      status.say(line);
    }
  }

  /** Frees the ports and ends the fetching. Open connections go on. */
  void stop() throws IOException {
    if (live != null) {
      live.close();
    }
    if (ports != null) {
      ports.close();
    }
  }

  /** Stops, and waits a moment for the last bytes of open connections. */
  @Override
  public void close() throws IOException {
    stop();
    if (ports != null) {
      ports.drain();
    }
  }
}
