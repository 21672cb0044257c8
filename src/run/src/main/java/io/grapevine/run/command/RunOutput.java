package io.grapevine.run.command;

import io.grapevine.cli.client.CommandException;
import io.grapevine.cli.client.Terminal;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.os.Platform;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.run.channel.JobChannel;
import io.grapevine.run.console.OutputCursor;
import io.grapevine.run.console.OutputRecord;
import io.grapevine.run.console.RunInput;
import io.grapevine.run.console.StandardStream;
import io.grapevine.run.job.JobOutput;
import io.grapevine.run.job.JobWatch;
import io.grapevine.run.job.RunJobs;
import io.grapevine.run.receive.KnownWorkspaces;
import io.grapevine.run.request.RunOption;
import io.grapevine.run.socket.Session;
import io.grapevine.run.store.Run;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Copies the output of a single run to the terminal, and the terminal's input to the run. */
final class RunOutput implements JobOutput.Sink {
  /** How long {@code logs} waits for a worker that does not answer. */
  private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(10);

  @FunctionalInterface
  private interface Copy {
    void run() throws IOException, InterruptedException;
  }

  private final Call call;
  private final Run run;
  private final JobId job;
  private final Terminal shown;
  private final boolean isOwner;
  private final @Nullable RunTerminal remote;
  private final CompletableFuture<Boolean> printed = new CompletableFuture<>();
  private volatile boolean isClosed;
  private volatile boolean hasPrinted;
  private volatile boolean isLineOpen;
  private volatile boolean isIncomplete;

  /** The attempt whose output is being copied, and the latest one whose machine was named. */
  private int attempt;

  private int named;

  /**
   * @param isOwner whether this terminal has started the run
   * @param remote the run's terminal, if this one is connected with it
   */
  RunOutput(
      Call call,
      Run run,
      JobId job,
      Terminal shown,
      boolean isOwner,
      @Nullable RunTerminal remote) {
    this.call = call;
    this.run = run;
    this.job = job;
    this.shown = shown;
    this.isOwner = isOwner;
    this.remote = remote;
  }

  /** Prints what there is so far. */
  void print() {
    attempt("output", () -> copyOutput(false));
  }

  /** Prints in the background, until the job is over. */
  void follow() {
    Thread.ofPlatform()
        .daemon()
        .name("grapevine-output")
        .start(
            () -> {
              attempt("output", () -> copyOutput(true));
              // Keys that are typed while the files come back are left for the local shell.
              call.raw().close();
              printed.complete(true);
            });
  }

  /** Passes the input on in the background. A command need not read it. */
  void passInput(InputSender input) {
    Thread.ofVirtual()
        .name("grapevine-input")
        .start(() -> attempt("input", () -> copyInput(input)));
  }

  private void attempt(String direction, Copy copy) {
    try {
      copy.run();
    } catch (IOException | InterruptedException | RuntimeException failed) {
      isIncomplete = true;
      String why =
          failed instanceof ProblemException problem ? problem.detail() : failed.getMessage();
      call.status().say("the " + direction + " is not complete: " + why);
    }
  }

  /** Copies both outputs in their order. Those of a new attempt follow from their beginning. */
  private void copyOutput(boolean follows) throws IOException, InterruptedException {
    Bookmark start = call.bookmark().in(run);
    attempt = start.attempt();
    named = attempt;
    long began = System.nanoTime();
    try (JobWatch watch = call.jobs().watch(job)) {
      JobOutput output =
          new JobOutput(watch, call.jobs().channels(), call.jobs().trees(), start.position(), this);
      for (; !hasLeft(); watch.pause()) {
        Job now = watch.get();
        Job.Attempt current = JobWatch.current(now);
        if (follows) {
          nameMachines(now);
        }
        if (current != null && current.id().number() != attempt) {
          attempt = current.id().number();
          output.rewind();
          if (follows) {
            call.session()
                .bookmark(new Bookmark(run.number(), attempt, OutputCursor.START).toString());
          }
        }
        if (current != null && remote != null && !now.status().isFinal()) {
          remote.start();
        }
        if (current == null
            ? now.status().isFinal() || !follows
            : output.copy(now, current, follows)) {
          return;
        } else if (!follows
            && !hasPrinted
            && !now.status().isFinal()
            && System.nanoTime() - began > PATIENCE_NANOS) {
          throw new CommandException("The machine of the run does not answer. Try again later.");
        }
      }
    }
  }

