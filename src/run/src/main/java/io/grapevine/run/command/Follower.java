package io.grapevine.run.command;

import io.grapevine.cli.client.StatusLine;
import io.grapevine.cli.client.Terminal;
import io.grapevine.cli.client.UsageException;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.job.StopSignal;
import io.grapevine.run.request.ForwardedPort;
import io.grapevine.run.request.RunOption;
import io.grapevine.run.socket.ClientSignal;
import io.grapevine.run.socket.Invocation;
import io.grapevine.run.store.Run;
import java.io.Closeable;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Shows a run in a terminal until it is over. It only watches: each change of the run wakes it, and
 * the run goes on in the same way without it. For one thread.
 */
final class Follower implements Closeable {
  /** What the terminal is to the run. */
  enum Role {
    /** It has started the run, and gives it its input. */
    OWNER,
    /** It shows the output. */
    READER,
    /** It waits for the end. */
    SILENT
  }

  /** Between two looks at whether the machine of the run is connected. */
  private static final Duration CONTACT_PAUSE = Duration.ofSeconds(5);

  /** For the last output of a run that has no result. */
  private static final Duration LAST_OUTPUT = Duration.ofSeconds(1);

  private final Call call;
  private final Run run;
  private final Role role;
  private final Terminal shown;
  private final StatusLine status;
  private final Semaphore changes = new Semaphore(0);
  private final Closeable listener;
  private final Set<String> noticed = new HashSet<>();
  private final Set<Integer> printedMachines = new HashSet<>();
  private @Nullable RunOutput output;
  private @Nullable RunTerminal remote;
  private String absence = "";
  private long contactCheckedAt = System.nanoTime();

  /**
   * @param shown gets the output of the run
   */
  Follower(Call call, Run run, Role role, Terminal shown) {
    this.call = call;
    this.run = run;
    this.role = role;
    this.shown = shown;
    status = call.status();
    listener = run.listen(changes::release);
    call.session().onChange(changes::release);
    call.session().bookmark(call.bookmark().in(run).toString());
    if (role == Role.SILENT) {
      noticed.addAll(run.notices());
    }
    call.runs().tryAgain(run);
  }

  /**
   * Follows a run that a signal to the client does not end: the client exits, and the last line
   * says how to get back to the run.
   *
   * @return the run's exit code; empty if the time has passed first
   */
  static OptionalInt watch(Call call, Run run, Role role, Terminal shown, Duration limit)
      throws IOException {
    call.session()
        .onSignal(
            signal -> {
              if (call.terminal().isInteractive()) {
                call.terminal().errors().println();
              }
              call.terminal().say(run.isClosed() ? run + " is over" : advice(run));
              call.printJson(run);
              call.session().exit(signal.exitCode());
            });
    try (Follower follower = new Follower(call, run, role, shown)) {
      return follower.follow(null, limit);
    }
  }

  /** The same without a limit. */
  static int watch(Call call, Run run, Role role, Terminal shown) throws IOException {
    return watch(call, run, role, shown, ChronoUnit.FOREVER.getDuration()).orElseThrow();
  }

  /** The line for a run that a command leaves open. */
  static String advice(Run run) {
    return "%s goes on. To wait for it: grapevine wait %s".formatted(run, run.number());
  }

  /** Such as "; localhost:6006 leads there; logs arrives as it is written", or nothing. */
  static String attachments(Run run) throws UsageException {
    StringBuilder text = new StringBuilder();
    ForwardedPort.of(run.arguments()).forEach(it -> text.append("; ").append(it.describe()));
    if (!text.isEmpty()) {
      text.append("; your edits do not reach it while it runs");
    }
    List<String> paths = run.arguments().all(RunOption.LIVE);
    if (!paths.isEmpty()) {
      text.append("; ").append(String.join(", ", paths));
      text.append(paths.size() == 1 ? " arrives as it is written" : " arrive as they are written");
    }
    return text.toString();
  }

  /**
   * Waits while the run sends its files.
   *
   * @return false if the peer has been too busy to accept its job for this time
   */
  boolean awaitStart(Duration patience) throws IOException {
    long stalledAt = System.nanoTime();
    while (run.job() == null
        && !run.isClosed()
        && !run.waitsForAnother()
        && !call.session().isOver()) {
      showProgress();
      stalledAt = run.progress().equals(Run.Progress.NONE) ? System.nanoTime() : stalledAt;
      if (System.nanoTime() - stalledAt > patience.toNanos()) {
        return false;
      }
      await(Duration.ofSeconds(1));
    }
    showNotices();
    return true;
  }

  /** Follows the run that this command has started, and returns its exit code. */
  int follow(Interrupts interrupts) throws IOException {
    return follow(interrupts, ChronoUnit.FOREVER.getDuration()).orElseThrow();
  }

