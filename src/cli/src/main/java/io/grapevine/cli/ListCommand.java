package io.grapevine.cli;

import io.grapevine.cli.common.PeerClient;
import io.grapevine.cli.common.PeerCommand;
import io.grapevine.cli.common.Terminal;
import java.io.IOException;
import java.util.List;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Option;
import tools.jackson.databind.JsonNode;

/** Base class of the commands that print a list from the REST API, as a table or as JSON. */
abstract class ListCommand extends PeerCommand {
  private final List<String> header;

  @Option(names = "--json", description = "Print a JSON array.")
  boolean json;

  ListCommand(Terminal terminal, PeerClient peer, String... header) {
    super(terminal, peer);
    this.header = List.of(header);
  }

  abstract List<JsonNode> items() throws IOException;

  abstract List<String> row(JsonNode item);

  /** Prints any warnings about the items below the table. */
  void printWarnings(List<JsonNode> items) {}

  @Override
  public Integer call() throws IOException {
    if (json) {
      terminal.printJson(items());
    } else {
      List<JsonNode> items = items();
      terminal.printTable(header, items.stream().map(this::row).toList());
      printWarnings(items);
    }
    return ExitCode.OK;
  }
}
