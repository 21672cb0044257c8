package io.grapevine.run.worker;

import io.grapevine.coordination.Channel;
import io.grapevine.coordination.ChannelException;
import io.grapevine.files.Blobs;
import io.grapevine.files.BlockStore;
import io.grapevine.files.FileNames;
import io.grapevine.files.IoAction;
import io.grapevine.files.Tree;
import io.grapevine.job.BlobId;
import io.grapevine.job.JobId;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.run.console.InlineOutput;
import io.grapevine.run.console.OutputOrder;
import io.grapevine.run.folder.SnapshotClient;
import io.grapevine.run.folder.WorkingCopy;
import io.grapevine.run.ports.Tunnel;
import io.grapevine.work.JobContext;
import io.grapevine.work.WorkException;
import io.grapevine.work.WorkResult;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/**
 * One attempt at this machine: its command from the start to the result. Its {@link State} is in a
 * file, so that the next process of the peer can go on with it. For one thread, except for {@link
 * #evict} and {@link #checkpointNow}.
 */
final class Execution {
  private static final Logger LOG = LoggerFactory.getLogger(Execution.class);
  private static final String STATE = "state.json";
  private static final int KILLED = 137;
  private static final String OUTPUT_LOST =
      "did not take all output: it was full, or over its quota";
  private static final String TAKEN_BACK = "The owner has taken this machine back.";
  private static final long SECOND = TimeUnit.SECONDS.toNanos(1);

  private final Path folder;
  private final RunResources machine;
  private final Supervisor supervisor;
  private final CompletableFuture<Boolean> savedAtStop = new CompletableFuture<>();
  private final CompletableFuture<Boolean> closed = new CompletableFuture<>();
  private final StopSequence stop;
  private final Affinity affinity;
  private volatile State state;
  private boolean isChild;
  private boolean isEnded;
  private boolean isOutOfMemory;
  private @Nullable Thread saving;
  private volatile List<Tree.Entry> checkpointed = List.of();
  private volatile @Nullable Duration eviction;
  private volatile boolean isStopping;

  /**
   * What a later process needs. It has nothing of the command.
   *
   * @param boot id of this start of the system; marks and times mean nothing after another one
   * @param engine the program that runs its container; empty if it has none
   * @param process id of the supervisor; 0 before the start
   * @param startNanos on the system's clock that stands while the machine sleeps
   */
  record State(
      String boot,
      long mark,
      List<String> folders,
      List<Integer> gpus,
      String engine,
      long bytesFetched,
      int starts,
      int process,
      long startNanos) {
    State started(int supervisor) {
      long since = starts == 0 ? System.nanoTime() : startNanos;
      return new State(
          boot, mark, folders, gpus, engine, bytesFetched, starts + 1, supervisor, since);
    }
  }

  private Execution(Path folder, RunResources machine, State state) {
    this.folder = folder;
    this.machine = machine;
    this.state = state;
    this.stop = new StopSequence(machine.times().grace());
    this.affinity = new Affinity(machine.processors());
    this.isEnded = state.starts() == 0;
    this.supervisor = new Supervisor(folder);
  }

  /** Takes folders and GPUs. The caller must {@link #close} it. */
  static Execution create(
      Path folder, RunResources machine, PeerId requester, RunPayload payload, long bytesFetched)
      throws InterruptedException {
    List<Integer> gpus = machine.gpus().take(payload.gpus());
    List<String> folders = machine.folders().take(requester, payload.project());
    String engine = payload.image().flatMap(_ -> machine.lending().containers()).orElse("");
    long mark = Processes.create().mark();
    return new Execution(
        folder,
        machine,
        new State(Processes.boot(), mark, folders, gpus, engine, bytesFetched, 0, 0, 0));
  }

  /** One that an earlier process has left, with its folders and GPUs; empty if it never started. */
  static Optional<Execution> adopt(Path folder, RunResources machine) {
    try {
      State state =
          JsonMapper.shared().readValue(Files.readAllBytes(folder.resolve(STATE)), State.class);
      machine.folders().adopt(state.folders());
      machine.gpus().adopt(state.gpus());
      return Optional.of(new Execution(folder, machine, state));
    } catch (IOException | JacksonException incomplete) {
      WorkFolders.delete(folder);
      return Optional.empty();
    }
  }

