package io.grapevine.run.command;

import io.grapevine.cli.client.Terminal;
import io.grapevine.cli.client.UsageException;
import io.grapevine.cli.commands.Arguments;
import io.grapevine.cli.commands.Command;
import io.grapevine.job.JobId;
import io.grapevine.run.cli.RunCommand;
import io.grapevine.run.lifecycle.Runs;
import io.grapevine.run.request.Items;
import io.grapevine.run.request.RunOption;
import io.grapevine.run.request.RunRequest;
import io.grapevine.run.request.StandingOptions;
import io.grapevine.run.rules.Project;
import io.grapevine.run.send.ProjectFiles;
import io.grapevine.run.send.RunSources;
import io.grapevine.run.socket.Invocation.Trait;
import io.grapevine.run.store.Run;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * The commands that start a run, and then follow it: {@code run}, {@code shell} and {@code retry}.
 */
final class StartCommand {
  /** A detached run that the peer is too busy to accept is left to itself after this time. */
  private static final Duration CONFIRM_WAIT = Duration.ofSeconds(5);

  private final Call call;
  private final Terminal terminal;
  private final Runs runs;
  private final String id;

  StartCommand(Call call) {
    this.call = call;
    terminal = call.terminal();
    runs = call.runs();
    id = call.session().invocation().id();
  }

  int run(Arguments written) throws IOException {
    Arguments arguments = StandingOptions.addTo(written, terminal);
    if (arguments.has(RunOption.DRY_RUN)) {
      return dryRun(arguments);
    }
    Interrupts interrupts = new Interrupts(call);
    Optional<Run> resumed = resumed();
    if (resumed.isPresent()) {
      return follow(interrupts.adopt(resumed::get), interrupts);
    }
    Project project = call.project();
    Map<String, String> machines =
        RunRequest.isOnAll(arguments) ? EveryMachine.find(call, arguments) : Map.of();
    Items items =
        machines.isEmpty()
            ? Items.parse(
                arguments.all(RunOption.EACH),
                terminal.in(),
                arguments.has(RunOption.NULL) ? 0 : '\n')
            : EveryMachine.items(machines);
    RunRequest request = new RunRequest(arguments, items, project);
    Run.Launch launch =
        new Run.Launch(
            id,
            IntStream.range(0, items.count()).boxed().toList(),
            false,
            call.user(),
            streams(request));
    Map<String, String> variables = variables(request, launch);
    request.requireValidCommands(variables);
    if (!arguments.has(RunOption.YES)) {
      request.requireReachablePaths(terminal.home());
    }
    for (String earlier : arguments.all(RunOption.AFTER)) {
      var _ = runs.find(earlier);
    }

    RunSources sources = askAndScan(request);
    Run.Definition definition =
        new Run.Definition(
            arguments.words(),
            terminal.folder(),
            project,
            project.inode(),
            items,
            List.copyOf(machines.keySet()),
            Instant.now());
    Run run = interrupts.adopt(() -> runs.open(definition, request, launch, variables, sources));
    return follow(run, interrupts);
  }

  /** The shell is an ordinary run. */
  int shell() throws IOException {

    List<String> words = new ArrayList<>(call.arguments().words());
    words.set(words.indexOf(RunCommand.SHELL.word()), RunCommand.RUN.word());
    words.remove("--");
    words.add("--");
    words.addAll(RunRequest.SHELL);
    return run(Arguments.parse(words));
  }

  int retry() throws IOException {
    Interrupts interrupts = new Interrupts(call);
    Optional<Run> resumed = resumed();
    if (resumed.isPresent()) {
      return follow(interrupts.adopt(resumed::get), interrupts);
    }
    Run run = call.run();
    JobId ended = run.job();
    List<Integer> items = runs.itemsToRetry(run);
    if (items.isEmpty()) {
      terminal.say(run + " has succeeded; nothing to do");
      call.printJson(run);
      return Command.DONE;
    }
    Run.Launch launch = new Run.Launch(id, items, true, call.user(), streams(run.request()));
    Map<String, String> variables = variables(run.request(), launch);
    var _ = askAndScan(run.request());
    interrupts.adopt(
        () -> {
          runs.retry(run, ended, launch, variables);
          return run;
        });
    return follow(run, interrupts);
  }

