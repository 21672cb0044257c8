package io.grapevine.cli;

import java.io.InputStream;
import java.io.PrintStream;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Runs the command that the arguments name. The first argument without dashes is the name; without
 * one, the peer starts.
 */
public final class CommandLine {
  /** The command did its work, and the peer is to be started with the settings. */
  public static final int START = -1;

  /** The command did its work. */
  public static final int DONE = 0;

  /** The command failed; standard error says why. */
  public static final int FAILED = 1;

  /** There is no such command or option. */
  public static final int UNKNOWN = 2;

  private static final String JOIN = "join";
  private static final List<String> HELP = List.of("--help", "-h", "help");
  private static final List<String> VERSION = List.of("--version", "-version", "-V");

  /** A name with a dot, which the peer checks at its start, or a switch of Spring Boot. */
  private static final Pattern SETTING = Pattern.compile("(?s)--([^=]+\\.[^=]+|debug|trace)(=.*)?");

  private static final String USAGE =
      """
      Usage: java -jar grapevine.jar [COMMAND] [--SETTING=VALUE ...]

        (no command)  starts a peer
        invite        prints the line that lets one new machine join
        join          reads that line from standard input, joins its network and starts a peer
        members       lists the machines of the network
        appoint NAME  makes a machine an administrator, which can invite and remove
        remove NAME   removes a machine from the network
        doctor        finds out what is wrong with the peer, and what to do
        --version     prints the version

      Run commands in the directory of the peer, as its user: they read its key in data/.
      A file with settings: --spring.config.import=FILE
      """;

  private final Map<String, String> environment;
  private final InputStream in;
  private final PrintStream out;
  private final PrintStream errors;

  /**
   * @param environment the variables of this process
   * @param in has the invitation for {@code join}
   * @param out gets the answers
   * @param errors gets the reasons of failures
   */
  public CommandLine(
      Map<String, String> environment, InputStream in, PrintStream out, PrintStream errors) {
    this.environment = environment;
    this.in = in;
    this.out = out;
    this.errors = errors;
  }

  /** Whether the arguments have anything but settings, so that {@link #run} has to read them. */
  public static boolean isCommand(String... arguments) {
    return !List.of(arguments).stream().allMatch(SETTING.asMatchPredicate());
  }

  /** Whether a peer is to be started, maybe after a command. */
  public static boolean startsPeer(String... arguments) {
    return !isCommand(arguments) || List.of(arguments).contains(JOIN);
  }

  /** The settings among the arguments. */
  public static String[] settings(String... arguments) {
    return List.of(arguments).stream()
        .filter(argument -> argument.startsWith("-"))
        .toArray(String[]::new);
  }

  /**
   * Runs the command that the arguments name.
   *
   * @return the exit status for the process, or {@link #START}
   */
  public int run(String... arguments) {
    List<String> all = List.of(arguments);
    List<String> words = all.stream().filter(argument -> !argument.startsWith("-")).toList();
    if (!isCommand(arguments) || all.stream().anyMatch(HELP::contains)) {
      out.print(USAGE);
      return DONE;
    }
    if (all.stream().anyMatch(VERSION::contains)) {
      String version = CommandLine.class.getPackage().getImplementationVersion();
      out.println("Grapevine " + Objects.requireNonNullElse(version, "development"));
      return DONE;
    }
    List<String> unknown =
        Stream.of(settings(arguments)).filter(SETTING.asMatchPredicate().negate()).toList();
    if (!unknown.isEmpty()) {
      unknown.forEach(option -> errors.println(unknownOption(option)));
      return UNKNOWN;
    }
    Settings settings = new Settings(List.of(settings(arguments)), environment);
    List<String> rest = words.subList(1, words.size());
    try {
      switch (words.getFirst()) {
        case "invite" -> Commands.invite(settings, out);
        case JOIN -> Commands.join(rest, settings, in, out);
        case "members" -> Commands.members(settings, out);
        case "appoint" -> Commands.appoint(String.join(" ", rest), settings, out);
        case "remove" -> Commands.remove(String.join(" ", rest), settings, out);
        case "doctor" -> Commands.doctor(settings, out);
        default -> {
          errors.println(unknown(words.getFirst()));
          return UNKNOWN;
        }
      }
      return words.getFirst().equals(JOIN) ? START : DONE;
    } catch (CommandException failed) {
      errors.println(failed.getMessage());
      return FAILED;
    }
  }

  private static String unknown(String word) {
    return word.contains("=")
        ? "A setting begins with two dashes: --%s=VALUE".formatted(word.split("=", 2)[0])
        : "There is no command %s. The commands are listed by: java -jar grapevine.jar help"
            .formatted(word);
  }

  /** Names the setting for an option that other programs have. */
  private static String unknownOption(String option) {
    String[] parts = option.split("=", 2);
    String value = parts.length > 1 ? parts[1] : "VALUE";
    String advice =
        switch (parts[0]) {
          case "--port", "-p" -> "Write --server.port=" + value;
          case "--host" -> "Write --server.address=" + value;
          case "--name" -> "Write --grapevine.name=" + value;
          default -> "A setting has two dashes and its full name, as --grapevine.roles=worker";
        };
    return "There is no option %s. %s".formatted(parts[0], advice);
  }
}
