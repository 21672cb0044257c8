package io.grapevine.cli;

import io.grapevine.cli.common.PeerClient;
import io.grapevine.cli.common.PeerCommand;
import io.grapevine.cli.common.Terminal;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Parameters;

/** Appoints an administrator, which only the founder of the network may do. */
@Command(name = "appoint", description = "Make a machine an administrator.")
final class AppointCommand extends PeerCommand {
  @Parameters(paramLabel = "MACHINE", description = "The name or peer id of a member.")
  String machine = "";

  AppointCommand(Terminal terminal, PeerClient peer) {
    super(terminal, peer);
  }

  @Override
  public Integer call() throws IOException {
    peer.call("PUT", "/network/administrators/" + Members.of(peer).find(machine));
    terminal.print(machine + " is an administrator: it can invite and remove machines.");
    return ExitCode.OK;
  }
}