  /** The run that this command had started when it lost the peer. Without one, it begins anew. */
  private Optional<Run> resumed() throws IOException {
    if (call.session().invocation().bookmark().isEmpty()) {
      call.session().bookmark(Bookmark.START.toString());
      return Optional.empty();
    }
    Optional<Integer> number = runs.store().launchedBy(id);
    return number.isPresent() ? runs.store().find(number.get()) : Optional.empty();
  }

  private int dryRun(Arguments arguments) throws IOException {
    ProjectFiles files = files(arguments, new Items(Map.of()), call.project());
    RunSources sources = files.scan();
    sources.print(terminal);
    call.status().say(files.git(sources).describe());
    return Command.DONE;
  }

  private ProjectFiles files(Arguments arguments, Items items, Project project) throws IOException {
    ProjectFiles files =
        new ProjectFiles(runs.cache(), call.user(), arguments, items, project, List.of());
    if (files.withholdsHome()) {
      terminal.say(
          "no files are sent from your home folder. To work with files, change into a project's"
              + " folder.");
    }
    return files;
  }

  /** Puts all questions now, since the run may start when no terminal is left. */
  private RunSources askAndScan(RunRequest request) throws IOException {
    new TrustQuestions(call).askBefore(request.arguments());
    return files(request.arguments(), request.items(), request.project())
        .scanWithConsent(terminal::say, question -> call.session().ask(question).orElse(false));
  }

  /**
   * Decides how the command's streams are connected. As with SSH, it gets a terminal if this one
   * has.
   */
  private Run.Streams streams(RunRequest request) {
    Arguments arguments = request.arguments();
    boolean isDetached = call.arguments().has(RunOption.DETACH);
    boolean isConnected =
        !isDetached && !request.items().isSweep() && !arguments.has(RunOption.AFTER);
    // Without input, the command reads /dev/null there too, and no channel is opened for it.
    boolean hasInput = isConnected && (arguments.has(RunOption.TTY) || !call.has(Trait.STDIN_NULL));
    boolean isUsual =
        hasInput
            && !terminal.json().isOn()
            && call.has(Trait.STDIN_TERMINAL)
            && call.has(Trait.STDOUT_TERMINAL);
    if (arguments.has(RunOption.TTY) || (isUsual && !arguments.has(RunOption.NO_TTY))) {
      // Errors that are redirected here stay apart there.
      return new Run.Streams(
          isDetached,
          hasInput,
          !isUsual || call.has(Trait.STDERR_TERMINAL),
          call.session().invocation().window());
    }
    return new Run.Streams(
        isDetached, hasInput, isConnected && call.has(Trait.SHARED_OUTPUT), null);
  }

  private Map<String, String> variables(RunRequest request, Run.Launch launch)
      throws UsageException {
    Map<String, String> variables = request.variables(terminal);
    if (launch.streams().window() != null) {
      for (String name : List.of("TERM", "COLORTERM", "NO_COLOR")) {
        terminal.variable(name).ifPresent(value -> variables.putIfAbsent(name, value));
      }
    }
    return variables;
  }

  private int follow(Run run, Interrupts interrupts) throws IOException {
    try (interrupts;
        Follower follower =
            new Follower(call, run, Follower.Role.OWNER, call.terminalForOutput())) {
      boolean isNew = call.bookmark().run() != run.number();
      boolean isConfirmed = follower.awaitStart(CONFIRM_WAIT);
      Optional<IOException> failure = run.startFailure();
      if (failure.isPresent()) {
        throw failure.get();
      }
      interrupts.announce();
      if (run.launch().streams().isDetached() && (run.job() != null || !run.isClosed())) {
        return interrupts.exitCode(detach(run, isConfirmed));
      }
      if (isNew && run.items().isSweep() && run.job() != null) {
        call.status()
            .say(
                run
                    + ": "
                    + run.countOfItems(run.launch().items().size())
                    + "; "
                    + run.sent().summary());
      }
      int code = follower.follow(interrupts);
      call.printJson(run);
      return interrupts.exitCode(code);
    }
  }

  private int detach(Run run, boolean isConfirmed) throws IOException {
    if (!isConfirmed) {
      call.status().say(run + " is not confirmed yet; keep this machine on. See: grapevine jobs");
    }
    String attached = Follower.attachments(run);
    call.status().say(attached.isEmpty() ? "" : run + attached);
    call.status().clear();
    run.awaitDurable();
    terminal.out().println(run.number());
    call.session().flush();
    if (call.session().outputFailure().isPresent()) {
      terminal.say(Follower.advice(run));
    }
    return Command.DONE;
  }
}
