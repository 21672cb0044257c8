package io.grapevine.run.command;

import io.grapevine.cli.commands.Command;
import io.grapevine.run.request.RunOption;
import io.grapevine.run.request.RunRequest;
import io.grapevine.run.store.Run;
import java.io.IOException;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.OptionalInt;

/**
 * {@code grapevine wait}: waits until runs are over and their files are here. It never ends a run,
 * and for a run that is over it only repeats the answer, so a caller can use it again and again.
 */
record WaitCommand(Call call) {
  /**
   * The time of {@code --timeout} has passed, and a run goes on: EX_TEMPFAIL of sysexits.h. It is
   * not 124, since a caller must not wait again for a run that has met its own timeout.
   */
  static final int STILL_OPEN = 75;

  /** The peer has this time to end the command itself, with its last lines. */
  private static final Duration GRACE = Duration.ofSeconds(3);

  /** Returns {@link #STILL_OPEN}, or else the first exit code that is not 0. */
  int run() throws IOException {
    List<Run> runs = new ArrayList<>();
    for (String number : new LinkedHashSet<>(call.arguments().operands())) {
      runs.add(call.runs().find(number));
    }
    Duration limit = ChronoUnit.FOREVER.getDuration();
    for (String time : call.arguments().all(RunOption.WAIT_TIMEOUT)) {
      limit = RunRequest.duration(time, true);
      call.session().limit(limit.plus(GRACE), STILL_OPEN);
    }
    long began = System.nanoTime();
    int first = Command.DONE;
    boolean isOpen = false;
    for (Run run : runs.isEmpty() ? List.of(call.run()) : runs) {
      OptionalInt code =
          Follower.watch(
              call,
              run,
              Follower.Role.SILENT,
              call.terminal(),
              limit.minusNanos(System.nanoTime() - began));
      call.printJson(run);
      Run.Ending ending = run.ending();
      if (code.isEmpty()) {
        call.terminal().say(Follower.advice(run));
      } else if (ending != null) {
        call.terminal().say(verdict(run, ending));
      }
      isOpen |= code.isEmpty();
      first = first == Command.DONE ? code.orElse(Command.DONE) : first;
    }
    return isOpen ? STILL_OPEN : first;
  }

  private static String verdict(Run run, Run.Ending ending) {
    if (ending.exitCode() == Command.DONE) {
      return run + " has succeeded";
    }
    return "%s has ended with exit code %s%s"
        .formatted(
            run,
            ending.exitCode(),
            ending.hasBegun() ? ". Its output: grapevine logs " + run.number() : "");
  }
}
