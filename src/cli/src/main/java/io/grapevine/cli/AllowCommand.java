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

/** Replaces the work types that a worker or a pool is allowed to run. */
@Command(name = "allow", description = "Set the work types that a machine or a pool may run.")
final class AllowCommand extends PeerCommand {
  @Parameters(
      index = "0",
      paramLabel = "MACHINE",
      description = "The name or id of a member or a pool.")
  String machine = "";

  @Parameters(
      index = "1..*",
      paramLabel = "TYPE",
      description = "The complete list of allowed types.")
  List<String> types = new ArrayList<>();

  @Option(names = "--member", description = "Grant full rights instead of specific types.")
  boolean member;

  @Option(
      names = "--children",
      description =
          "Allow it to split jobs, which lets it send any payload to other workers of these types.")
  boolean children;

  AllowCommand(Terminal terminal, PeerClient peer) {
    super(terminal, peer);
  }

  @Override
  public Integer call() throws IOException {
    if (types.isEmpty() != member) {
      terminal.note("Specify either the types or --member.");
      return ExitCode.USAGE;
    }
    peer.call(
        "/network/members/%s/types".formatted(Members.of(peer).find(machine)),
        Members.withRights("PUT", types, null, children));
    terminal.print(
        machine
            + (member ? " is a full member." : " may run only " + String.join(", ", types) + "."));
    if (!member) {
      terminal.note(InviteCommand.describeChildren(children));
    }
    return ExitCode.OK;
  }
}
