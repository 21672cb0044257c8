package io.grapevine.cli;

import io.grapevine.cli.common.PeerClient;
import io.grapevine.cli.common.PeerCommand;
import io.grapevine.cli.common.Terminal;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Parameters;

/** Removes a member, and lists the machines that it invited, since a thief may have added them. */
@Command(name = "remove", description = "Remove a machine or a pool from the network.")
final class RemoveCommand extends PeerCommand {
  @Parameters(paramLabel = "MACHINE", description = "The name or peer id of a member.")
  String machine = "";

  RemoveCommand(Terminal terminal, PeerClient peer) {
    super(terminal, peer);
  }

  @Override
  public Integer call() throws IOException {
    String id = Members.of(peer).find(machine).toString();
    peer.call("DELETE", "/network/members/" + id);
    String label = machine.equals(id) ? id : "%s (%s)".formatted(machine, id);
    terminal.print(label + " is removed. The others disconnect it now, or when they are back.");
    terminal.note(
        "This machine's unused invitations for single machines no longer work. Those of other pools"
            + " do.");
    Members invited = Members.of(peer).where("invitedBy", id);
    if (!invited.items().isEmpty()) {
      terminal.print("It invited these machines, which stay. Remove those that you do not know:");
      invited.print(terminal);
    }
    return ExitCode.OK;
  }
}
