package io.grapevine.cli;

import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;

/** Runs the command that the arguments name. Without one, the peer starts. */
public final class CommandLine {
  /** The command did its work, and the peer is to be started with the settings. */
  public static final int START = -1;

  /** The command did its work. */
  public static final int DONE = 0;

  /** The command failed; standard error says why. */
  public static final int FAILED = 1;

  /** There is no such command or option. */
  public static final int UNKNOWN = 2;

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
    if (startsPeer(words)) {
      JavaOptions.apply();
    }
    String first = words.length == 0 ? "" : words[0];
    if (first.equals(Collector.WORD)) {
      Signals.ignore("HUP", "INT", "TSTP");
    } else if (isRun(first)) {
      // A closed terminal ends no run, and one in the shell's background is not stopped for input.
      Signals.ignore("HUP", "TTIN");
    }
    Terminal terminal = Terminal.ofProcess();
    int status = new CommandLine(terminal).run(words);
    if (status != START) {
      ClassArchive.update(status == DONE && PeerClient.hasCalled());
      System.exit(status);
    }
    List<String> settings = List.of(words).stream().filter(word -> word.startsWith("-")).toList();
    if (Installer.jar().isPresent()) {
      new PeerFolders(terminal).remember();
      try {
        new Collector(terminal, new PeerClient(new Settings(settings, System.getenv()))).ensure();
      } catch (IOException unreadable) {
        terminal.say("Use grapevine fetch for the files of open runs. " + explain(unreadable));
      }
    }
    return settings.toArray(String[]::new);
  }

  private static boolean isRun(String word) {
    return word.equals(Command.RUN.word()) || word.equals(Command.RETRY.word());
  }

  /** Whether a peer is to be started, maybe after a command. */
  static boolean startsPeer(String... words) {
    try {
      Command command = Arguments.parse(List.of(words)).command();
      return command == Command.START || command == Command.JOIN;
    } catch (UsageException wrong) {
      return false;
    }
  }

  /**
   * Runs the command that the arguments name.
   *
   * @return the exit status for the process, or {@link #START}
   */
  public int run(String... words) {
    List<String> all = List.of(words);
    try {
      if (!all.isEmpty() && all.getFirst().equals(Completion.WORD)) {
        new Completion(terminal).complete(all.subList(1, all.size())).forEach(this::print);
        return DONE;
      }
      if (!all.isEmpty() && all.getFirst().equals(Collector.WORD)) {
        new Collector(terminal, terminal.peer(all)).run();
        return DONE;
      }
      return run(all, Arguments.parse(all));
    } catch (IOException failed) {
      terminal.say(explain(failed));
      if (!all.isEmpty() && isRun(all.getFirst())) {
        // The low codes are those of the command that runs.
        return RunRecord.FAILED;
      }
      return failed instanceof UsageException ? UNKNOWN : FAILED;
    }
  }

  /** The JDK's message for most faults of a file is only its name. */
  static String explain(IOException failure) {
    return failure instanceof FileSystemException file && file.getReason() == null
        ? "%s cannot be used (%s). Check that it exists and is yours."
            .formatted(file.getFile(), file.getClass().getSimpleName())
        : String.valueOf(failure.getMessage());
  }

  private int run(List<String> words, Arguments arguments) throws IOException {
    Command command = arguments.command();
    List<String> operands = arguments.operands();
    if (command.operands().isEmpty() && !operands.isEmpty() && command != Command.JOIN) {
      throw new UsageException(
          "%s takes no arguments. See: grapevine help %<s".formatted(command.word()));
    }
    Settings settings = new Settings(arguments.settings(), terminal.environment());
    PeerClient peer = terminal.peer(arguments.settings());
    MemberCommands members = new MemberCommands(peer, terminal.out());
    RunCommands runs = new RunCommands(terminal, peer);
    int status = command == Command.START || command == Command.JOIN ? START : DONE;
    switch (command) {
      case RUN -> status = runs.run(words, arguments);
      case JOBS -> status = runs.jobs(arguments);
      case LOGS -> status = runs.logs(arguments);
      case FETCH -> status = runs.fetch(arguments);
      case CANCEL -> status = runs.cancel(arguments);
      case RETRY -> status = runs.retry(arguments);
      case LEND -> new LendCommand(terminal, peer).run(arguments);
      case TRUST -> new LendCommand(terminal, peer).trust(arguments);
      case START -> {}
      case INVITE -> members.invite();
      case JOIN -> Joining.join(operands, settings, terminal);
      case MEMBERS -> members.list();
      case LEAVE -> members.leave();
      case APPOINT -> members.appoint(String.join(" ", operands));
      case REMOVE -> members.remove(String.join(" ", operands));
      case DOCTOR -> members.doctor();
      case FOLDER -> print(new PeerFolders(terminal).find().toString());
      case INSTALL -> Installer.install(jar(), terminal);
      case VERSION -> print("Grapevine " + version());
      case HELP -> Help.print(operands, terminal.out());
    }
    return status;
  }

  private void print(String line) {
    terminal.out().println(line);
  }

  private static Path jar() throws CommandException {
    return Installer.jar()
        .orElseThrow(() -> new CommandException("There is no jar. Build it: ./mvnw package"));
  }

  private static String version() {
    return Objects.requireNonNullElse(
        CommandLine.class.getPackage().getImplementationVersion(), "development");
  }
}
