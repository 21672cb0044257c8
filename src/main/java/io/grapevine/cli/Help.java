package io.grapevine.cli;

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
    for (Command command : Command.values()) {
      out.printf("  %-8s %s%n", command.word(), command.summary());
    }
    out.print(
        """

        Begin on one machine with: grapevine lend --to NAME
        Then, on the machine NAME: grapevine run -- python3 train.py

        java -jar grapevine.jar takes the same commands; without one, it starts a peer here.
        start and join take settings: --grapevine.name=gpu-box, --spring.config.import=FILE
        GRAPEVINE_URL and GRAPEVINE_KEY name another peer than yours.
        """);
  }
}
