package io.grapevine.run.command;

import io.grapevine.cli.client.CommandException;
import io.grapevine.cli.client.PeerClient;
import io.grapevine.cli.client.PeerException;
import io.grapevine.cli.client.Settings;
import io.grapevine.cli.client.Terminal;
import io.grapevine.cli.commands.Command;
import io.grapevine.cli.commands.CommandSet;
import io.grapevine.cli.commands.MemberCommands;
import io.grapevine.coordination.monitoring.Finding;
import io.grapevine.run.consent.ConsentFile;
import io.grapevine.run.worker.SelfTest;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import tools.jackson.databind.JsonNode;

/** Adds the commands for runs to the program. */
public final class RunCommandSet implements CommandSet {
  private static final int RUNS_OFFERED = 10;
  private static final String LENDING = "/api/v1/lending";

  @Override
  public List<Command> commands() {
    return List.of(RunCommand.values());
  }

  @Override
  public Optional<String> firstUse() {
    return Optional.of("grapevine run -- hostname");
  }

  @Override
  public List<String> describeMachine(PeerClient peer) throws IOException {
    Optional<JsonNode> lending = lending(peer);
    if (lending.isEmpty()) {
      return List.of();
    }
    return List.of(LendingSummary.of(lending.get(), MemberCommands.members(peer)));
  }

  /** Runs outlive their peer, and no later one would end them. */
  @Override
  public void beforeUninstall(PeerClient peer) throws IOException {
    if (lending(peer).filter(terms -> !terms.path("to").isEmpty()).isPresent()) {
      peer.call("DELETE", LENDING);
    }
  }

  /** Empty if commands are switched off at the peer, or the key may not see the terms. */
  static Optional<JsonNode> lending(PeerClient peer) throws IOException {
    try {
      return Optional.of(peer.call("GET", LENDING));
    } catch (PeerException refused) {
      if (refused.isTemporary()) {
        throw refused;
      }
      return Optional.empty();
    }
  }

  @Override
  public List<String> complete(String kind, Terminal terminal) throws IOException {
    return switch (kind) {
      case "RUN", "[RUN]", "RUN ...", "[RUN ...]" -> latestRuns(terminal);
      case "SYSTEM" -> List.of("any", "linux", "macos", "windows");
      default -> List.of();
    };
  }

  private static List<String> latestRuns(Terminal terminal) throws IOException {
    List<String> runs = new ArrayList<>();
    for (RunRecord run : new Runs(terminal).list(RUNS_OFFERED)) {
      String command = String.join(" ", run.arguments().operands());
      runs.add(run.number + "\t" + Terminal.printable(command.replace('\n', ' ')));
    }
    return runs;
  }

  /** The files of a run that has ended may not have been brought back yet. */
  @Override
  public void beforePeerLeaves(PeerClient peer, Terminal terminal) throws IOException {
    List<String> open = new Runs(terminal).open(peer).stream().map(RunRecord::toString).toList();
    if (!open.isEmpty()) {
      throw new CommandException(
          ("The files of %s could not reach this machine after it has left. Wait for them with"
                  + " grapevine wait, or use grapevine cancel. Then leave again.")
              .formatted(String.join(", ", open)));
    }
  }

  @Override
  public void afterJoiningOwnMachines(Path data, boolean mayRunHere, boolean withoutSandbox)
      throws IOException {
    ConsentFile.recordJoin(data, mayRunHere, withoutSandbox);
  }

  @Override
  public List<Finding> selfTest() {
    return SelfTest.ofThisMachine();
  }

  /** After a restart of the machine, the files of open runs come back without a command. */
  @Override
  public void beforePeerStarts(List<String> settings, Terminal terminal) {
    Runs runs = new Runs(terminal);
    // Each command does this too, but the user may give none for months.
    var _ =
        Executors.newSingleThreadScheduledExecutor(
                Thread.ofPlatform().daemon().name("undo-expiry").factory())
            .scheduleWithFixedDelay(() -> runs.expireUndoLogs(Instant.now()), 0, 1, TimeUnit.HOURS);
    try {
      PeerClient peer = new PeerClient(new Settings(settings, terminal.environment()));
      new BackgroundCollector(terminal, peer).ensure();
    } catch (IOException unreadable) {
      terminal.say(
          "Use grapevine fetch for the files of open runs. "
              + CommandException.explain(unreadable));
    }
  }
}
