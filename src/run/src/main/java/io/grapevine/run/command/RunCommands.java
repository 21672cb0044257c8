package io.grapevine.run.command;

import io.grapevine.cli.client.CommandException;
import io.grapevine.cli.client.PeerClient;
import io.grapevine.cli.client.PeerException;
import io.grapevine.cli.client.StatusLine;
import io.grapevine.cli.client.Terminal;
import io.grapevine.cli.client.UsageException;
import io.grapevine.cli.client.Words;
import io.grapevine.cli.commands.Arguments;
import io.grapevine.cli.commands.Command;
import io.grapevine.cli.launcher.Installer;
import io.grapevine.job.StopSignal;
import io.grapevine.run.folder.Project;
import io.grapevine.run.terminal.ShellMessage;
import java.io.IOException;
import java.nio.file.Path;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.IntStream;
import tools.jackson.databind.JsonNode;

/** The commands that start, show and end runs. Each returns its exit code. */
final class RunCommands {
  /** The command of the run that {@code grapevine shell} starts. */
  static final List<String> SHELL = List.of("sh", "-c", ShellMessage.START_SHELL);

  private static final int LISTED = 20;

  private static final int CONFIRM_TRIES = 10;
  private static final long CONFIRM_PAUSE_MILLIS = 500;

  private final Terminal terminal;
  private final PeerClient peer;
  private final Runs runs;
  private final StatusLine status;
  private final RunJson json;

  RunCommands(Terminal terminal, PeerClient peer) {
    this.terminal = terminal;
    this.peer = peer;
    runs = new Runs(terminal);
    status = new StatusLine(terminal);
    json = new RunJson(terminal, peer);
  }

  int run(Arguments arguments) throws IOException {
    Project project = Project.around(terminal.folder(), terminal.home());
    if (arguments.has(RunOption.DRY_RUN)) {
      RunRecord unsaved = new RunRecord(0, Path.of(""));
      unsaved.words = arguments.words();
      unsaved.project = project;
      new RunFiles(terminal, peer, unsaved).print();
      return Command.DONE;
    }
    Map<String, String> machines =
        EveryMachine.isAskedBy(arguments) ? EveryMachine.find(arguments, terminal, peer) : Map.of();
    char separator = arguments.has(RunOption.NULL) ? 0 : '\n';
    Items items =
        machines.isEmpty()
            ? Items.parse(arguments.all(RunOption.EACH), terminal.in(), separator)
            : EveryMachine.items(machines);
    RunRequest request = new RunRequest(arguments, items, project);
    Map<String, String> variables = request.variables(terminal);
    requireValid(arguments, request, variables);
    Optional<RunRecord> namesake = holderOfName(arguments);
    if (namesake.isPresent()) {
      return reportNamesake(namesake.get());
    }
    RunAttachment.requireFreePorts(terminal, peer, arguments);
    peer.requireRunning();
    new TrustCommand(terminal, peer).askBefore(arguments);
    RunRecord run = runs.create(terminal.folder());
    run.project = project;
    run.words = arguments.words();
    run.peer = peer.location();
    run.items = items;
    run.machines = List.copyOf(machines.keySet());
    run.pending = IntStream.range(0, items.count()).boxed().toList();
    return start(
        run,
        arguments.has(RunOption.DETACH),
        () -> {
          if (arguments.has(RunOption.AFTER)) {
            // The question about a large folder cannot be asked later.
            new RunFiles(terminal, peer, run).list();
            run.variables = variables;
            run.save();
          } else {
            new RunStarter(terminal, peer, status).start(run, variables);
          }
        });
  }

  private void requireValid(Arguments arguments, RunRequest request, Map<String, String> variables)
      throws IOException {
    request.requireValidCommands(variables);
    RunTerminal.requireValid(arguments);
    if (!arguments.has(RunOption.YES)) {
      request.requireReachablePaths(terminal.home());
    }
    for (String earlier : arguments.all(RunOption.AFTER)) {
      find(List.of(earlier));
    }
  }

  private int reportNamesake(RunRecord earlier) throws IOException {
    int code = earlier.isClosed() ? earlier.exitCode : Command.DONE;
    terminal.say(
        earlier
            + " has that name, and was started before; "
            + (code == 0
                ? "nothing to do"
                : "it did not succeed. To try again: grapevine retry " + earlier.number));
    json.print(earlier);
    new BackgroundCollector(terminal, peer).ensure();
    return code;
  }

