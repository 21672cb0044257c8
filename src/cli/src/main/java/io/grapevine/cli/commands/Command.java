package io.grapevine.cli.commands;

import io.grapevine.cli.client.Terminal;
import io.grapevine.cli.client.UsageException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * One command of the program, such as {@code grapevine members}. Commands run without Spring, so
 * that they answer at once. The built-in ones are enum constants, which load faster than lambdas.
 */
public interface Command {
  /** The result of a command after which the peer is to start, with the given settings. */
  int START_PEER = -1;

  /** The exit code of a command that did its work. */
  int DONE = 0;

  /** The exit code of a command that failed; standard error says why. */
  int FAILED = 1;

  /** The exit code for an unknown command or option. */
  int WRONG_USAGE = 2;

  /** The word that names it. One that begins with two dashes is internal, and is not listed. */
  String word();

  /**
   * What follows the options, as the help shows it; empty if nothing may. If it has the word {@code
   * PROGRAM}, all words after the first operand are operands, too.
   */
  String operands();

  /** What it does, in one line without a full stop. */
  String summary();

  /** The heading under which the help lists it. */
  String group();

  /** Its own options, in the order of the help. */
  default List<Option> options() {
    return List.of();
  }

  /** Its own options, and those that every command has. */
  default List<Option> allOptions() {
    List<Option> all = new ArrayList<>(options());
    all.add(ServiceOption.JSON);
    return all;
  }

  /**
   * Does the work.
   *
   * @return the exit code, or {@link #START_PEER}
   * @throws IOException with a message for the user, which says what to do
   */
  int run(Arguments arguments, Terminal terminal) throws IOException;

  /** The signals, such as {@code HUP}, that the process ignores while it runs this command. */
  default List<String> ignoredSignals() {
    return List.of();
  }

  /** The exit code after a failure, which may also be one of parsing the arguments. */
  default int exitCode(IOException failure) {
    return failure instanceof UsageException ? WRONG_USAGE : FAILED;
  }

  /** The option with this spelling. */
  default Optional<Option> option(String spelling) {
    for (Option option : allOptions()) {
      if (option.spellings().contains(spelling)) {
        return Optional.of(option);
      }
    }
    return Optional.empty();
  }
}