  private OptionalInt follow(@Nullable Interrupts interrupts, Duration limit) throws IOException {
    long began = System.nanoTime();
    while (!call.session().isOver()) {
      Run.Ending ending = run.ending();
      JobId job = run.job();
      if (output == null && job != null && role != Role.SILENT && !run.items().isSweep()) {
        connect(job, interrupts);
      }
      showNotices();
      if (run.isOnAll()) {
        new EveryMachine(run).printNews(printedMachines, shown.out(), status);
      }
      if (ending != null) {
        return OptionalInt.of(end(ending));
      } else if (output != null
          && call.session().outputFailure().isPresent()
          && run.signal().isEmpty()) {
        if (role != Role.OWNER) {
          return OptionalInt.of(exitCode(Run.FAILED));
        }
        call.runs().stop(run, StopSignal.TERMINATE);
      } else if (!run.progress().problem().isEmpty() && call.jobs().isOver(job)) {
        return OptionalInt.of(giveUp());
      }
      showProgress();
      showAbsence();
      Duration left = limit.minusNanos(System.nanoTime() - began);
      if (!left.isPositive()) {
        status.clear();
        return OptionalInt.empty();
      }
      await(left.compareTo(CONTACT_PAUSE) < 0 ? left : CONTACT_PAUSE);
    }
    return OptionalInt.of(Run.FAILED);
  }

  private void connect(JobId job, @Nullable Interrupts interrupts) {
    Run.Streams streams = run.launch().streams();
    boolean passesInput = interrupts != null && streams.hasInput();
    if (interrupts != null
        && passesInput
        && streams.window() != null
        && call.has(Invocation.Trait.STDIN_TERMINAL)) {
      remote = new RunTerminal(call, run, job, interrupts);
    }
    output = new RunOutput(call, run, job, shown, role == Role.OWNER, remote);
    output.follow();
    if (passesInput) {
      InputSender input =
          remote == null ? new InputSender(call.session()::read, () -> true) : remote.input();
      output.passInput(input);
    }
  }

  private void await(Duration time) throws InterruptedIOException {
    try {
      if (changes.tryAcquire(time.toNanos(), TimeUnit.NANOSECONDS)) {
        changes.drainPermits();
      }
    } catch (InterruptedException stopping) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("The peer is stopping.");
    }
  }

  private void showNotices() {
    run.notices().stream().filter(noticed::add).forEach(status::say);
  }

  private void showProgress() {
    showNotices();
    Run.Progress progress = run.progress();
    if (!progress.problem().isEmpty()) {
      status.say(
          run
              + (run.job() == null
                  ? " cannot start now: "
                  : " goes on, but its files cannot come back now: ")
              + progress.problem());
    } else if (progress.isWaiting()) {
      status.say(run + " " + progress.state());
    } else if (!run.transfer().isEmpty()) {
      // A log cannot erase a progress bar.
      if (call.terminal().isInteractive()) {
        status.show(run.transfer());
      }
    } else if (run.items().isSweep() && !progress.state().isEmpty()) {
      status.show(run + " " + progress.state());
    } else if (output == null || !output.hasPrinted()) {
      call.jobs()
          .find(run.job())
          .flatMap(Job::liveAttempt)
          .map(Job.Attempt::progress)
          .map(it -> it.message())
          .filter(message -> !message.isEmpty())
          .ifPresent(message -> status.show(run + ": " + message));
    }
  }

  /** Tells a user at a terminal why the output has stopped, once for each interruption. */
  private void showAbsence() {
    if (output == null
        || !shown.isInteractive()
        || System.nanoTime() - contactCheckedAt < CONTACT_PAUSE.toNanos()) {
      return;
    }
    contactCheckedAt = System.nanoTime();
    String now = JobsCommand.absence(call.jobs(), run);
    if (!now.equals(absence) && !now.isEmpty()) {
      output.endLine();
      status.clear();
      call.terminal().say(run + " " + now);
    }
    absence = now;
  }

  /** Ends this command, and not the run. */
  private int giveUp() {
    String problem = run.progress().problem();
    endOutput(LAST_OUTPUT);
    status.say(
        run
            + " is over, but not all its files are here: "
            + problem
            + "\nFor the files: grapevine fetch "
            + run.number());
    return Run.FAILED;
  }

  private int end(Run.Ending ending) {
    endOutput(ending.facts().isEmpty() ? LAST_OUTPUT : ChronoUnit.FOREVER.getDuration());
    int code =
        output == null
            ? ending.exitCode()
            : exitCode(
                output.isIncomplete() && ending.exitCode() == 0 ? Run.FAILED : ending.exitCode());
    status.say(ending.report());
    return code;
  }

  /** A reader that has ended, as head does, is no error, and gets the code of SIGPIPE. */
  private int exitCode(int usual) {
    call.session().flush();
    ClientSignal failure = call.session().outputFailure().orElse(null);
    if (failure == ClientSignal.FULL) {
      status.say("the output cannot be written. Is its disk full, or is it closed?");
      return Run.FAILED;
    }
    return failure == null ? usual : failure.exitCode();
  }

  private void endOutput(Duration limit) {
    if (output != null) {
      output.await(limit);
      call.raw().close();
      output.endLine();
    }
  }

  @Override
  public void close() throws IOException {
    Optional.ofNullable(output).ifPresent(RunOutput::close);
    Optional.ofNullable(remote).ifPresent(RunTerminal::close);
    listener.close();
  }
}