  /** Without a number, the shell is an ordinary run. */
  int shell(Arguments arguments) throws IOException {
    if (arguments.operands().isEmpty()) {
      List<String> words = new ArrayList<>(arguments.words());
      words.set(words.indexOf(RunCommand.SHELL.word()), RunCommand.RUN.word());
      words.remove("--");
      words.add("--");
      words.addAll(SHELL);
      return run(Arguments.parse(words));
    } else if (RunCommand.SHELL.options().stream().anyMatch(arguments::has)) {
      throw new UsageException("A shell inside a run has what the run has. Leave the options out.");
    }
    RunRecord run = find(arguments.operands());
    peer.requireRunning();
    lookAt(run);
    int code = InnerShell.run(terminalForOutput(), peer, run);
    terminal.json().line("shell").with("number", run.number).with("exitCode", code).print();
    return code;
  }

  /** With {@code --json}, stdout is reserved, so a command's output goes to stderr unchanged. */
  private Terminal terminalForOutput() {
    return terminal.json().isOn()
        ? terminal.withOutput(terminal.errors(), terminal.errors())
        : terminal;
  }

  /** The run that has the name of {@code --once}. One that ended without a start has freed it. */
  private Optional<RunRecord> holderOfName(Arguments arguments) throws IOException {
    Optional<String> name = arguments.value(RunOption.ONCE);
    for (RunRecord other : name.isEmpty() ? List.<RunRecord>of() : runs.list(Integer.MAX_VALUE)) {
      if (other.arguments().value(RunOption.ONCE).equals(name)) {
        if (other.peer.equals(peer.location())) {
          lookAt(other);
        }
        if (other.hasBegun || !other.isClosed()) {
          return Optional.of(other);
        }
      }
    }
    return Optional.empty();
  }

  int retry(Arguments arguments) throws IOException {
    RunRecord run = find(arguments.operands());
    RunWatch watch = lookAt(run);
    if (!run.isClosed()) {
      // What has to run again is known only when all results are here.
      throw new CommandException(
          (watch.isFinal()
                  ? "%s is over, but its files are not here. Get them first: grapevine fetch %d"
                  : "%s is not over. Wait for it: grapevine wait %d")
              .formatted(run, run.number));
    }
    String ended = run.id;
    List<Integer> again = run.items.isSweep() ? new SweepTable(run).unfinished() : List.of(0);
    if (again.isEmpty() || run.exitCode == 0) {
      terminal.say(run + " has succeeded; nothing to do");
      json.print(run);
      return Command.DONE;
    }
    Map<String, String> variables =
        new RunRequest(run.arguments(), run.items, run.project).variables(terminal);
    RunAttachment.requireFreePorts(terminal, peer, run.arguments());
    peer.requireRunning();
    new TrustCommand(terminal, peer).askBefore(run.arguments());
    return start(
        run,
        arguments.has(RunOption.DETACH),
        () -> {
          if (!run.isClosed() || !run.id.equals(ended)) {
            throw new CommandException("Another command has started " + run + " again.");
          }
          if (run.items.isSweep()) {
            retract(run, again);
          }
          run.reopen(again);
          new RunStarter(terminal, peer, status).start(run, variables);
        });
  }

  /** The items of a retry must not meet the files that they have left. */
  private void retract(RunRecord run, List<Integer> items) throws IOException {
    int count = new SweepResults(terminal, peer, run).retract(items);
    if (count > 0) {
      status.say(
          "the files of %s that did not succeed are in %s/ITEM/ until new ones come"
              .formatted(Words.count(count, "item"), run.name()));
    }
  }

  private interface Start {
    void run() throws IOException;
  }

  /** Starts a run, and follows it unless it is detached. Meanwhile it gets the signals. */
  private int start(RunRecord run, boolean isDetached, Start start) throws IOException {
    try (Interrupts interrupts = new Interrupts(terminal, peer, run, status);
        var _ = new BackgroundCollector(terminal, peer).standBy(run)) {
      run.isDetached = isDetached;
      submit(run, start);
      interrupts.announce();
      if (isDetached && awaitAnswer(run)) {
        String attached = RunAttachment.describe(run);
        status.say(attached.isEmpty() ? "" : run + attached);
        status.clear();
        terminal.out().println(run.number);
        if (terminal.out().checkError()) {
          terminal.say(Detachment.advice(run));
        }
        return Command.DONE;
      }
      if (run.items.isSweep() && !run.id.isEmpty()) {
        status.say(run + ": " + run.countOfItems(run.pending.size()) + "; " + run.sent);
      }
      Terminal shown = terminalForOutput();
      RunFollower follower = new RunFollower(shown, peer, run, RunFollower.Role.OWNER, status);
      int code =
          run.window == null
              ? follower.follow()
              : follower.follow(new RunTerminal(shown, peer, run, interrupts));
      json.print(run);
      return code;
    }
  }

