package io.grapevine.cli.commands;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toList;

import io.grapevine.cli.client.JsonLines;
import io.grapevine.cli.client.Terminal;
import io.grapevine.cli.client.UsageException;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Prints the tables of commands and options. */
final class Help {
  /** The commands that everyone needs, in the order in which a new user meets them. */
  private static final List<String> FIRST = List.of("invite", "join", "run", "status", "doctor");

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
    out.printf("%nUsage: grapevine COMMAND [OPTION ...]%n");
    printGroup(
        "Getting started",
        FIRST.stream().flatMap(word -> CommandTable.named(word).stream()).toList(),
        out);
    CommandTable.listed().stream()
        .filter(command -> !FIRST.contains(command.word()))
        .collect(groupingBy(Command::group, LinkedHashMap::new, toList()))
        .forEach((title, commands) -> printGroup(title, commands, out));
    out.print(
        """

        For the options of a command, run: grapevine help COMMAND
        start and join take settings, and keep them: --grapevine.name=gpu-box
        java -jar grapevine.jar takes the same commands; without one, it runs a peer here.
        GRAPEVINE_URL and GRAPEVINE_KEY name another peer than yours.
        Every command takes --json, and then prints JSON objects for programs.
        """);
  }

  private static void printGroup(String title, List<Command> commands, PrintStream out) {
    out.printf("%n%s:%n", title);
    commands.forEach(command -> out.printf("  %-9s %s%n", command.word(), command.summary()));
  }
}
