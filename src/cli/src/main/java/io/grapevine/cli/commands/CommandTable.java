package io.grapevine.cli.commands;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.ServiceConfigurationError;
import java.util.ServiceLoader;

/** All commands of the program: those of the features, then those of the service. */
public final class CommandTable {
  private static final List<CommandSet> SETS = load();

  private CommandTable() {}

  private static List<CommandSet> load() {
    List<CommandSet> sets = new ArrayList<>();
    Iterator<CommandSet> providers = ServiceLoader.load(CommandSet.class).iterator();
    while (true) {
      try {
        if (!providers.hasNext()) {
          return List.copyOf(sets);
        }
        sets.add(providers.next());
      } catch (ServiceConfigurationError absent) {
        // A build may leave out the folder of a feature. Only that error has no cause.
        if (absent.getCause() != null) {
          throw absent;
        }
      }
    }
  }

  /** The sets of commands that the features have added. */
  public static List<CommandSet> sets() {
    return SETS;
  }

  /** The first thing to try once two machines are connected, if a feature offers one. */
  static Optional<String> firstUse() {
    return SETS.stream().flatMap(set -> set.firstUse().stream()).findFirst();
  }

  /** The command that a word names. */
  public static Optional<Command> named(String word) {
    for (Command command : all()) {
      if (command.word().equals(word)) {
        return Optional.of(command);
      }
    }
    return Optional.empty();
  }

  /** The commands that people use, without the internal ones. */
  static List<Command> listed() {
    return all().stream().filter(command -> !command.word().startsWith("--")).toList();
  }

  private static List<Command> all() {
    List<Command> all = new ArrayList<>();
    for (CommandSet set : SETS) {
      all.addAll(set.commands());
    }
    all.addAll(List.of(ServiceCommand.values()));
    return all;
  }
}
