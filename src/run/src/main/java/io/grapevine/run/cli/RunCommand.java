package io.grapevine.run.cli;

import io.grapevine.cli.client.PeerClient;
import io.grapevine.cli.client.PeerFolders;
import io.grapevine.cli.client.Terminal;
import io.grapevine.cli.client.UsageException;
import io.grapevine.cli.commands.Arguments;
import io.grapevine.cli.commands.Command;
import io.grapevine.cli.commands.Option;
import io.grapevine.cli.service.PeerLog;
import io.grapevine.run.request.MissingProgram;
import io.grapevine.run.request.RunOption;
import io.grapevine.run.socket.Session;
import io.grapevine.run.socket.SocketClient;
import io.grapevine.run.store.Run;
import java.io.IOException;
import java.util.List;
import java.util.Locale;

/** The commands that start, follow and allow runs. */
public enum RunCommand implements Command {
  RUN(
      "[--] PROGRAM [ARGUMENT ...]",
      "Runs a command on a free machine, as if it ran here",
      RunOption.DETACH,
      RunOption.EACH,
      RunOption.NULL,
      RunOption.SPLIT,
      RunOption.CPUS,
      RunOption.MEMORY,
      RunOption.GPU,
      RunOption.ON,
      RunOption.OS,
      RunOption.IMAGE,
      RunOption.WITH,
      RunOption.OUT,
      RunOption.FRESH,
      RunOption.GIT_HISTORY,
      RunOption.DRY_RUN,
      RunOption.KEEP,
      RunOption.PORT,
      RunOption.LIVE,
      RunOption.ENV,
      RunOption.RETRIES,
      RunOption.TIMEOUT,
      RunOption.AFTER,
      RunOption.TTY,
      RunOption.NO_TTY,
      RunOption.YES),
  SHELL(
      "",
      "Opens a shell in this project's workspace",
      RunOption.CPUS,
      RunOption.MEMORY,
      RunOption.GPU,
      RunOption.ON,
      RunOption.IMAGE,
      RunOption.WITH,
      RunOption.OUT,
      RunOption.FRESH,
      RunOption.GIT_HISTORY,
      RunOption.ENV,
      RunOption.PORT,
      RunOption.LIVE,
      RunOption.TTY,
      RunOption.NO_TTY,
      RunOption.YES),
  JOBS("", "Lists your runs, and the pools of Python", RunOption.ALL),
  LOGS(
      "[RUN]",
      "Prints the output of a run, by default the latest, or the log of the peer",
      RunOption.FOLLOW,
      RunOption.PEER),
  FETCH("[RUN]", "Brings back the files that a run has written so far, or waits for them"),
  WAIT(
      "[RUN ...]",
      "Waits until runs are over and their files are here, and exits with their code",
      RunOption.WAIT_TIMEOUT),
  CANCEL("RUN ...", "Ends runs, or pools of Python"),
  RETRY(
      "[RUN]",
      "Repeats a failed run or its failed items, with your current files",
      RunOption.DETACH),
  UNDO("RUN", "Restores what a run has overwritten or deleted, and removes what it has added"),
  CLEAN(
      "",
      "Removes this project's workspaces and their caches from the machines",
      RunOption.ALL_PROJECTS,
      RunOption.ON,
      RunOption.LENT),
  LEND(
      "",
      "Lets other machines run commands here, or shows which may",
      RunOption.TO,
      RunOption.READ,
      RunOption.NO_SANDBOX,
      RunOption.OFF),
  TRUST(
      "[MACHINE]",
      "Allows a machine to get your runs and files, or shows which may",
      RunOption.OFF),
  POOL("ID", "Lasts as long as a pool of the Python package, and then ends its workers"),
  LAND("NAME TREE NANOS NUMBER JOB", "Brings back the files of a worker of such a pool"),
  UPLOAD(
      "[PLACE=FOLDER ...]",
      "Uploads the project and these folders for the Python package",
      RunOption.DRY_RUN,
      RunOption.WITH,
      RunOption.YES);

  private final String operands;
  private final String summary;

  @SuppressWarnings("ImmutableEnumChecker") // List.of
  private final List<Option> options;

  RunCommand(String operands, String summary, Option... options) {
    this.operands = operands;
    this.summary = summary;
    this.options = List.of(options);
  }

  @Override
  public String word() {
    // The usage does not list a word that begins with two dashes.
    return (this == POOL || this == LAND || this == UPLOAD ? "--" : "")
        + name().toLowerCase(Locale.ROOT);
  }

  @Override
  public String operands() {
    return operands;
  }

  @Override
  public String summary() {
    return summary;
  }

  @Override
  public String group() {
    return this == LEND || this == TRUST ? "Sharing machines" : "Your runs";
  }

  @Override
  public List<Option> options() {
    return options;
  }

  /**
   * Whether the user's peer carries it out. The others are calls of any peer's HTTP API, or none.
   */
  public boolean isServed(Arguments arguments) {
    return this != LEND
        && this != TRUST
        && !arguments.has(RunOption.PEER)
        && !arguments.has(RunOption.LENT);
  }

  @Override
  public int run(Arguments arguments, Terminal terminal) throws IOException {
    PeerClient peer = terminal.peer(arguments.settings());
    if (isServed(arguments)) {
      return new SocketClient(terminal, peer).run(arguments.words());
    }
    switch (this) {
      case LEND -> new LendCommand(terminal, peer).run(arguments);
      case CLEAN -> new LendCommand(terminal, peer).clean(arguments);
      case TRUST -> new TrustCommand(terminal, peer).run(arguments);
      default -> peerLog(arguments, terminal);
    }
    return DONE;
  }

  private static void peerLog(Arguments arguments, Terminal terminal) throws IOException {
    if (!arguments.operands().isEmpty()) {
      throw new UsageException("Name a run or --peer, not both.");
    }
    new PeerLog(new PeerFolders(terminal).find()).print(terminal, arguments.has(RunOption.FOLLOW));
  }

  @Override
  public List<String> ignoredSignals() {

    // A closed terminal ends no run, and one in the shell's background is not stopped for input.
    return startsRun() ? List.of("HUP", "TTIN", "TTOU") : List.of();
  }

  @Override
  public int exitCode(IOException failure) {
    if (failure instanceof MissingProgram.NotAProgramException) {
      return Run.NOT_FOUND;
    }
    // The low codes are those of the user's command.
    return startsRun() || this == WAIT ? Session.FAILED : Command.super.exitCode(failure);
  }

  private boolean startsRun() {
    return this == RUN || this == RETRY || this == SHELL;
  }
}
