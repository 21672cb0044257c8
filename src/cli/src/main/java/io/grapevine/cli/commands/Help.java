package io.grapevine.cli.commands;

import io.grapevine.cli.client.JsonLines;
import io.grapevine.cli.client.Terminal;
import io.grapevine.cli.client.UsageException;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Prints the tables of commands and options. */
final class Help {
  private Help() {}

  static void print(List<String> topic, Terminal terminal) throws UsageException {
    PrintStream out = terminal.out();
    if (topic.isEmpty()) {
      printCommands(out);
      CommandTable.listed().forEach(command -> print(command, terminal.json()));
      return;
    }
    Command command = Arguments.command(topic.getFirst());
    print(command, terminal.json());
    out.println(
        ("Usage: grapevine " + command.word() + " [OPTION ...] " + command.operands()).strip());
    out.printf("%s.%n%n", command.summary());
    for (Option option : command.allOptions()) {
      String usage = String.join(", ", option.spellings()) + " " + option.value();
      out.printf("  %-20s %s%n", usage, option.summary());
    }
  }

  private static void print(Command command, JsonLines json) {
    List<Map<String, Object>> options = new ArrayList<>();
    for (Option option : command.allOptions()) {
      options.add(
          new TreeMap<>(
              Map.of(
                  "spellings",
                  option.spellings(),
                  "value",
                  option.value(),
                  "summary",
                  option.summary())));
    }
    json.line("command")
        .with("name", command.word())
        .with("operands", command.operands())
        .with("summary", command.summary())
        .with("options", options)
        .print();
  }

  private static void printCommands(PrintStream out) {
    out.println("Begin on your first machine with:  grapevine invite --mine");
    out.println("Then, on each other one:           grapevine join");
    CommandTable.firstUse()
        .ifPresent(use -> out.println("Then, on any of them:              " + use));
    out.printf("%nUsage: grapevine COMMAND [OPTION ...]%n%n");
    for (Command command : CommandTable.listed()) {
      out.printf("  %-9s %s%n", command.word(), command.summary());
    }
    out.print(
        """

        start and join take settings, and keep them: --grapevine.name=gpu-box
        java -jar grapevine.jar takes the same commands; without one, it runs a peer here.
        GRAPEVINE_URL and GRAPEVINE_KEY name another peer than yours.
        Every command takes --json, and then prints JSON objects for programs.
        """);
  }
}
