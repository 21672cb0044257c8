package io.grapevine.run.worker;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.files.Blobs;
import io.grapevine.files.BlockStore;
import io.grapevine.files.FileNames;
import io.grapevine.files.IoAction;
import io.grapevine.files.Tree;
import io.grapevine.job.JobId;
import io.grapevine.job.data.BlobId;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.os.Platform;
import io.grapevine.run.channel.ChannelException;
import io.grapevine.run.channel.JobChannel;
import io.grapevine.run.console.InlineOutput;
import io.grapevine.run.console.OutputOrder;
import io.grapevine.run.ports.Tunnel;
import io.grapevine.run.result.InterimResult;
import io.grapevine.run.result.RunResult;
import io.grapevine.run.supervisor.RunPorts;
import io.grapevine.run.supervisor.Supervisor;
import io.grapevine.run.system.Signal;
import io.grapevine.run.workspace.DiskShortageException;
import io.grapevine.run.workspace.RunDisk;
import io.grapevine.run.workspace.WorkFolders;
import io.grapevine.run.workspace.WorkingCopy;
import io.grapevine.work.JobContext;
import io.grapevine.work.WorkException;
import io.grapevine.work.WorkResult;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.databind.json.JsonMapper;

/**
 * One attempt at this machine: its command from the start to the result, in a {@link CommandSlot}.
 * For one thread, except for {@link #evict} and {@link #checkpointNow}.
 */
final class Execution {
  private static final Logger LOG = LoggerFactory.getLogger(Execution.class);
  private static final String OUTPUT_LOST =
      "did not take all output: it was full, or over its quota";
  private static final String TAKEN_BACK = "The owner has taken this machine back.";
  private static final String PAUSED = "The owner has paused this machine.";

  /** The time between SIGTERM and SIGKILL in a pause, as when the machine shuts down. */
  private static final Duration PAUSE_GRACE = Duration.ofSeconds(30);

  private static final long SECOND = TimeUnit.SECONDS.toNanos(1);

  /** The worker expects no command to fill a disk faster than this. */
  private static final double BYTES_PER_NANO_MAX = 4;

  private static final Pattern UNKNOWN_REVISION =
      Pattern.compile(
          "(?i)unknown revision|bad revision|invalid reference|not a valid (object|commit)"
              + " name|needed a single revision|invalid (symmetric difference|revision range|object"
              + " name)|did not match any file\\(s\\) known to git|not something we can merge");

  private final CommandSlot slot;
  private final RunResources machine;
  private final Supervisor supervisor;
  private final CompletableFuture<Boolean> savedAtStop = new CompletableFuture<>();
  private final CompletableFuture<Boolean> closed = new CompletableFuture<>();
  private final StopSequence stop;

  /** Gets a permit for each event that the waiting thread has to look at. */
  private final Semaphore events = new Semaphore(0);

  private @Nullable Thread saving;
  private volatile List<Tree.Entry> checkpointed = List.of();
  private volatile @Nullable Duration eviction;
  private volatile boolean isStopping;

  /** How one start of the command has ended, and the time since the first start. */
  private record End(int status, long nanos) {}

  Execution(CommandSlot slot, RunResources machine) {
    this.slot = slot;
    this.machine = machine;
    this.stop = new StopSequence(machine.times().grace());
    this.supervisor = slot.supervisor();
  }

  /** Ends the command within a time, so that another machine goes on. The future ends then. */
  CompletableFuture<Boolean> evict(Duration grace) {
    eviction = grace;
    events.release();
    return closed;
  }

  /** Asks for a last checkpoint before the peer stops. The future ends after it. */
  CompletableFuture<?> checkpointNow() {
    isStopping = true;
    events.release();
    return CompletableFuture.anyOf(savedAtStop, closed);
  }

