package io.grapevine.cli.slots;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.grapevine.cli.slots.LoadFailedException.Remedy;
import io.grapevine.cli.slots.SlotConnection.Frame;
import io.grapevine.cli.slots.SlotJob.Outcome;
import io.grapevine.job.data.Bytes;
import io.grapevine.os.NvidiaGpus;
import io.grapevine.os.ProcessSession;
import io.grapevine.os.TaskEnvironment;
import java.io.EOFException;
import java.io.File;
import java.io.IOException;
import java.net.SocketException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * One process that runs tasks, together with the programs that they start. It reports the end of
 * each job exactly once, whatever happens to the process. Thread-safe.
 */
final class Slot {
  /** The time that a slot has to exit after it was stopped, or to end a job that was cancelled. */
  static final Duration GRACE = Duration.ofSeconds(5);

  /** How long to wait for the last messages and output, since a daemon may keep the pipes open. */
  private static final Duration LAST_WORDS = Duration.ofSeconds(1);

  /** Completes with the tasks, and the body with which further slots load the same code. */
  final CompletableFuture<Frame> loaded = new CompletableFuture<>();

  /** Completes after the process and all its jobs have ended. */
  final CompletableFuture<Boolean> ended = new CompletableFuture<>();

  /** Completes if the process asks to be replaced once its jobs have ended. */
  final CompletableFuture<Boolean> spoiled = new CompletableFuture<>();

  private final TaskProgram program;
  private final WorkerOutput worker;
  private final ProcessSession session;
  private final SlotOutput output;
  private final Map<Long, Running> jobs = new ConcurrentHashMap<>();
  private final CompletableFuture<SlotConnection> connection = new CompletableFuture<>();
  private volatile boolean isUsable = true;
  private volatile boolean isDisplacing;

  /** Whether the current call has yet to write its marker to the output. */
  private volatile boolean owesMarker;

  private volatile boolean hasLeftoverWork;
  private volatile long loadedAtNanos;

  /** The submitters whose jobs may have left work behind, except for tasks that keep their slot. */
  private final Set<String> submitters = new HashSet<>();

  private boolean hasExited;

  private record Running(SlotJob job, BiConsumer<SlotJob, Outcome> listener) {}

  /**
   * Where a slot stands in its pool. A replacement gets the same.
   *
   * @param gpus the value of {@code CUDA_VISIBLE_DEVICES}; null to leave the worker's
   */
  record Seat(int number, @Nullable String gpus) {}

  @FunctionalInterface
  private interface Step {
    void run() throws IOException, InterruptedException;
  }

  /**
   * Starts the process, without waiting for its load.
   *
   * @param code the body of an earlier slot's {@link SlotMessage.Ready}; empty to read the files
   */
  Slot(TaskProgram program, Seat seat, byte[] code, WorkerOutput worker) throws IOException {
    this.program = program;
    this.worker = worker;
    // Only this user can enter the folder, so nobody else can connect.
    Path socket = Files.createTempDirectory("grapevine-").resolve("slot");
    ServerSocketChannel server = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
    try {
      server.bind(UnixDomainSocketAddress.of(socket));
      session = ProcessSession.startLasting(command(program, seat, socket));
    } catch (IOException failed) {
      close(server, socket);
      throw failed;
    }
    output = new SlotOutput(session.log(), worker);
    Thread reader = start("grapevine-slot-reader", () -> serve(server, socket, code));
    var _ =
        session
            .onExit()
            .thenAccept(exit -> start("grapevine-slot-end", () -> end(exit, server, reader)));
  }

  private static ProcessBuilder command(TaskProgram program, Seat seat, Path socket) {
    List<String> words = new ArrayList<>(program.command());
    words.add(socket.toString());
    ProcessBuilder command =
        TaskEnvironment.withoutSettings(new ProcessBuilder(words))
            .directory(program.folder().toAbsolutePath().toFile())
            .redirectInput(new File("/dev/null"))
            .redirectErrorStream(true);
    command.environment().put("GRAPEVINE_SLOT", Integer.toString(seat.number()));
    if (seat.gpus() != null) {
      command.environment().put(NvidiaGpus.VISIBLE, seat.gpus());
    }
    return command;
  }

  private static void close(ServerSocketChannel server, Path socket) throws IOException {
    server.close();
    Files.deleteIfExists(socket);
    Files.delete(requireNonNull(socket.getParent()));
  }

