package io.grapevine.cli;

import io.grapevine.cli.common.PeerClient;
import io.grapevine.cli.common.Terminal;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;

/** Leaves the network. The peer refuses while it has unfinished jobs. */
@Command(name = "leave", description = "Remove this machine from its network.")
record LeaveCommand(Terminal terminal, PeerClient peer) implements Callable<Integer> {
  @Override
  public Integer call() throws IOException {
    peer.call("POST", "/network/leave");
    terminal.print("This machine has left its network. You can stop its peer now.");
    return ExitCode.OK;
  }
}