  /**
   * Starts the command unless it runs, and waits for its end.
   *
   * @param pin owner of the blocks that the run needs
   */
  WorkResult run(
      JobContext job,
      RunPayload payload,
      RunConsole console,
      RunPeer peer,
      ProjectTrees trees,
      Object pin)
      throws IOException, InterruptedException {
    BlockStore store = peer.files().store().chargedTo(job.requester().toString());
    IoAction fetch = () -> trees.fetchAgain(job, payload.own(), pin);
    Workspace space =
        new Workspace(payload, trees, machine.folders(), slot.state().folders(), store, fetch);
    JobId awarded = job.share().orElse(job.attempt().job());
    slot.book(job, payload);
    job.onSignal(events::release);
    console.output().onWrite(Supervisor.STATUS, events::release);
    RunPorts ports = supervisor.ports(awarded.toString(), payload.ports(), engine());
    console.serve(Tunnel.KIND, ports);
    if (payload.socket()) {
      console.serve(RunSocket.KIND, RunSocket.of(space.temporary(), supervisor.name));
    }
    if (!hasStarted()) {
      space.prepare(
          payload.keep().isEmpty()
              ? Optional.empty()
              : peer.checkpoints().load(job.requester(), awarded, pin),
          slot.readySandbox());
      if (space.isCold()) {
        // A sandbox of the previous item still has the directories that are gone now.
        slot.endProcesses(machine.times().grace());
      }
      if (job.isEvicted() || !machine.lending().allows(job)) {
        throw WorkException.retryable(job.isEvicted() ? PAUSED : TAKEN_BACK);
      }
      if (job.signal().isPresent()) {
        throw WorkException.retryable("The run was stopped before its command began.");
      }
      List<Integer> taken = ports.taken();
      slot.start(job, payload, space, console);
      warnAtStart(payload, taken, space.checkpointOrigin());
    } else {
      console.resume(supervisor);
    }
    console.serve(InterimResult.CHANNEL, it -> serveFiles(it, job, peer, space));
    Runnable checkpoint = () -> checkpoint(payload, space, peer, job.requester(), awarded);
    while (true) {
      End end = awaitEnd(job, payload, console, checkpoint);
      int status = end.status();
      if (status == 0 || !mayRetry(job, payload, console)) {
        explain(status, payload, space);
        return result(status, end.nanos(), space, peer, console, job.share().isPresent());
      }
      supervisor.note(
          "exit code %s; retry %s of %s"
              .formatted(status, slot.attempt().starts(), payload.retries()));
      slot.start(job, payload, space, console);
    }
  }

  private void warnAtStart(RunPayload payload, List<Integer> takenPorts, Platform checkpointOrigin)
      throws IOException {
    if (payload.fresh() && payload.image().isEmpty() && machine.lending().terms().noSandbox()) {
      supervisor.note(
          "this machine has no sandbox, so --fresh does not protect its owner's files.");
    }
    for (int port : takenPorts) {
      supervisor.note("another program on this machine listens on port " + port + " already.");
    }
    if (!checkpointOrigin.equals(Platform.CURRENT)) {
      supervisor.note(
          "the files of --keep were written on %s, and this is %s. Add --os if they do not suit it."
              .formatted(checkpointOrigin, Platform.CURRENT));
    }
  }

  /** Afterwards no process of the command is left, and the files have its output. */
  private End awaitEnd(JobContext job, RunPayload payload, RunConsole console, Runnable checkpoint)
      throws IOException, InterruptedException {
    OptionalInt clean = slot.awaitCleanEnd(job, console);
    if (clean.isPresent()) {
      End end = new End(clean.getAsInt(), sinceStart());
      machine.folders().disk().probe();
      requireRoom();
      return end;
    }
    int status;
    try {
      TerminalChannels.serve(console, supervisor, engine());
      status = await(job, payload, console, checkpoint);
    } finally {
      console.pause();
      stopSaving();
    }
    long nanos = sinceStart() - supervisor.sinceEnd().toNanos();
    awaitLateWriters(job);
    // The processes have ended already if a stop has killed them.
    boolean isOrderly =
        !slot.isEnded()
            && slot.endProcesses(slot.isOutOfMemory() ? Duration.ZERO : machine.times().grace());
    machine.folders().disk().probe();
    requireRoom();
    // A supervisor that was killed, by a stop or for lack of memory, cannot confirm its copies.
    if (isOrderly
        && !slot.isOutOfMemory()
        && supervisor.status().isPresent()
        && !supervisor.hasWholeOutput()) {
      throw new DiskShortageException(OUTPUT_LOST);
    }
    slot.removeMarkers();
    return new End(status, Math.max(0, nanos));
  }

  private long sinceStart() {
    return System.nanoTime() - slot.attempt().startNanos();
  }

  private String engine() {
    return slot.state().engine();
  }

  private void serveFiles(JobChannel channel, JobContext job, RunPeer peer, Workspace space)
      throws IOException {
    if (supervisor.status().isPresent()) {
      throw new ChannelException("The command has ended. Its files come with its result.");
    }
    Instant started = Instant.now().minusNanos(sinceStart());
    space.serveFiles(channel, job, peer.files(), started);
  }

