package io.grapevine.run.command;

import io.grapevine.cli.client.CommandException;
import io.grapevine.cli.client.Terminal;
import io.grapevine.cli.commands.Command;
import io.grapevine.cli.launcher.Installer;
import io.grapevine.job.Job;
import io.grapevine.job.JobStatus;
import io.grapevine.run.job.Machines;
import io.grapevine.run.job.RunJobs;
import io.grapevine.run.request.RunOption;
import io.grapevine.run.request.RunRequest;
import io.grapevine.run.store.Run;
import io.grapevine.run.store.RunStore;
import java.io.IOException;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import java.util.NavigableSet;
import java.util.TimeZone;
import java.util.stream.Stream;

/** {@code grapevine jobs}: lists the open runs, the latest ones, and the pools of Python. */
record JobsCommand(Call call) {
  private static final int LISTED = 20;

  int run() {
    Terminal terminal = call.terminal();
    RunStore store = call.runs().store();
    NavigableSet<Integer> numbers = store.open();
    store.all().reversed().stream()
        .limit(call.arguments().has(RunOption.ALL) ? Long.MAX_VALUE : LISTED)
        .forEach(numbers::add);
    boolean hasPools = new Pools(call).print();
    if (numbers.isEmpty()) {
      if (!hasPools) {
        terminal.out().println("There is no run yet. Start one: grapevine run -- COMMAND");
      }
      return Command.DONE;
    } else if (hasPools) {
      terminal.out().println();
    }
    terminal.out().println(row("RUN", "STARTED", "COMMAND", "STATE"));
    for (int number : numbers) {
      try {
        store.find(number).ifPresent(this::print);
      } catch (IOException damaged) {
        terminal.say(CommandException.explain(damaged));
      }
    }
    return Command.DONE;
  }

  private void print(Run run) {
    TimeZone zone =
        call.terminal().variable("TZ").map(TimeZone::getTimeZone).orElseGet(RunRequest::systemZone);
    String started =
        DateTimeFormatter.ofPattern("MM-dd HH:mm", Locale.ROOT)
            .format(run.definition().startedAt().atZone(zone.toZoneId()));
    Run.Ending ending = run.ending();
    String state = ending == null ? state(call.jobs(), run) : summary(run, ending);
    call.terminal().out().println(row("" + run.number(), started, title(run), state));
    RunJson.print(call.terminal().json(), run, call.jobs(), state);
  }

  /** The command in one line. */
  static String title(Run run) {
    List<String> words = run.arguments().operands();
    return words.equals(RunRequest.SHELL)
        ? "(shell)"
        : String.join(" ", words.stream().map(Installer::quoted).toList());
  }

  private static String row(String number, String started, String command, String state) {
    String cut = command.length() > 30 ? command.substring(0, 27) + "..." : command;
    return Terminal.printable(
        "%-5s %-12s %-30s  %s".formatted(number, started, cut, state).replace('\n', ' '));
  }

  /** The line of the report that says the most. */
  static String summary(Run run, Run.Ending ending) {
    List<String> lines = ending.report().lines().toList();
    if (ending.report().startsWith(run.toString())) {
      return lines.getFirst().substring(run.toString().length()).replaceFirst("^:? (is )?", "");
    }
    return (ending.exitCode() == 0 ? "done" : "failed")
        + (ending.facts().at("/files/conflicts").isEmpty() ? ": " : ", with conflicts: ")
        + (lines.isEmpty() ? "" : lines.getLast());
  }

  /** What an open run does now, to follow "run 7". */
  static String state(RunJobs jobs, Run run) {
    Run.Progress progress = run.progress();
    boolean isOver = jobs.isOver(run.job());
    String now =
        isOver
            ? "is over"
            : Stream.of(absence(jobs, run), progress.state())
                .filter(it -> !it.isEmpty())
                .findFirst()
                .orElse("starts");
    if (progress.problem().isEmpty()) {
      return isOver ? now + "; its files are on the way" : now;
    }
    return "%s; for its files: grapevine fetch %s; %s"
        .formatted(now, run.number(), progress.problem());
  }

  /**
   * Says that the machine of a running command is away, to follow "run 7"; else empty. The job
   * itself does not show this, since it stays with that machine until another one has room.
   */
  static String absence(RunJobs jobs, Run run) {
    Machines machines = jobs.machines();
    return jobs.find(run.job())
        .filter(job -> job.status() == JobStatus.RUNNING)
        .map(Job::worker)
        .filter(worker -> !machines.isConnected(worker))
        .map(
            worker ->
                (machines.members().members().contains(worker)
                        ? "is on %s, which is not connected now"
                        : "waits, since %s has left the network")
                    .formatted(machines.name(worker)))
        .orElse("");
  }
}
