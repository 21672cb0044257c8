package io.grapevine.cli;

import io.grapevine.cli.common.PeerClient;
import io.grapevine.cli.common.PeerCommand;
import io.grapevine.cli.common.Terminal;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Replaces the types of a worker or a pool. */
@Command(name = "allow", description = "Set the work types that a machine or a pool may do.")
final class AllowCommand extends PeerCommand {
  @Parameters(
      index = "0",
      paramLabel = "MACHINE",
      description = "The name or id of a member or a pool.")
  String machine = "";

  @Parameters(index = "1..*", paramLabel = "TYPE", description = "All its types from now on.")
  List<String> types = new ArrayList<>();

  @Option(names = "--member", description = "Give the machine all rights in place of types.")
  boolean member;

  @Option(
      names = "--children",
      description = "Let it split jobs, and so send any payload to other machines of these types.")
  boolean children;

  AllowCommand(Terminal terminal, PeerClient peer) {
    super(terminal, peer);
  }

  @Override
  public Integer call() throws IOException {
    if (types.isEmpty() != member) {
      terminal.note("Give either the types or --member.");
      return ExitCode.USAGE;
    }
    peer.call(
        "/network/members/%s/types".formatted(Members.of(peer).find(machine)),
        Members.withRights("PUT", types, null, children));
    terminal.print(
        machine
            + (member ? " is a full member." : " may do only " + String.join(", ", types) + "."));
    if (!member) {
      terminal.note(InviteCommand.describeChildren(children));
    }
    return ExitCode.OK;
  }
}
