package io.grapevine.run.cli;

import io.grapevine.cli.client.Json;
import io.grapevine.cli.client.PeerClient;
import io.grapevine.cli.client.Terminal;
import io.grapevine.cli.commands.Arguments;
import io.grapevine.cli.commands.MemberCommands;
import io.grapevine.run.request.RunOption;
import java.io.IOException;
import java.util.List;

/** The command {@code trust}: the consent of the machine that sends runs. */
record TrustCommand(Terminal terminal, PeerClient peer) {
  private static final String LENDERS = "/api/v1/lenders";

  void run(Arguments arguments) throws IOException {
    boolean isOff = arguments.has(RunOption.OFF);
    List<String> trusted = trusted();
    for (String name : arguments.operands()) {
      if (trusted.contains(name)) {
        decide(name, !isOff);
      } else if (!isOff || !MemberCommands.isRemoved(name, peer)) {
        decide(MemberCommands.peerId(name, peer), !isOff);
      }
    }
    trusted = trusted();
    terminal.json().line("trust").with("trusted", trusted).print();
    String names = MemberCommands.names(trusted, peer);
    terminal
        .out()
        .println(
            "Your runs may go to this machine"
                + (names.isEmpty() ? " only." : ", and to " + names));
  }

  private void decide(String id, boolean isTrusted) throws IOException {
    peer.call(isTrusted ? "PUT" : "DELETE", LENDERS + "/" + id);
  }

  private List<String> trusted() throws IOException {
    return Json.strings(peer.call("GET", LENDERS).path("trusted"));
  }
}
