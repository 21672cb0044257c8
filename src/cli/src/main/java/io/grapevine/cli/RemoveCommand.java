package io.grapevine.cli;

import io.grapevine.cli.common.PeerClient;
import io.grapevine.cli.common.PeerCommand;
import io.grapevine.cli.common.Terminal;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Parameters;

/**
 * Removes a member, and lists the machines that it invited. If the member was compromised, an
 * attacker may have used it to invite those machines.
 */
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
    terminal.print(
        label
            + " was removed. Other machines will disconnect it now, or when they come back"
            + " online.");
    terminal.note(
        "Unused single-machine invitations created on this machine no longer work. Invitations for"
            + " other pools remain valid.");
    Members invited = Members.of(peer).where("invitedBy", id);
    if (!invited.items().isEmpty()) {
      terminal.print(
          "The removed machine invited these machines, which remain members. Remove any that you do"
              + " not recognize:");
      invited.print(terminal);
    }
    return ExitCode.OK;
  }
}
