package io.grapevine.cli;

import io.grapevine.cli.common.PeerClient;
import io.grapevine.cli.common.PeerCommand;
import io.grapevine.cli.common.Terminal;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Option;

/** Lists the members of the network, including those that are offline. */
@Command(name = "members", description = "List the machines in the network.")
final class MembersCommand extends PeerCommand {
  @Option(names = "--json", description = "Print a JSON array.")
  boolean json;

  MembersCommand(Terminal terminal, PeerClient peer) {
    super(terminal, peer);
  }

  @Override
  public Integer call() throws IOException {
    Members members = Members.of(peer);
    if (json) {
      terminal.printJson(members.items());
    } else {
      members.print(terminal);
    }
    return ExitCode.OK;
  }
}