  /**
   * Whether an adopted command runs or has ended by itself. A signal while no peer watched came
   * most likely from a service manager, which ends all processes of a service.
   */
  boolean hasSurvived() throws IOException {
    boolean isAlive = processes().contains(state.process());
    return state.boot().equals(Processes.boot())
        && supervisor.status().orElse(isAlive ? 0 : KILLED) <= 128;
  }

  /** Ends the command within a time, so that another machine goes on. The future ends then. */
  CompletableFuture<Boolean> evict(Duration grace) {
    eviction = grace;
    return closed;
  }

  /** Asks for a last checkpoint before the peer stops. The future ends after it. */
  CompletableFuture<?> checkpointNow() {
    isStopping = true;
    return CompletableFuture.anyOf(savedAtStop, closed);
  }

  /**
   * Starts the command unless it runs, and waits for its end.
   *
   * @param pin owner of the blocks that the run needs
   * @param fetch fetches the trees of the payload again
   */
  WorkResult run(
      JobContext job,
      RunPayload payload,
      RunConsole console,
      RunPeer peer,
      Object pin,
      IoAction fetch)
      throws IOException, InterruptedException, WorkException {
    BlockStore store = peer.files().store().chargedTo(job.requester().toString());
    Workspace space = new Workspace(payload, machine.folders(), state.folders(), store, fetch);
    JobId awarded = job.share().orElse(job.attempt().job());
    int sharers = payload.items().orElse(job.share().isPresent() ? Integer.MAX_VALUE : 1);
    affinity.book(payload.cpus(), sharers);
    RunPorts ports =
        new RunPorts(awarded.toString(), payload.ports(), state.engine(), this::processes);
    job.serve(Tunnel.KIND, ports);
    if (state.starts() == 0) {
      space.prepare(
          payload.keep().isEmpty()
              ? Optional.empty()
              : peer.checkpoints().load(job.requester(), awarded, pin));
      if (!machine.lending().allows(job)) {
        throw WorkException.retryable(TAKEN_BACK);
      }
      if (job.signal().isPresent()) {
        throw WorkException.retryable("The run was stopped before its command began.");
      }
      List<Integer> taken = ports.taken();
      start(job, payload, space, console);
      for (int port : taken) {
        supervisor.note("another program on this machine listens on port " + port + " already.");
      }
    } else {
      console.resume(supervisor);
    }
    job.serve(SnapshotClient.CHANNEL, it -> serveFiles(it, job.attempt().number(), space));
    Runnable checkpoint = () -> checkpoint(payload, space, peer, job.requester(), awarded);
    while (true) {
      int status;
      try (var _ = TerminalChannels.serve(job, supervisor, processes(), state.engine())) {
        status = await(job, payload, console, checkpoint);
      } finally {
        console.pause();
        stopSaving();
      }
      long nanos = System.nanoTime() - state.startNanos() - supervisor.sinceEnd().toNanos();
      awaitLateWriters(job);
      boolean isOrderly = endProcesses(isOutOfMemory ? Duration.ZERO : machine.times().grace());
      machine.folders().disk().probe();
      requireRoom();
      // A supervisor that was killed cannot confirm its copies.
      if (isOrderly && supervisor.status().isPresent() && !supervisor.hasWholeOutput()) {
        throw new DiskShortageException(OUTPUT_LOST);
      }
      if (status == 0 || !mayRetry(job, payload, console)) {
        explain(status, payload, space);
        return result(status, Math.max(0, nanos), space, peer, console, job.share().isPresent());
      }
      supervisor.note(
          "exit code %d; retry %d of %d".formatted(status, state.starts(), payload.retries()));
      start(job, payload, space, console);
    }
  }

  private void serveFiles(Channel channel, int attempt, Workspace space) throws IOException {
    if (supervisor.status().isPresent()) {
      throw new ChannelException("The command has ended. Its files come with its result.");
    }
    Instant started = Instant.now().minusNanos(System.nanoTime() - state.startNanos());
    space.serveFiles(channel, attempt, started);
  }

  private boolean mayRetry(JobContext job, RunPayload payload, RunConsole console)
      throws IOException {
    if (isOutOfMemory || job.signal().isPresent() || state.starts() > payload.retries()) {
      return false;
    }
    if (!console.canRepeat()) {
      supervisor.note(
          payload.terminal().isPresent()
              ? "no retry, since the keys that were typed cannot be typed again."
              : "no retry, since the input cannot be repeated. Put it into a file.");
    }
    return console.canRepeat();
  }

  /** Whether the command was started, also by an earlier process. */
  boolean hasStarted() {
    return state.starts() > 0;
  }

