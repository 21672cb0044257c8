package io.grapevine.cli.commands;

import io.grapevine.cli.client.UsageException;
import io.grapevine.cli.client.Words;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * What was typed, read by the tables of commands and options.
 *
 * @param words all of them, as they were typed
 * @param options the values of each option in their order; an empty text for a switch
 * @param settings such as {@code --server.port=9090}; they start or find a peer
 */
public record Arguments(
    List<String> words,
    Command command,
    Map<Option, List<String>> options,
    List<String> operands,
    List<String> settings) {
  /** A name with a dot, which the peer checks at its start, or a switch of Spring Boot. */
  private static final Pattern SETTING = Pattern.compile("(?s)--([^=]+\\.[^=]+|debug|trace)(=.*)?");

  /** Without a command, the peer starts. */
  public static Arguments parse(List<String> words) throws UsageException {
    Command command = null;
    Map<Option, List<String>> options = new HashMap<>();
    List<String> operands = new ArrayList<>();
    List<String> settings = new ArrayList<>();
    Deque<String> rest = new ArrayDeque<>(words);
    while (!rest.isEmpty()) {
      String word = rest.remove();
      if (word.equals("--help") || word.equals("-h")) {
        List<String> topic = command == null ? List.of() : List.of(command.word());
        return new Arguments(words, ServiceCommand.HELP, jsonAmong(words), topic, List.of());
      } else if (List.of("--version", "-version", "-V").contains(word)) {
        return new Arguments(words, ServiceCommand.VERSION, jsonAmong(words), List.of(), List.of());
      } else if (SETTING.matcher(word).matches()) {
        settings.add(word);
      } else if (command == null && CommandTable.named(word).isPresent()) {
        command = command(word);
      } else if (word.startsWith("-") && !word.equals("--")) {
        readOption(command, word, rest, options);
      } else if (command == null) {
        command = command(word);
      } else {
        if (!word.equals("--")) {
          operands.add(word);
        }
        // The options after a program are its own.
        if (word.equals("--") || command.operands().contains("PROGRAM")) {
          operands.addAll(rest);
          rest.clear();
        }
      }
    }
    return new Arguments(
        words, command == null ? ServiceCommand.START : command, options, operands, settings);
  }

  /** Whether the words ask for JSON, even if they cannot be parsed. */
  public static boolean asksForJson(List<String> words) {
    try {
      return parse(words).has(ServiceOption.JSON);
    } catch (UsageException wrong) {
      return !jsonAmong(words).isEmpty();
    }
  }

  private static Map<Option, List<String>> jsonAmong(List<String> words) {
    int end = words.contains("--") ? words.indexOf("--") : words.size();
    return words.subList(0, end).contains(ServiceOption.JSON.word())
        ? Map.of(ServiceOption.JSON, List.of(""))
        : Map.of();
  }

  /** The words that are settings of the peer, and no options of a command. */
  public static List<String> settingsAmong(String... words) {
    return List.of(words).stream().filter(SETTING.asMatchPredicate()).toList();
  }

  public static Command command(String word) throws UsageException {
    Optional<Command> command = CommandTable.named(word);
    if (command.isEmpty()) {
      throw new UsageException(
          word.contains("=")
              ? "A setting begins with two dashes: --%s=VALUE".formatted(word.split("=", 2)[0])
              : "There is no command %s. %sFor a list, run: grapevine help"
                  .formatted(
                      word,
                      Words.didYouMean(
                          word, CommandTable.listed().stream().map(Command::word).toList())));
    }
    return command.get();
  }

  private static void readOption(
      @Nullable Command command, String word, Deque<String> rest, Map<Option, List<String>> options)
      throws UsageException {
    String[] parts = word.split("=", 2);
    Option option = command == null ? null : command.option(parts[0]).orElse(null);
    if (option == null) {
      throw new UsageException(
          parts[0].equals(ServiceOption.JSON.word())
              ? "Write --json after the command, as in: grapevine members --json"
              : "There is no option %s. %s".formatted(parts[0], advice(command, parts)));
    }
    String value = parts.length > 1 ? parts[1] : "";
    if (option.value().isEmpty()) {
      if (parts.length > 1) {
        throw new UsageException("%s takes no value. Leave it out.".formatted(parts[0]));
      }
    } else {
      if (parts.length == 1 && !rest.isEmpty() && !rest.element().startsWith("--")) {
        value = rest.remove();
      }
      if (value.isEmpty()) {
        throw new UsageException("%s needs a value: %<s %s".formatted(parts[0], option.value()));
      }
    }
    options.computeIfAbsent(option, _ -> new ArrayList<>()).add(value);
  }

  /** Names the option or the setting that was probably meant. */
  private static String advice(@Nullable Command command, String[] parts) {
    List<Option> known = command == null ? List.of() : command.allOptions();
    String guess = Words.didYouMean(parts[0], known.stream().map(Option::word).toList());
    if (command != null
        && command != ServiceCommand.START
        && command != ServiceCommand.JOIN
        && !command.options().isEmpty()) {
      return guess + "The options are listed by: grapevine help " + command.word();
    }
    if (!guess.isEmpty()) {
      return guess.strip();
    }
    String value = parts.length > 1 ? parts[1] : "VALUE";
    return switch (parts[0]) {
      case "--port", "-p" -> "Write --server.port=" + value;
      case "--host" -> "Write --server.address=" + value;
      case "--name" -> "Write --grapevine.name=" + value;
      default -> "A setting has two dashes and its full name, as --grapevine.roles=worker";
    };
  }

  public boolean has(Option option) {
    return options.containsKey(option);
  }

  public List<String> all(Option option) {
    return options.getOrDefault(option, List.of());
  }

  /** The last value of the option. */
  public Optional<String> value(Option option) {
    return has(option) ? Optional.of(all(option).getLast()) : Optional.empty();
  }
}
