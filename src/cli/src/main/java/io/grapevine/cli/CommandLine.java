package io.grapevine.cli;

import io.grapevine.cli.client.CommandException;
import io.grapevine.cli.client.PeerClient;
import io.grapevine.cli.client.PeerException;
import io.grapevine.cli.client.PeerFolders;
import io.grapevine.cli.client.Settings;
import io.grapevine.cli.client.Terminal;
import io.grapevine.cli.client.ThisProcess;
import io.grapevine.cli.client.UsageException;
import io.grapevine.cli.commands.Arguments;
import io.grapevine.cli.commands.Command;
import io.grapevine.cli.commands.CommandTable;
import io.grapevine.cli.commands.Completion;
import io.grapevine.cli.commands.ServiceCommand;
import io.grapevine.cli.commands.StartMode;
import io.grapevine.cli.launcher.ClassArchive;
import io.grapevine.cli.launcher.Installer;
import io.grapevine.cli.launcher.JavaOptions;
import io.grapevine.cli.launcher.Signals;
import io.grapevine.cli.service.PeerProcess;
import io.grapevine.cli.service.PeerService;
import io.grapevine.coordination.machine.PrivateFiles;
import io.grapevine.os.OperatingSystem;
import java.io.IOException;
import java.nio.file.Path;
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
    if (OperatingSystem.WINDOWS.isCurrent()) {
      return requireOnlySettings(words);
    }
    Terminal terminal = Terminal.ofProcess();
    boolean startsPeer = startsPeer(words);
    if (startsPeer && Installer.jar().isPresent()) {
      // First of all, since only a folder without data is known to be the user's own.
      new PeerFolders(terminal).remember();
      repairModes(terminal);
    }
    List<String> exact = ThisProcess.arguments(List.of(words));
    if (startsPeer) {
      exact = StartMode.choose(exact, () -> StartMode.hasTerminal(Terminal.ofProcess()));
    }
    if (startsPeer && !StartMode.isBackground(exact)) {
      JavaOptions.apply();
    }
    Command command = first(exact).orElse(ServiceCommand.START);
    if (!command.ignoredSignals().isEmpty()) {
      Signals.ignore(command.ignoredSignals().toArray(new String[0]));
    }
    if (command instanceof ServiceCommand own && own.talksToUser() && !terminal.isInteractive()) {
      terminal = terminal.withStderrChecked();
    }
    int status = new CommandLine(terminal).run(exact.toArray(new String[0]));
    if (status != Command.START_PEER) {
      ClassArchive.update(
          status == Command.DONE && PeerClient.hasCalled() && command != ServiceCommand.UNINSTALL);
      System.exit(status);
    }
    try {
      return prepareForPeer(exact, terminal).toArray(String[]::new);
    } catch (IOException failed) {
      terminal.say(CommandException.explain(failed));
      System.exit(command.exitCode(failed));
      throw new AssertionError(failed);
    }
  }

  private static void repairModes(Terminal terminal) {
    try {
      for (Path file : PrivateFiles.repairModes(terminal.folder().resolve("data"))) {
        terminal.say(
            "warning: the mode of %s was unsafe or unusable, and is repaired. If you did not change it, a borrower may have."
                .formatted(file));
      }
    } catch (IOException _) {
      // The start fails for the same reason, and names it.
    }
  }

  /** Makes this process the peer of its folder, and returns the peer's settings. */
  private static List<String> prepareForPeer(List<String> words, Terminal terminal)
      throws IOException {
    List<String> settings = new ArrayList<>(Arguments.settingsAmong(words.toArray(String[]::new)));
    if (StartMode.usesKeptSettings(words)) {
      settings = PeerService.prepareForeground(settings, terminal);
    }
    if (Installer.jar().isPresent() || StartMode.usesKeptSettings(words)) {
      Path data = new PeerClient(new Settings(settings, terminal.environment())).data();
      new PeerProcess(data).claim();
    }

    if (Arguments.asksForJson(words)
        && settings.stream().noneMatch(setting -> setting.startsWith(LOG_FORMAT))) {
      settings.add(LOG_FORMAT + "ecs");
    }
    return settings;
  }

  /** Only the service runs on Windows, so any word but a setting ends the process. */
  private static String[] requireOnlySettings(String... words) {
    if (Arguments.settingsAmong(words).size() < words.length) {
      System.err.println(
          "grapevine: On Windows, use this command in WSL 2, which also has the sandbox.");
      System.exit(1);
    }
    return words;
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
    return run(List.of(words), (arguments, chosen) -> arguments.command().run(arguments, chosen));
  }

  /** Carries out a command whose arguments are parsed, as {@link Command#run} does. */
  @FunctionalInterface
  public interface Action {
    int run(Arguments arguments, Terminal terminal) throws IOException;
  }

  /**
   * Parses the arguments, lets an action do the work, and reports its failure as that of any
   * command.
   */
  public int run(List<String> all, Action action) {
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
      return action.run(arguments, chosen);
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
