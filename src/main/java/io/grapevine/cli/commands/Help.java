package io.grapevine.cli.commands;

import io.grapevine.cli.client.UsageException;
import java.io.PrintStream;
import java.util.List;

/** Prints the tables of commands and options for people. */
final class Help {
  private Help() {}

  static void print(List<String> topic, PrintStream out) throws UsageException {
    if (topic.isEmpty()) {
      printCommands(out);
      return;
    }
    Command command = Arguments.command(topic.getFirst());
    String options = command.options().isEmpty() ? "" : " [OPTION ...]";
    out.println(
        ("Usage: grapevine " + command.word() + options + " " + command.operands()).strip());
    out.printf("%s.%n%s", command.summary(), options.isEmpty() ? "" : System.lineSeparator());
    for (Option option : command.options()) {
      String usage = String.join(", ", option.spellings()) + " " + option.value();
      out.printf("  %-20s %s%n", usage, option.summary());
    }
  }

  private static void printCommands(PrintStream out) {
    out.printf("Usage: grapevine COMMAND [OPTION ...]%n%n");
    for (Command command : CommandTable.listed()) {
      out.printf("  %-8s %s%n", command.word(), command.summary());
    }
    for (CommandSet set : CommandTable.sets()) {
      out.print(set.firstSteps().isEmpty() ? "" : System.lineSeparator() + set.firstSteps());
    }
    out.print(
        """

        java -jar grapevine.jar takes the same commands; without one, it starts a peer here.
        start and join take settings: --grapevine.name=gpu-box, --spring.config.import=FILE
        GRAPEVINE_URL and GRAPEVINE_KEY name another peer than yours.
        """);
  }
}