  private boolean mayRetry(JobContext job, RunPayload payload, RunConsole console)
      throws IOException {
    if (slot.isOutOfMemory()
        || job.signal().isPresent()
        || slot.attempt().starts() > payload.retries()) {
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
    return slot.attempt().starts() > 0;
  }

  /**
   * Sends a signal to the process group of the command, as a terminal does for Ctrl+C. The command
   * decides what follows, and its exit status arrives as usual.
   *
   * @return false if the command does not run
   */
  boolean signal(Signal signal) {
    return supervisor.hasTerminal()
        ? supervisor.terminal(engine()).signal(signal)
        : supervisor.signal(signal);
  }

  /**
   * Returns the exit status. The end of the command and the signals of the job wake this thread.
   * Otherwise it looks at the limits once a second, and more often only at first, since a
   * supervisor that is killed reports nothing.
   */
  private int await(JobContext job, RunPayload payload, RunConsole console, Runnable checkpoint)
      throws IOException, InterruptedException {
    long begun = System.nanoTime();
    long checked = slot.attempt().startNanos();
    long saved = begun;
    while (true) {
      boolean isAlive = supervisor.isAlive();
      OptionalInt status = supervisor.status();
      if (status.isPresent() || !isAlive) {
        if (supervisor.hasRunOutOfMemory()) {
          slot.markOutOfMemory();
        } else if (!supervisor.hasEnteredSandbox()) {
          throw slot.sandboxFailure();
        }
        return status.orElse(Supervisor.KILLED);
      }
      if (stop.advance(job, this::signal)) {
        slot.endProcesses(Duration.ZERO);
        return Supervisor.KILLED;
      }
      if (payload.yields()) {
        Path temporary = machine.folders().temporary(slot.state().folders().getFirst());
        WantedFile.set(temporary, job.isAskedToYield());
      }
      requireRoom();
      long now = System.nanoTime();
      if (now - checked >= SECOND || eviction != null) {
        checked = now;
        machine.folders().disk().probe();
        supervisor.maintain(console.output());
        slot.updateAffinity();
        requireWelcome(job, checkpoint);
        if (usesTooMuchMemory(payload)) {
          slot.markOutOfMemory();
          return Supervisor.KILLED;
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
      // A command must not get past the disk's reserve between two looks.
      long untilFull = (long) (machine.folders().disk().freeBytes() / BYTES_PER_NANO_MAX);
      long longest = Math.clamp(untilFull, SECOND / 4, SECOND);
      awaitEvent(Math.min(Math.clamp(now - begun, SECOND / 10, longest), checked + SECOND - now));
    }
  }

  private void awaitEvent(long nanos) throws InterruptedException {
    if (events.tryAcquire(nanos, TimeUnit.NANOSECONDS)) {
      events.drainPermits();
    }
  }

  /**
   * Lets the processes finish that still have the command's output open, as ssh does. The filter in
   * {@code make > >(sort >log)} outlives its shell, and its file would otherwise come back empty.
   */
  private void awaitLateWriters(JobContext job) throws IOException, InterruptedException {
    if (slot.isEnded() || slot.isOutOfMemory()) {
      return;
    }
    supervisor.endInput();
    long begun = System.nanoTime();
    while (!supervisor.hasWholeOutput()
        && !supervisor.hasLostOutput()
        && supervisor.isAlive()
        && job.signal().isEmpty()) {
      long waited = System.nanoTime() - begun;
      if (waited > machine.times().lateWriters().toNanos()) {
        supervisor.note(
            "background processes were still running after the command, and were ended."
                + " If they write files, let the command wait for them.");
        return;
      }
      awaitEvent(SECOND / 20);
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
            : disk.exhaustionSince(slot.attempt().startNanos());
    if (shortage.isEmpty() && isShort) {
      // The command goes on writing, so the reserve alone would last only for a moment.
      machine
          .folders()
          .makeRoom(WorkFolders.borrowerOf(slot.state().folders().getFirst()), RunDisk.RESERVE);
      shortage = disk.shortage();
    }
    if (shortage.isPresent()) {
      slot.endProcesses(Duration.ZERO);
      machine.folders().markDiskFilled(slot.state().folders().getFirst());
      throw new DiskShortageException(shortage.get());
    }
  }

  /** Ends the command, and leaves the job to another machine, if it may not stay here. */
  private void requireWelcome(JobContext job, Runnable checkpoint) throws InterruptedException {
    boolean isPaused = job.isEvicted();
    Duration grace = isPaused ? PAUSE_GRACE : eviction;
    if (grace != null || !machine.lending().allows(job)) {
      slot.endProcesses(Objects.requireNonNullElse(grace, machine.times().grace()));
      stopSaving();
      checkpoint.run();
      String why = grace == null ? TAKEN_BACK : "This machine is shutting down.";
      throw WorkException.retryable(isPaused ? PAUSED : why);
    }
  }

  /** A command that names no amount may pass its share while the machine has memory left. */
  private boolean usesTooMuchMemory(RunPayload payload) {
    if (payload.memoryMb() > 0) {
      return payload.image().isEmpty() && supervisor.usesMoreThan((long) payload.memoryMb() << 20);
    }
    OptionalLong memory = machine.lending().runner().memoryIfShort();
    int processors = Runtime.getRuntime().availableProcessors();
    return memory.isPresent()
        && supervisor.usesMoreThan(memory.getAsLong() / processors * payload.cpus().orElse(1));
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
    if (slot.isOutOfMemory()) {
      supervisor.note("the command was ended for lack of memory. Ask for more with --memory.");
    } else if (status != 0 && space.lacksGitHistory() && hasMissedRevision()) {
      supervisor.note("git has only the current branch here. For the others, add --git-history.");
    } else if (status == 127 && space.beginning(program, 256).matches("(?s)#![^\n]*\r\n.*")) {
      supervisor.note("the first line of the script ends with \\r. Save it with Unix line ends.");
    } else if (status == 126 && space.isPlainFile(program)) {
      supervisor.note("the script is not executable. Use chmod +x, or name its interpreter.");
    }
  }

  /** Whether the end of the output has git's words for a commit that it does not know. */
  private boolean hasMissedRevision() throws IOException {
    ByteArrayOutputStream ends = new ByteArrayOutputStream();
    for (Path output : List.of(supervisor.stdout(), supervisor.stderr())) {
      try (InputStream in = Files.newInputStream(output)) {
        in.skipNBytes(Math.max(0, Files.size(output) - 8192));
        ends.writeBytes(in.readNBytes(8192));
      }
    }
    return UNKNOWN_REVISION.matcher(ends.toString(UTF_8)).find();
  }

  private WorkResult result(
      int status, long nanos, Workspace space, RunPeer peer, RunConsole console, boolean isItem)
      throws IOException {
    BlockStore store = space.store();
    WorkingCopy.Changes changes = space.changes(isItem, nanos);
    for (Map.Entry<String, String> left :
        changes.leftOut().entrySet().stream().limit(20).toList()) {
      supervisor.note(FileNames.printable(left.getKey()) + " is left out: " + left.getValue());
    }
    byte[] order = console.output().order();
    Optional<InlineOutput> small =
        InlineOutput.read(supervisor.stdout(), supervisor.stderr(), order);
    Tree outputs =
        (small.isPresent() ? Tree.EMPTY : storeOutput(order, store)).plus(changes.asOutputs());
    Instant now = Instant.now();
    RunResult result =
        new RunResult(
            status,
            TimeUnit.NANOSECONDS.toMillis(nanos) / 1e3,
            now.minusNanos(sinceStart()),
            now,
            peer.name(),
            peer.id().toString(),
            slot.attempt().bytesFetched(),
            slot.isOutOfMemory(),
            stop.isForced() && stop.isTimedOut(),
            space.isCold(),
            changes.isGitChanged(),
            isItem ? LastLine.of(status, supervisor.stdout(), supervisor.stderr()) : null,
            space.measure(changes.caches(), nanos),
            changes.unmatched(),
            changes.remarks(),
            small.filter(output -> !output.isEmpty()).orElse(null),
            outputs.isEmpty() ? null : outputs.write(store).toString());
    WorkResult json = WorkResult.json(JsonMapper.shared().valueToTree(result));
    if (stop.isForced()) {
      return json.asFailure("The command was stopped.");
    }
    String end = slot.isOutOfMemory() ? "ran out of memory" : "ended with exit code " + status;
    return status == 0 ? json : json.asFailure("The command " + end + ".");
  }

  /** Stores output that is too large for the result itself. */
  private Tree storeOutput(byte[] order, BlockStore store) throws IOException {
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

  /** Notes that the attempt has given up its slot. */
  void markClosed() {
    closed.complete(true);
  }
}