  // Messages

  private void serve(ServerSocketChannel server, Path socket, byte[] code) {
    try {
      SlotConnection accepted;
      try {
        accepted = new SlotConnection(server.accept());
        connection.complete(accepted);
      } finally {
        close(server, socket);
      }
      var load =
          new SlotMessage.Load(
              program.modules(),
              program.only(),
              output.marker(),
              Bytes.MAX_PIECE,
              !ProcessSession.isSupported());
      accepted.send(List.of(new Frame(load, code)));
      while (true) {
        received(accepted.receive());
      }
    } catch (EOFException | ClosedChannelException | SocketException _) {
      // The process is exiting, or has crashed.
    } catch (IOException | RuntimeException broken) {
      worker.report("A slot is stopped, because it cannot be understood: " + broken);
    } finally {
      stop();
    }
  }

  private void received(Frame frame) throws IOException {
    switch (frame.head()) {
      case SlotMessage.Ready _ -> {
        output.awaitMarker();
        loadedAtNanos = System.nanoTime();
        loaded.complete(frame);
      }
      case SlotMessage.NotLoaded(String error, boolean lacksLibrary) -> {
        output.awaitMarker();
        notLoaded(error, lacksLibrary ? Remedy.FIX_INTERPRETER : Remedy.FIX_TASKS);
      }
      case SlotMessage.Log(long id, String text) -> {
        Running running = jobs.get(id);
        if (running == null) { // The job has left a coroutine or a thread behind.
          worker.write(text);
        } else {
          running.job().log(text);
        }
      }
      case SlotMessage.Progress(long id, int percent, String message) -> {
        Running running = jobs.get(id);
        if (running != null) {
          running.job().context.progress(percent, message);
        }
      }
      case SlotMessage.Cancelling(long id) -> {
        Running running = jobs.get(id);
        if (running != null) {
          running.job().mayBeBlocked = false;
        }
      }
      case SlotMessage.Spoiled _ -> spoiled.complete(true);
      case SlotMessage.Lingering _ -> hasLeftoverWork = true;
      case SlotMessage.Result it -> answered(it.id(), frame);
      case SlotMessage.Failure it -> answered(it.id(), frame);
      case SlotMessage.Load _, SlotMessage.Job _, SlotMessage.Cancel _ ->
          throw new IOException("it has sent a message of the worker's");
    }
  }

  private void notLoaded(String error, Remedy remedy) {
    String modules = String.join(", ", program.modules());
    loaded.completeExceptionally(
        new LoadFailedException(modules + " could not be imported. " + error, remedy));
  }

  private void answered(long id, Frame frame) {
    if (owesMarker) {
      owesMarker = false;
      output.awaitMarker();
    }
    finish(id, new Outcome.Answered(frame));
  }

  private void finish(long id, Outcome outcome) {
    Running running = jobs.remove(id);
    if (running != null) {
      running.listener().accept(running.job(), outcome);
    }
  }

  /**
   * Starts one call with these jobs. The slot's output goes to the worker's output, unless the
   * program logs to it and one job has the process to itself.
   *
   * @return false if the process has exited, so that the listener is not called
   */
  synchronized boolean call(List<SlotJob> together, BiConsumer<SlotJob, Outcome> listener) {
    if (hasExited) {
      return false;
    }
    SlotJob first = together.getFirst();
    hasLeftoverWork = false;
    together.stream().filter(it -> !it.task.keepSlot()).forEach(it -> submitters.add(it.submitter));
    owesMarker = program.logsToPipe() && first.task.jobsPerSlot() == 1;
    if (owesMarker && together.size() == 1) {
      output.divertTo(first::log);
    }
    together.forEach(it -> jobs.put(it.id, new Running(it, listener)));
    connection
        .join()
        .send(together.stream().map(it -> it.message(it != together.getLast())).toList());
    return true;
  }

  /**
   * Whether this idle process still does work that another submitter's job may have left behind.
   * What that work prints could not be told from the output of this job.
   */
  synchronized boolean worksForOthersThan(SlotJob job) {
    if (Set.of(job.submitter).containsAll(submitters)) {
      return false;
    }
    try {
      Duration age = Duration.ofNanos(System.nanoTime() - loadedAtNanos);
      if (hasLeftoverWork || session.hasProcessYoungerThan(age)) {
        return true;
      }
    } catch (IOException _) {
      return true;
    }
    submitters.clear();
    return false;
  }

