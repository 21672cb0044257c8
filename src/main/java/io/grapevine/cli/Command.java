package io.grapevine.cli;

import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** The table of commands. Parsing, help and completion read it. */
enum Command {
  RUN(
      "[--] PROGRAM [ARGUMENT ...]",
      "Runs a command on a free machine, as if it ran here",
      Option.DETACH,
      Option.EACH,
      Option.CPUS,
      Option.MEMORY,
      Option.GPU,
      Option.ON,
      Option.OS,
      Option.IMAGE,
      Option.WITH,
      Option.OUT,
      Option.KEEP,
      Option.ENV,
      Option.RETRIES,
      Option.TIMEOUT,
      Option.AFTER,
      Option.ONCE,
      Option.HOME,
      Option.YES),
  JOBS("", "Lists your runs", Option.ALL),
  LOGS("[RUN]", "Prints the output of a run, by default the latest", Option.FOLLOW),
  FETCH("[RUN]", "Waits for the end of a run, and brings its files back"),
  CANCEL("RUN ...", "Ends runs"),
  RETRY("[RUN]", "Runs again what has failed, with the files as they are now", Option.DETACH),
  LEND(
      "",
      "Lets other machines run commands here, or shows which may",
      Option.TO,
      Option.READ,
      Option.OFF),
  TRUST("[MACHINE]", "Lets a machine that lends get your runs, or shows which may", Option.OFF),
  START("", "Starts a peer"),
  INVITE("", "Prints the line that lets one new machine join"),
  JOIN("", "Reads that line from standard input, joins its network and starts a peer"),
  MEMBERS("", "Lists the machines of the network"),
  APPOINT("MACHINE", "Makes a machine an administrator, which can invite and remove"),
  REMOVE("MACHINE", "Removes a machine from the network"),
  LEAVE("", "Hands the jobs of this machine over, and removes it from the network"),
  DOCTOR("", "Finds out what is wrong with the peer, and what to do"),
  FOLDER("", "Prints the folder of your peer, which has its data/"),
  INSTALL("", "Installs the command grapevine for you, with completion for bash, zsh and fish"),
  VERSION("", "Prints the version"),
  HELP("[COMMAND]", "Lists the commands, or the options of one");

  private final String operands;
  private final String summary;

  @SuppressWarnings("ImmutableEnumChecker") // List.of
  private final List<Option> options;

  Command(String operands, String summary, Option... options) {
    this.operands = operands;
    this.summary = summary;
    this.options = List.of(options);
  }

  static Optional<Command> named(String word) {
    for (Command command : values()) {
      if (command.word().equals(word)) {
        return Optional.of(command);
      }
    }
    return Optional.empty();
  }

  String word() {
    return name().toLowerCase(Locale.ROOT);
  }

  /** What follows the options, as the help shows it; empty if nothing may. */
  String operands() {
    return operands;
  }

  String summary() {
    return summary;
  }

  List<Option> options() {
    return options;
  }

  Optional<Option> option(String word) {
    for (Option option : options) {
      if (option.spellings().contains(word)) {
        return Optional.of(option);
      }
    }
    return Optional.empty();
  }
}
