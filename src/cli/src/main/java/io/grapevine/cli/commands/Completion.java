package io.grapevine.cli.commands;

import io.grapevine.cli.client.Terminal;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import tools.jackson.databind.JsonNode;

/**
 * Completes a word for the shells. Their scripts only pass the words on, so they stay right when
 * the jar is replaced.
 */
public record Completion(Terminal terminal) {
  /** The first argument of the scripts' call. */
  public static final String WORD = "--complete";

  /** The answer that lets the shell offer the names of files. */
  private static final List<String> FILES = List.of(":files");

  /**
   * The words that fit.
   *
   * @param words those after {@code grapevine}; the last one is to be completed, and may be empty
   * @return each a word, a tab and a description; or {@link #FILES}
   */
  public List<String> complete(List<String> words) {
    if (words.isEmpty()) {
      return List.of();
    }
    try {
      List<String> all = candidates(words.subList(0, words.size() - 1), words.getLast());
      return all.equals(FILES)
          ? all
          : all.stream().filter(one -> one.startsWith(words.getLast())).toList();
    } catch (IOException wrongWordsOrNoPeer) {
      return List.of();
    }
  }

  private List<String> candidates(List<String> before, String begun) throws IOException {
    if (before.isEmpty()) {
      return values("[COMMAND]");
    }
    Command command = Arguments.command(before.getFirst());
    Optional<Option> open = command.option(before.getLast()).filter(one -> !one.value().isEmpty());
    List<String> whole = open.isPresent() ? before.subList(0, before.size() - 1) : before;
    if (whole.contains("--") || !Arguments.parse(whole).operands().isEmpty()) {
      return command.operands().contains("PROGRAM") ? FILES : List.of();
    }
    if (open.isPresent()) {
      return values(open.get().value());
    }
    List<String> operands = begun.startsWith("-") ? List.of() : values(command.operands());
    return operands.isEmpty()
        ? command.allOptions().stream().map(one -> one.word() + "\t" + one.summary()).toList()
        : operands;
  }

  private List<String> values(String kind) throws IOException {
    List<String> values = new ArrayList<>();
    switch (kind) {
      case "[COMMAND]" -> {
        for (Command command : CommandTable.listed()) {
          values.add(command.word() + "\t" + command.summary());
        }
      }
      case "MACHINE", "[MACHINE]" -> {
        for (JsonNode member : MemberCommands.members(terminal.peer(List.of()))) {
          // A machine chooses its name, and the shell would run what it inserts.
          if (MemberCommands.name(member).matches("\\w[\\w.-]*")) {
            values.add(MemberCommands.name(member) + "\t" + MemberCommands.state(member));
          }
        }
      }
      case "PATH" -> values.addAll(FILES);
      default -> {
        for (CommandSet set : CommandTable.sets()) {
          values.addAll(set.complete(kind, terminal));
        }
      }
    }
    return values;
  }
}