  /**
   * Sends a signal to the process group of the command, as a terminal does for Ctrl+C. The command
   * decides what follows, and its exit status arrives as usual.
   *
   * @return false if the command does not run
   */
  boolean signal(Signal signal) {
    return supervisor.hasTerminal()
        ? new CommandTerminal(supervisor, processes(), state.engine()).signal(signal)
        : supervisor.signal(signal, processes());
  }

  private Processes processes() {
    return new Processes(state.mark(), state.process());
  }

  private String container() {
    return processes().name();
  }

  private void start(JobContext job, RunPayload payload, Workspace space, RunConsole console)
      throws IOException {
    Files.createDirectories(folder);
    int process;
    if (payload.image().isPresent()) {
      ContainerEngine engine = machine.lending().engine().orElseThrow();
      Path variables = folder.resolve("variables");
      process =
          supervisor.start(
              Launches.inContainer(
                  payload, space, affinity, state.gpus(), engine, container(), variables),
              processes(),
              job.share().isEmpty());
    } else {
      process =
          supervisor.start(
              Launches.inSandbox(
                  payload, affinity.threads(), state.gpus(), enterSandbox(payload, space)),
              processes(),
              job.share().isEmpty());
    }
    affinity.start(process);
    isChild = true;
    isEnded = false;
    state = state.started(process);
    console.prepare();
    Path draft = folder.resolve(STATE + ".new");
    Files.write(draft, JsonMapper.shared().writeValueAsBytes(state));
    Files.move(draft, folder.resolve(STATE), StandardCopyOption.ATOMIC_MOVE);
    supervisor.release();
    console.start(supervisor);
  }

  private Sandbox.Entrance enterSandbox(RunPayload payload, Workspace space) throws IOException {
    Lending lending = machine.lending();
    SandboxLevel level =
        lending.level().orElseThrow(() -> new IOException("this machine has no sandbox now"));
    Sandbox.Layout layout =
        new Sandbox.Layout(
            processes().name(),
            folder,
            space.work(),
            payload.path(),
            space.home(),
            space.temporary(),
            new ReadablePaths(Programs.readable(lending.terms().read()), machine.hidden()),
            state.gpus().isEmpty() ? List.of() : Gpus.devices());
    try {
      return level.sandbox().prepare(layout);
    } catch (IOException refused) {
      lending.retrySandbox();
      throw refused;
    }
  }

  /** The exit status of a sandbox that did not start is a fault of this machine, and no verdict. */
  private void requireEntered() throws IOException {
    if (!supervisor.hasEnteredSandbox()) {
      endProcesses(machine.times().grace());
      machine.lending().retrySandbox();
      throw new IOException("the sandbox did not start: " + supervisor.firstError());
    }
  }

  /** Returns the exit status. Looks often at first, since most commands are short. */
  private int await(JobContext job, RunPayload payload, RunConsole console, Runnable checkpoint)
      throws IOException, InterruptedException, WorkException {
    long begun = System.nanoTime();
    long checked = begun;
    long saved = begun;
    while (true) {
      boolean isAlive = processes().contains(state.process());
      OptionalInt status = supervisor.status();
      if (status.isPresent() || !isAlive) {
        isOutOfMemory = processes().hasRunOutOfMemory();
        if (!isOutOfMemory) {
          requireEntered();
        }
        return status.orElse(KILLED);
      }
      if (stop.advance(job, this::signal)) {
        endProcesses(Duration.ZERO);
        return KILLED;
      }
      requireRoom();
      long now = System.nanoTime();
      if (now - checked > SECOND) {
        checked = now;
        machine.folders().disk().probe();
        supervisor.trimOutput(console.output());
        supervisor.repeatEndOfInput();
        affinity.update(processes(), state.engine());
        requireWelcome(job, checkpoint);
        isOutOfMemory = usesTooMuchMemory(payload);
        if (isOutOfMemory) {
          return KILLED;
        }
      }
      if (saving != null && saving.isAlive()) {
        saved = now;
      } else if (isStopping && !savedAtStop.isDone()) {
        startSaving(
            () -> {
              checkpoint.run();
              savedAtStop.complete(true);
            });
      } else if (now - saved > machine.times().checkpoint().toNanos()) {
        startSaving(checkpoint);
        saved = now;
      }
      TimeUnit.NANOSECONDS.sleep(Math.clamp((now - begun) / 50, SECOND / 500, SECOND / 4));
    }
  }