  /** Names the machine before the first output, and again when another one takes over. */
  private void nameMachines(Job now) throws IOException {
    for (Job.Attempt one : now.attempts()) {
      if (one.id().number() <= named || one.startedAt() == null) {
        continue;
      }
      String machine = call.machines().name(one.worker());
      Platform platform = call.machines().lenders().getOrDefault(one.worker(), Platform.CURRENT);
      String where = machine + (platform.runsOn(Platform.CURRENT) ? "" : " (" + platform + ")");
      String attached = Follower.attachments(run);
      if (named > 0) {
        Optional.ofNullable(remote).ifPresent(RunTerminal::restart);
        endLine();
        Job.Attempt before = now.attempts().get(named - 1);
        String ended =
            ". On %s it had ended: %s"
                .formatted(call.machines().name(before.worker()), before.detail());
        call.status()
            .say(run + " starts again on " + where + (before.detail().isEmpty() ? "" : ended));
      } else if (isOwner) {
        call.status().say(run + " on " + where + "; " + run.sent().summary() + attached);
      } else if (!attached.isEmpty() && !now.status().isFinal()) {
        call.status().say(run + attached);
      }
      if (isOwner && !run.arguments().has(RunOption.FRESH)) {
        new KnownWorkspaces(call.runs().cache(), run.project())
            .missingAt(one.worker().toString(), machine)
            .forEach(call.status()::say);
      }
      named = one.id().number();
    }
  }

  @Override
  public void write(OutputRecord record, OutputCursor after, boolean isLive) throws IOException {
    if (record.length() == 0) {
      return;
    }
    ByteArrayOutputStream piece = new ByteArrayOutputStream(record.length());
    record.writeBodyTo(piece);
    byte[] bytes = piece.toByteArray();
    hasPrinted = true;
    isLineOpen = bytes[bytes.length - 1] != '\n';
    call.status().clear();
    boolean isOut = record.stream() == StandardStream.STDOUT;
    if (isOut && remote != null) {
      call.raw().observe(bytes);
    }
    call.session().bookmarkNextWrite(new Bookmark(run.number(), attempt, after).toString());
    (isOut ? shown.out() : shown.errors()).write(bytes, 0, bytes.length);
  }

  @Override
  public boolean hasLeft() {
    return isClosed || call.session().isOver() || call.session().outputFailure().isPresent();
  }

  /** Sends the input to each attempt in turn. An attempt that cannot get all of it ends the job. */
  private void copyInput(InputSender input) throws IOException, InterruptedException {
    try (JobWatch watch = call.jobs().watch(job)) {
      for (int served = 0; !isClosed && !call.session().isOver(); watch.pause()) {
        Job now = watch.get();
        Job.Attempt current = JobWatch.current(now);
        if (now.status().isFinal()) {
          return;
        } else if (current == null || current.id().number() == served) {
          continue;
        }
        try (JobChannel channel = watch.open(call.jobs().channels(), current, RunInput.CHANNEL)) {
          input.send(channel);
          served = current.id().number();
        } catch (Session.InputException lost) {
          isIncomplete = true;
          call.status()
              .say("the input is not complete: The run is cancelled. " + lost.getMessage());
          call.jobs().cancel(job, null);
          return;
        } catch (IOException broken) {
          served = RunJobs.isTemporary(broken) ? served : current.id().number();
        }
      }
    }
  }

  /** Waits until all output is printed, at most for this time. */
  void await(Duration limit) {
    printed
        .copy()
        .completeOnTimeout(false, TimeUnit.NANOSECONDS.convert(limit), TimeUnit.NANOSECONDS)
        .join();
  }

  boolean hasPrinted() {
    return hasPrinted;
  }

  boolean isIncomplete() {
    return isIncomplete;
  }

  /** Lets the next line of Grapevine begin at the left. */
  void endLine() {
    if (isLineOpen && shown.isInteractive()) {
      shown.errors().println();
    }
    isLineOpen = false;
  }

  /** Lets its threads end at their next piece or heartbeat. */
  void close() {
    isClosed = true;
  }
}
