package io.grapevine.cli;

import io.grapevine.cli.common.PeerClient;
import io.grapevine.cli.common.PeerCommand;
import io.grapevine.cli.common.Terminal;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Option;
import tools.jackson.databind.JsonNode;

/** Prints the results of the peer's diagnostic checks, and fails on any error or warning. */
@Command(name = "doctor", description = "Diagnose problems with the peer, and suggest fixes.")
final class DoctorCommand extends PeerCommand {
  @Option(names = "--json", description = "Print a JSON array.")
  boolean json;

  DoctorCommand(Terminal terminal, PeerClient peer) {
    super(terminal, peer);
  }

  @Override
  public Integer call() throws IOException {
    JsonNode findings = peer.call("GET", "/doctor").required("findings");
    if (json) {
      terminal.printJson(findings);
    } else {
      findings.forEach(this::print);
    }
    boolean hasProblem =
        findings
            .valueStream()
            .anyMatch(finding -> finding.path("severity").asString("").matches("ERROR|WARNING"));
    return hasProblem ? ExitCode.SOFTWARE : ExitCode.OK;
  }

  private void print(JsonNode finding) {
    terminal.print(
        "%-8s %s: %s"
            .formatted(
                finding.path("severity").asString(""),
                finding.path("subject").asString(""),
                finding.path("message").asString("")));
    finding
        .path("advice")
        .stringValueOpt()
        .ifPresent(advice -> terminal.print("         -> " + advice));
  }
}
