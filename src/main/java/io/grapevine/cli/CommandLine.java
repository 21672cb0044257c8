package io.grapevine.cli;

import java.io.InputStream;
import java.io.PrintStream;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedMap;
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

  /** The settings for options that other programs have. */
  private static final Map<String, String> MEANT =
      Map.of(
          "--port",
          "--server.port",
          "-p",
          "--server.port",
          "--host",
          "--server.address",
          "--name",
          "--grapevine.name");

  /** By name, in the order of the help. */
  private final SequencedMap<String, Entry> commands = new LinkedHashMap<>();

  private final Map<String, String> environment;
  private final PrintStream out;
  private final PrintStream errors;

  @FunctionalInterface
  private interface Command {
    /**
     * @param arguments without the name of the command and without settings
     * @param out gets the answer
     * @throws CommandException with a sentence for the operator
     */
    void run(List<String> arguments, Settings settings, PrintStream out) throws CommandException;
  }

  /**
   * @param usage the arguments, for the help
   * @param summary one line for the help
   */
  private record Entry(String usage, String summary, Command command) {}

  /**
   * @param environment the variables of this process
   * @param in has the invitation for {@code join}
   * @param out gets the answers
   * @param errors gets the reasons of failures
   */
  public CommandLine(
      Map<String, String> environment, InputStream in, PrintStream out, PrintStream errors) {
    this.environment = environment;
    this.out = out;
    this.errors = errors;
    add("invite", "", "prints the line that lets a new machine join", Commands::invite);
    add(
        JOIN,
        "",
        "reads that line from standard input, joins its network and starts a peer",
        (arguments, settings, answers) -> Commands.join(arguments, settings, in, answers));
    add("members", "", "lists the machines of the network", Commands::members);
    add("remove", "NAME", "removes a machine from the network", Commands::remove);
    add("doctor", "", "finds out what is wrong with the peer, and what to do", Commands::doctor);
  }

  private void add(String name, String usage, String summary, Command command) {
    commands.put(name, new Entry(usage, summary, command));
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
      help();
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
    Entry entry = commands.get(words.getFirst());
    if (entry == null) {
      errors.println(unknown(words.getFirst()));
      return UNKNOWN;
    }
    try {
      Settings settings = new Settings(List.of(settings(arguments)), environment);
      entry.command().run(words.subList(1, words.size()), settings, out);
      return words.getFirst().equals(JOIN) ? START : DONE;
    } catch (CommandException failed) {
      errors.println(failed.getMessage());
      return FAILED;
    }
  }

  private static String unknown(String word) {
    return word.contains("=")
        ? "%s is no command. A setting begins with two dashes: --%s".formatted(word, word)
        : "There is no command %s. The commands are listed by: java -jar grapevine.jar help"
            .formatted(word);
  }

  private static String unknownOption(String option) {
    String[] parts = option.split("=", 2);
    String meant = MEANT.get(parts[0]);
    String advice =
        meant == null
            ? "A setting has two dashes and its full name, as --grapevine.roles=worker"
            : "Write %s=%s".formatted(meant, parts.length > 1 ? parts[1] : "VALUE");
    return "There is no option %s. %s".formatted(parts[0], advice);
  }

  private void help() {
    out.println("java -jar grapevine.jar [--SETTING=VALUE ...]");
    out.println("    starts a peer");
    commands.forEach(
        (name, entry) -> {
          out.printf("java -jar grapevine.jar %s%n", (name + " " + entry.usage()).strip());
          out.printf("    %s%n", entry.summary());
        });
    out.println("java -jar grapevine.jar --version");
    out.println("    prints the version");
    out.println(
        "Commands ask the peer on this machine at port 8080; another one: --server.port=9090");
  }
}