  /**
   * Lets the processes finish that still have the command's output open, as ssh does. The filter in
   * {@code make > >(sort >log)} outlives its shell, and its file would otherwise come back empty.
   */
  private void awaitLateWriters(JobContext job) throws IOException, InterruptedException {
    if (isEnded || isOutOfMemory) {
      return;
    }
    supervisor.endInput();
    long begun = System.nanoTime();
    while (!supervisor.hasWholeOutput()
        && !supervisor.hasLostOutput()
        && processes().contains(state.process())
        && job.signal().isEmpty()) {
      long waited = System.nanoTime() - begun;
      if (waited > machine.times().lateWriters().toNanos()) {
        supervisor.note(
            "background processes were still running after the command, and were ended."
                + " If they write files, let the command wait for them.");
        return;
      }
      TimeUnit.NANOSECONDS.sleep(Math.clamp(waited / 4, SECOND / 5000, SECOND / 20));
    }
  }

  /** The command and its requester can both stall a checkpoint, and the watch must go on. */
  private void startSaving(Runnable checkpoint) {
    saving = Thread.ofPlatform().daemon().name("grapevine-checkpoint").start(checkpoint);
  }

  private void stopSaving() throws InterruptedException {
    if (saving != null) {
      saving.interrupt();
      boolean _ = saving.join(Duration.ofSeconds(5));
    }
  }

  /**
   * Ends the command if the disk is short of room. Its exit code then means nothing: a write that
   * failed may have ended it, or may have gone unnoticed.
   */
  private void requireRoom() throws IOException {
    RunDisk disk = machine.folders().disk();
    boolean isShort = disk.shortage().isPresent();
    Optional<String> shortage =
        supervisor.hasLostOutput()
            ? Optional.of(OUTPUT_LOST)
            : disk.exhaustionSince(state.startNanos());
    if (shortage.isEmpty() && isShort) {
      // The command goes on writing, so the reserve alone would last only for a moment.
      machine
          .folders()
          .makeRoom(WorkFolders.borrowerOf(state.folders().getFirst()), RunDisk.RESERVE);
      shortage = disk.shortage();
    }
    if (shortage.isPresent()) {
      endProcesses(Duration.ZERO);
      machine.folders().markDiskFilled(state.folders().getFirst());
      throw new DiskShortageException(shortage.get());
    }
  }

  /** Ends the command, and leaves the job to another machine, if it may not stay here. */
  private void requireWelcome(JobContext job, Runnable checkpoint)
      throws WorkException, InterruptedException {
    Duration grace = eviction;
    if (grace != null || !machine.lending().allows(job)) {
      endProcesses(Objects.requireNonNullElse(grace, machine.times().grace()));
      stopSaving();
      checkpoint.run();
      throw WorkException.retryable(grace == null ? TAKEN_BACK : "This machine is shutting down.");
    }
  }

  /** A command that names no amount may pass its share while the machine has memory left. */
  private boolean usesTooMuchMemory(RunPayload payload) {
    if (payload.memoryMb() > 0) {
      return payload.image().isEmpty() && processes().useMoreThan((long) payload.memoryMb() << 20);
    }
    long share =
        Processes.memory() / Runtime.getRuntime().availableProcessors() * payload.cpus().orElse(1);
    return Processes.isMemoryShort() && processes().useMoreThan(share);
  }

  /** A failure does not end the command: the requester may sleep. */
  private void checkpoint(
      RunPayload payload, Workspace space, RunPeer peer, PeerId requester, JobId job) {
    try {
      Tree tree = payload.keep().isEmpty() ? null : space.checkpoint();
      if (tree != null && !tree.entries().equals(checkpointed)) {
        peer.checkpoints().save(requester, job, tree.write(space.store()));
        checkpointed = tree.entries();
      }
    } catch (IOException | IllegalArgumentException failed) {
      LOG.info("The checkpoint of job {} was not saved. The next one may be.", job);
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
    }
  }

  private void explain(int status, RunPayload payload, Workspace space) throws IOException {
    String program = payload.command().getFirst().replaceFirst("^\\./", "");
    if (isOutOfMemory) {
      supervisor.note("the command was ended for lack of memory. Ask for more with --memory.");
    } else if (status == 127 && space.beginning(program, 256).matches("(?s)#![^\n]*\r\n.*")) {
      supervisor.note("the first line of the script ends with \\r. Save it with Unix line ends.");
    } else if (status == 126 && space.isPlainFile(program)) {
      supervisor.note("the script is not executable. Use chmod +x, or name its interpreter.");
    }
  }