  /** Returns a task as this process has it, which may be newer than the peer's description. */
  TaskDescription task(String name) {
    return ready().tasks().stream().filter(it -> it.name().equals(name)).findAny().orElseThrow();
  }

  SlotMessage.Ready ready() {
    return (SlotMessage.Ready) loaded.join().head();
  }

  // Stopping

  boolean isUsable() {
    return isUsable;
  }

  boolean isIdle() {
    return jobs.isEmpty();
  }

  /** Takes no further call. */
  void retire() {
    isUsable = false;
  }

  /** Asks the process to end this job, and kills it if it does not. */
  void cancel(SlotJob job) {
    connection.join().send(List.of(new Frame(new SlotMessage.Cancel(job.id), new byte[0])));
    killUnlessEnded(job);
  }

  /**
   * Interrupts the only call. The process is kept if its task asks for that, and if the call has no
   * programs running, which have to end with it.
   */
  void interrupt(SlotJob job, Duration callAge) {
    attempt(
        () -> {
          if (task(job.task.name()).keepSlot() && !session.hasProcessYoungerThan(callAge)) {
            session.signal("INT", false);
            cancel(job);
          } else {
            interrupt();
          }
        });
  }

  /** Interrupts the process and its programs, and stops it. */
  void interrupt() {
    attempt(
        () -> {
          session.includeDescendants();
          session.signal("INT", true);
        });
    stop();
  }

  /** Makes the process write where its threads are. That works even inside native code. */
  void dumpStacks() {
    attempt(() -> session.signal("QUIT", false));
  }

  private void killUnlessEnded(SlotJob job) {
    afterGrace(
        () -> {
          if (!job.outcome.isDone()) {
            isUsable = false;
            isDisplacing = true;
            worker.report(job + " has not ended after its cancellation, so its slot is replaced.");
            session.includeDescendants();
            session.kill();
          }
        });
  }

  /** Lets the process exit once it is idle, so that it closes its files. */
  void stop() {
    isUsable = false;
    var _ = connection.thenAccept(SlotConnection::finish);
    afterGrace(session::kill);
  }

  private void afterGrace(Step step) {
    CompletableFuture.delayedExecutor(GRACE.toMillis(), MILLISECONDS)
        .execute(
            () -> {
              if (!ended.isDone()) {
                attempt(step);
              }
            });
  }

  private void end(int exitCode, ServerSocketChannel server, Thread reader) {
    synchronized (this) {
      isUsable = false;
      hasExited = true;
    }
    attempt(session::kill);
    attempt(server::close);
    attempt(() -> output.awaitEnd(LAST_WORDS));
    attempt(session::closeLog);
    attempt(() -> reader.join(LAST_WORDS));
    if (connection.isDone()) {
      attempt(connection.join()::close);
    }
    String how = describeExit(exitCode);
    notLoaded(how, connection.isDone() ? Remedy.FIX_TASKS : Remedy.FIX_INTERPRETER);
    for (long id : jobs.keySet()) {
      finish(id, isDisplacing ? new Outcome.Displaced() : new Outcome.Crashed(how));
    }
    ended.complete(true);
  }

  private String describeExit(int code) {
    // These numbers are the same on Linux and macOS.
    String signal =
        switch (code - 128) {
          case 1 -> "SIGHUP.";
          case 2 -> "SIGINT.";
          case 4 -> "SIGILL.";
          case 6 -> "SIGABRT.";
          case 8 -> "SIGFPE.";
          case 9 -> "SIGKILL. The machine may have run out of memory.";
          case 11 -> "SIGSEGV.";
          case 15 -> "SIGTERM.";
          default -> "signal " + (code - 128) + ".";
        };
    String end =
        code > 128 && code <= 128 + 64
            ? "was killed by " + signal
            : "exited with code " + code + ".";
    return "The %s process %s".formatted(program.language(), end);
  }

  private Thread start(String name, Step step) {
    return Thread.ofPlatform().daemon().name(name).start(() -> attempt(step));
  }

  /** A step of stopping must not keep the later ones from running. */
  private void attempt(Step step) {
    try {
      step.run();
    } catch (IOException failed) {
      worker.report("A slot's processes cannot be controlled: " + failed);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }
}
