package io.grapevine.cli;

import io.grapevine.cli.client.CommandException;
import io.grapevine.cli.client.PeerClient;
import io.grapevine.cli.client.PeerException;
import io.grapevine.cli.client.PeerFolders;
import io.grapevine.cli.client.Terminal;
import io.grapevine.cli.client.ThisProcess;
import io.grapevine.cli.client.UsageException;
import io.grapevine.cli.commands.Arguments;
import io.grapevine.cli.commands.Command;
import io.grapevine.cli.commands.CommandSet;
import io.grapevine.cli.commands.CommandTable;
import io.grapevine.cli.commands.Completion;
import io.grapevine.cli.commands.ServiceCommand;
import io.grapevine.cli.launcher.ClassArchive;
import io.grapevine.cli.launcher.Installer;
import io.grapevine.cli.launcher.JavaOptions;
import io.grapevine.cli.launcher.QuitSignal;
import io.grapevine.cli.launcher.Signals;
import io.grapevine.cli.launcher.WindowsLauncher;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Runs the command that the arguments name. Without one, the peer starts. */
public final class CommandLine {
  /** A peer logs to stdout, where {@code --json} allows nothing but JSON. */
  private static final String LOG_FORMAT = "--logging.structured.format.console=";

  private final Terminal terminal;

  /** Reads, writes and finds everything through the terminal. */
  public CommandLine(Terminal terminal) {
    this.terminal = terminal;
  }

  /**
   * Runs the command of this process, and ends the process.
   *
   * @return only if a peer is to be started: its settings
   */
  public static String[] runInProcess(String... words) {
    Terminal terminal = Terminal.ofProcess();
    if (WindowsLauncher.isUsed()) {
      launchOnWindows(terminal, words);
    }
    if (startsPeer(words)) {
      if (Installer.jar().isPresent()) {
        // First of all, since only a folder without data is known to be the user's own.
        new PeerFolders(terminal).remember();
      }
      JavaOptions.apply();
    } else {
      QuitSignal.watch();
    }
    Optional<Command> command = first(List.of(words));
    if (command.isPresent() && !command.get().ignoredSignals().isEmpty()) {
      Signals.ignore(command.get().ignoredSignals().toArray(new String[0]));
    }
    if (command.equals(Optional.of(ServiceCommand.JOIN))) {
      // It asks a question although its invitation comes through a pipe.
      terminal = terminal.withStderrChecked();
    }
    List<String> exact = ThisProcess.arguments(List.of(words));
    int status = new CommandLine(terminal).run(exact.toArray(new String[0]));
    if (status != Command.START_PEER) {
      ClassArchive.update(status == Command.DONE && PeerClient.hasCalled());
      System.exit(status);
    }
    List<String> settings = new ArrayList<>(Arguments.settingsAmong(exact.toArray(new String[0])));
    if (Installer.jar().isPresent()) {
      for (CommandSet set : CommandTable.sets()) {
        set.beforePeerStarts(settings, terminal);
      }
    }
    if (Arguments.asksForJson(List.of(words))
        && settings.stream().noneMatch(setting -> setting.startsWith(LOG_FORMAT))) {
      settings.add(LOG_FORMAT + "ecs");
    }
    return settings.toArray(String[]::new);
  }

  /** Does the two things that {@code grapevine.sh} does elsewhere before it starts Java. */
  private static void launchOnWindows(Terminal terminal, String... words) {
    if (words.length == 0) {
      System.exit(new CommandLine(terminal).run(ServiceCommand.HELP.word()));
    }
    try {
      if (startsPeer(words)) {
        WindowsLauncher.runInPeerFolder(ThisProcess.arguments(List.of(words)), terminal);
      }
    } catch (IOException failed) {
      terminal.say(CommandException.explain(failed));
      System.exit(ServiceCommand.START.exitCode(failed));
    }
  }

  /** The command that the first word names, even if the other words are wrong. */
  private static Optional<Command> first(List<String> words) {
    return words.isEmpty() ? Optional.empty() : CommandTable.named(words.getFirst());
  }

  /** Whether a peer is to be started, maybe after a command. */
  static boolean startsPeer(String... words) {
    try {
      return Arguments.parse(List.of(words)).command() instanceof ServiceCommand command
          && command.startsPeer();
    } catch (UsageException wrong) {
      return false;
    }
  }

  /**
   * Runs the command that the arguments name.
   *
   * @return the exit code for the process, or {@link Command#START_PEER}
   */
  public int run(String... words) {
    List<String> all = List.of(words);
    Terminal chosen = Arguments.asksForJson(all) ? terminal.withJson() : terminal;
    try {
      if (!all.isEmpty() && all.getFirst().equals(Completion.WORD)) {
        new Completion(terminal)
            .complete(all.subList(1, all.size()))
            .forEach(terminal.out()::println);
        return Command.DONE;
      }
      Arguments arguments = Arguments.parse(all);
      Command command = arguments.command();
      // Joining explains by itself why an invitation is no argument.
      if (command.operands().isEmpty()
          && !arguments.operands().isEmpty()
          && command != ServiceCommand.JOIN) {
        throw new UsageException(
            "%s takes no arguments. See: grapevine help %<s".formatted(command.word()));
      }
      return command.run(arguments, chosen);
    } catch (IOException failed) {
      String message = CommandException.explain(failed);
      int exitCode = first(all).orElse(ServiceCommand.START).exitCode(failed);
      chosen.say(message);
      chosen.json().error(codeOf(failed), message, exitCode);
      return exitCode;
    }
  }

  private static String codeOf(IOException failure) {
    return switch (failure) {
      case UsageException _ -> "usage";
      case PeerException peer -> peer.isTemporary() ? "unavailable" : "refused";
      default -> "failed";
    };
  }
}
