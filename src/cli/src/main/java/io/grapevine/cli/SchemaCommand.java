package io.grapevine.cli;

import io.grapevine.cli.common.Terminal;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.StoreException;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Parameters;

/** Prints the DDL script for a database administrator. This does not require a running peer. */
@Command(name = "schema", description = "Print the SQL that prepares a PostgreSQL database.")
final class SchemaCommand implements Callable<Integer> {
  private final Terminal terminal;

  @Parameters(
      arity = "0..1",
      paramLabel = "NAME",
      description = "The name of the schema; grapevine by default.")
  String name = Database.SCHEMA;

  SchemaCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    try {
      terminal.out().println(Database.schemaScript(name, List.of("storage", "service")));
      return ExitCode.OK;
    } catch (StoreException _) {
      terminal.note("A schema name may contain only lower-case letters, digits and underscores.");
      return ExitCode.USAGE;
    }
  }
}