  /** If the peer may have the job, its silence is no error: the next look asks again. */
  private void submit(RunRecord run, Start start) throws IOException {
    try (var _ = run.lock()) {
      try {
        start.run();
      } catch (IOException failed) {
        status.clear();
        if (!run.isSubmitted()) {
          run.abandon(CommandException.explain(failed));
          throw failed;
        } else if (failed instanceof CommandException && !(failed instanceof PeerException)) {
          throw failed;
        }
      }
    }
  }

  /** Gives the peer some time to confirm a detached run. Returns false if it did not start. */
  private boolean awaitAnswer(RunRecord run) throws IOException {
    for (int tries = 0; run.submission != null; tries++) {
      if (tries == CONFIRM_TRIES || run.isCancelRequested()) {
        status.say(run + " is not confirmed yet; keep this machine on. See: grapevine jobs");
        break;
      }
      RunFollower.pause(CONFIRM_PAUSE_MILLIS);
      lookAt(run);
    }
    return !run.isClosed() || !run.id.isEmpty();
  }

  int logs(Arguments arguments) throws IOException {
    RunRecord run = find(arguments.operands());
    int code = Command.DONE;
    String state = run.problem;
    try (JsonOutput output = new JsonOutput(terminal)) {
      if (arguments.has(RunOption.FOLLOW)) {
        code = watch(output.terminal(), run, RunFollower.Role.READER);
      } else {
        peer.requireRunning();
        lookAt(run);
        if (!run.machines.isEmpty()) {
          new EveryMachine(run).printLogs(output.terminal());
        } else if (run.items.isSweep()) {
          terminal.say(
              "the output of the items is in "
                  + run.folder.resolve(run.name()).resolve(ItemLogs.FOLDER));
        } else if (!run.id.isEmpty() && !peer.call("GET", run.path()).path("attempts").isEmpty()) {
          RunOutput log = new RunOutput(output.terminal(), peer, run.id, status);
          log.print();
          code = log.isIncomplete() ? RunRecord.FAILED : code;
        }
        state = run.isClosed() ? "" : peek(run);
        status.say(run.isClosed() ? run.report : run + " " + state);
      }
    }
    json.print(run, state);
    return code;
  }

  /** Follows a run that a signal to this process does not end. */
  private int watch(Terminal shown, RunRecord run, RunFollower.Role role) throws IOException {
    try (var _ = new Detachment(terminal, peer, run)) {
      return new RunFollower(shown, peer, run, role, status).follow();
    }
  }

  int await(Arguments arguments) throws IOException {
    List<RunRecord> named = new ArrayList<>();
    for (String number : new LinkedHashSet<>(arguments.operands())) {
      named.add(find(List.of(number)));
    }
    return new WaitCommand(terminal, peer)
        .run(named.isEmpty() ? List.of(find(List.of())) : named, arguments);
  }

  int fetch(Arguments arguments) throws IOException {
    RunRecord run = find(arguments.operands());
    OptionalInt early = new FetchNow(terminal, peer, run, status).bring();
    if (early.isPresent()) {
      json.print(run);
      return early.getAsInt();
    }
    boolean hasFiles = false;
    if (run.isClosed() && !run.id.isEmpty()) {
      JsonNode job = peer.call("GET", run.path());
      hasFiles = job.hasNonNull("result") || job.path("shares").asInt(0) > 0;
    }
    try (var _ = new BackgroundCollector(terminal, peer).standBy(run)) {
      if (hasFiles) {
        try (var _ = run.lock()) {
          run.exitCode = RunRecord.OPEN;
          run.save();
        }
      }
      int code = watch(terminal, run, RunFollower.Role.SILENT);
      boolean isWhole = !hasFiles || !run.items.isSweep() || restoreDeleted(run);
      json.print(run);
      return code == 0 && !isWhole ? RunRecord.FAILED : code;
    }
  }

  /** Brings back the files of a sweep that were deleted. Returns false if some stay missing. */
  private boolean restoreDeleted(RunRecord run) {
    try (var _ = run.lock()) {
      List<String> missing =
          run.isClosed() ? new SweepResults(terminal, peer, run).restoreDeleted() : List.of();
      if (!missing.isEmpty()) {
        status.say("deleted here, and no machine has it any more: " + Words.some(missing));
      }
      return missing.isEmpty();
    } catch (IOException failed) {
      status.say("files of " + run + " are missing: " + CommandException.explain(failed));
      return false;
    }
  }

