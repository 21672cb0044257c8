package io.grapevine.run.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.cli.client.CommandException;
import io.grapevine.cli.client.Json;
import io.grapevine.cli.client.PeerClient;
import io.grapevine.cli.client.PeerException;
import io.grapevine.cli.client.Terminal;
import io.grapevine.cli.commands.Command;
import io.grapevine.cli.commands.CommandSet;
import io.grapevine.cli.commands.MemberCommands;
import io.grapevine.cli.launcher.ThinClient;
import io.grapevine.coordination.monitoring.Finding;
import io.grapevine.run.consent.ConsentFile;
import io.grapevine.run.sandbox.SelfTest;
import io.grapevine.run.socket.SocketClient;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;

/** Adds the commands for runs to the program. */
public final class CliExtension implements CommandSet {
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
      case "SYSTEM" -> List.of("any", "linux", "macos");
      default -> List.of();
    };
  }

  private static List<String> latestRuns(Terminal terminal) {
    List<String> lines = new ArrayList<>();
    for (JsonNode run : runs(terminal.peer(List.of()), terminal)) {
      String command = String.join(" ", Json.strings(run.path("command")));
      lines.add(run.path("number").asInt() + "\t" + Terminal.printable(command.replace('\n', ' ')));
    }
    return lines.subList(Math.max(0, lines.size() - RUNS_OFFERED), lines.size());
  }

  /** The open and the latest runs, as {@code jobs --json} prints them; none without a peer. */
  private static List<JsonNode> runs(PeerClient peer, Terminal terminal) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    PrintStream none = new PrintStream(OutputStream.nullOutputStream(), false, UTF_8);
    Terminal quiet =
        new Terminal(
            terminal.environment(),
            terminal.folder(),
            InputStream.nullInputStream(),
            new PrintStream(out, false, UTF_8),
            none,
            false);
    try {
      int _ = new SocketClient(quiet, peer).run(List.of("jobs", "--json"));
    } catch (IOException noOwnPeer) {
      return List.of();
    }
    return out.toString(UTF_8)
        .lines()
        .map(line -> Json.read(line.getBytes(UTF_8)))
        .filter(line -> line.path("type").asString("").equals("run"))
        .toList();
  }

  @Override
  public Optional<ThinClient> thinClient() {
    List<String> served =
        Stream.of(RunCommand.values())
            .filter(it -> it != RunCommand.LEND && it != RunCommand.TRUST)
            .map(RunCommand::word)
            .filter(word -> !word.startsWith("--"))
            .toList();
    return Optional.of(new ThinClient(served, "/python/grapevine/_client.py"));
  }

  /** The files of a run that has ended may not have been brought back yet. */
  @Override
  public void beforePeerLeaves(PeerClient peer, Terminal terminal) throws IOException {
    List<String> open =
        runs(peer, terminal).stream()
            .filter(run -> run.path("status").asString("").equals("open"))
            .map(run -> "run " + run.path("number").asInt())
            .toList();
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
}