  private WorkResult result(
      int status, long nanos, Workspace space, RunPeer peer, RunConsole console, boolean isItem)
      throws IOException {
    BlockStore store = space.store();
    WorkingCopy.Changes changes = space.changes(isItem);
    for (Map.Entry<String, String> left :
        changes.leftOut().entrySet().stream().limit(20).toList()) {
      supervisor.note(FileNames.printable(left.getKey()) + " is left out: " + left.getValue());
    }
    ObjectNode result = JsonMapper.shared().createObjectNode().put("exitCode", status);
    result.put("seconds", TimeUnit.NANOSECONDS.toMillis(nanos) / 1e3);
    Instant now = Instant.now();
    result.put("startedAt", now.minusNanos(System.nanoTime() - state.startNanos()).toString());
    result.put("endedAt", now.toString());
    result.put("machine", peer.name()).put("peerId", peer.id().toString());
    result.put("bytesFetched", state.bytesFetched()).put("outOfMemory", isOutOfMemory);
    result.put("cold", space.isCold()).put("gitChanged", changes.isGitChanged());
    if (isItem) {
      result.put("lastLine", LastLine.of(status, supervisor.stdout(), supervisor.stderr()));
    }
    result.set("caches", JsonMapper.shared().valueToTree(space.measure(changes.caches(), nanos)));
    changes.unmatched().forEach(result.putArray("unmatched")::add);
    Tree outputs = addOutput(result, console.output().order(), store).plus(changes.asOutputs());
    if (!outputs.isEmpty()) {
      result.put("outputs", outputs.write(store).toString());
    }
    if (stop.isForced()) {
      return WorkResult.json(result.put("timedOut", stop.isTimedOut()))
          .asFailure("The command was stopped.");
    }
    String end = isOutOfMemory ? "ran out of memory" : "ended with exit code " + status;
    WorkResult json = WorkResult.json(result);
    return status == 0 ? json : json.asFailure("The command " + end + ".");
  }

  /** Puts small output into the result. Larger output is stored, and returned as a tree. */
  private Tree addOutput(ObjectNode result, byte[] order, BlockStore store) throws IOException {
    Optional<InlineOutput> small =
        InlineOutput.read(supervisor.stdout(), supervisor.stderr(), order);
    if (small.isPresent()) {
      small.get().addTo(result);
      return Tree.EMPTY;
    }
    List<Tree.Entry> entries = new ArrayList<>();
    for (Path output : List.of(supervisor.stdout(), supervisor.stderr())) {
      if (Files.size(output) > 0) {
        Blobs.Output blob = new Blobs.Output(store);
        Supervisor.copy(output, Supervisor.HEAD, Supervisor.TAIL, blob);
        long modified = Files.getLastModifiedTime(output).to(TimeUnit.NANOSECONDS);
        entries.add(Tree.Entry.file(output.toFile().getName(), blob.finish(), modified));
      }
    }
    if (order.length > 0) {
      BlobId blob = Blobs.write(store, new ByteArrayInputStream(order));
      entries.add(Tree.Entry.file(OutputOrder.FILE_NAME, blob, 0));
    }
    return Tree.of(entries);
  }

  /** Returns whether no process had to be killed. */
  private boolean endProcesses(Duration grace) {
    if (isEnded) {
      return true;
    }
    isEnded = true;
    supervisor.endInput();
    boolean isOrderly = processes().end(grace);
    if (isChild) {
      Linux.call("waitpid", state.process(), 0, /* WNOHANG */ 1);
      isChild = false;
    }
    if (!state.engine().isEmpty()) {
      isOutOfMemory |=
          Programs.ask(state.engine(), "inspect", "--format={{.State.OOMKilled}}", container())
              .filter(answer -> answer.startsWith("true"))
              .isPresent();
      Optional<String> _ = Programs.ask(state.engine(), "kill", container());
      Optional<String> _ = Programs.ask(state.engine(), "rm", "--force", "--volumes", container());
    }
    return isOrderly;
  }

  /** Ends what is left of the command, and frees all that it had. */
  void close() {
    try {
      endProcesses(machine.times().grace());
      processes().release();
      machine.lending().unlockDirectory();
      WorkFolders.delete(machine.folders().temporary(state.folders().getFirst()));
      WorkFolders.delete(folder);
    } finally {
      machine.folders().release(state.folders());
      affinity.close();
      machine.gpus().release(state.gpus());
      closed.complete(true);
    }
  }
}