  int cancel(Arguments arguments) throws IOException {
    List<String> numbers = arguments.operands();
    if (numbers.isEmpty()) {
      throw new UsageException("Name a run. The runs are listed by: grapevine jobs");
    }
    for (String number : numbers) {
      if (Pools.isId(number)) {
        new Pools(terminal, peer).cancel(number);
        continue;
      }
      RunRecord run = find(List.of(number));
      if (run.isClosed()) {
        terminal.say(run + " is over already");
      } else {
        cancel(run);
      }
      json.print(run);
    }
    new BackgroundCollector(terminal, peer).ensure();
    return Command.DONE;
  }

  private void cancel(RunRecord run) throws IOException {
    boolean isNoted = run.requestCancel(StopSignal.TERMINATE);
    RunWatch watch = lookAt(run);
    if (!run.isClosed() && watch.isRunning() && watch.problem().isEmpty()) {
      // The command has some seconds to end, and then its files come back.
      try (var _ = new BackgroundCollector(terminal, peer).standBy(run)) {
        int _ = new RunFollower(terminal, peer, run, RunFollower.Role.SILENT, status).follow();
      }
    } else if (run.isClosed()) {
      status.say(run.report);
    } else if (watch.isFinal()) {
      status.say(run + " " + peek(run));
    } else if (isNoted) {
      status.say(run + " is being cancelled in the background");
    } else {
      throw new CommandException(
          "%s may go on: your peer did not confirm its end, and %s cannot be written. Try again."
              .formatted(run, run.file("cancel")));
    }
  }

  int jobs(Arguments arguments) throws IOException {
    List<RunRecord> listed =
        runs.list(
            arguments.has(RunOption.ALL) ? Integer.MAX_VALUE : LISTED,
            damage -> terminal.say(CommandException.explain(damage)));
    boolean hasPools = new Pools(terminal, peer).print();
    if (runs.latest().isEmpty()) {
      if (!hasPools) {
        terminal.out().println("There is no run yet. Start one: grapevine run -- COMMAND");
      }
      return Command.DONE;
    } else if (hasPools) {
      terminal.out().println();
    }
    DateTimeFormatter time = DateTimeFormatter.ofPattern("MM-dd HH:mm", Locale.ROOT);
    terminal.out().println(row("RUN", "STARTED", "COMMAND", "STATE"));
    for (RunRecord run : listed) {
      String state = run.isClosed() ? ending(run) : peek(run);
      List<String> words = run.arguments().operands();
      String command =
          words.equals(SHELL)
              ? "(shell)"
              : String.join(" ", words.stream().map(Installer::quoted).toList());
      String started = time.format(run.startedAt.atZone(ZoneId.systemDefault()));
      terminal.out().println(row("" + run.number, started, command, state));
      json.print(run, state);
    }
    new BackgroundCollector(terminal, peer).ensure();
    return Command.DONE;
  }

  private static String row(String number, String started, String command, String state) {
    String cut = command.length() > 30 ? command.substring(0, 27) + "..." : command;
    String row = "%-5s %-12s %-30s  %s".formatted(number, started, cut, state);
    return Terminal.printable(row.replace('\n', ' '));
  }

  /** The line of the report that says the most. */
  private static String ending(RunRecord run) {
    List<String> lines = run.report.lines().toList();
    if (run.report.startsWith(run.toString())) {
      return lines.getFirst().substring(run.toString().length()).replaceFirst("^:? (is )?", "");
    }
    return (run.exitCode == 0 ? "done: " : "failed: ") + (lines.isEmpty() ? "" : lines.getLast());
  }

  private String peek(RunRecord run) {
    if (!run.peer.equals(peer.location())) {
      return "is at another peer";
    }
    try {
      return new RunWatch(terminal, peer, run, status).peek();
    } catch (IOException failed) {
      return "unknown: " + CommandException.explain(failed);
    }
  }

  /** Does what is due, if the peer answers. */
  private RunWatch lookAt(RunRecord run) {
    RunWatch watch = new RunWatch(terminal, peer, run, status);
    try {
      if (!run.isClosed()) {
        watch.look();
      }
    } catch (PeerException lost) {
      // The record stays open, and the caller says so.
    }
    return watch;
  }

  /** The run that the operands name; without one, the latest. */
  private RunRecord find(List<String> operands) throws IOException {
    Optional<String> number =
        operands.stream().findFirst().or(() -> runs.latest().map(String::valueOf));
    if (operands.size() > 1 || number.isEmpty()) {
      throw new UsageException("Name one run. The runs are listed by: grapevine jobs");
    }
    RunRecord run = runs.find(number.get());
    if (!run.peer.equals(peer.location())) {
      throw new CommandException(
          "%s is at another peer, that of %s. Run this in its folder, or set %s."
              .formatted(run, run.peer, PeerClient.URL));
    }
    return run;
  }
}
