package io.grapevine.run.worker;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.coordination.machine.DiskException;
import io.grapevine.coordination.machine.DiskFullException;
import io.grapevine.job.AttemptId;
import io.grapevine.job.Content;
import io.grapevine.job.Failure;
import io.grapevine.job.Kind;
import io.grapevine.job.WorkType;
import io.grapevine.job.batch.BatchPlan;
import io.grapevine.job.selection.Attributes;
import io.grapevine.job.selection.Readiness;
import io.grapevine.job.selection.Requirement;
import io.grapevine.job.selection.Requirements;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.run.folder.Folders;
import io.grapevine.run.sandbox.Lending;
import io.grapevine.run.supervisor.Runner;
import io.grapevine.run.system.InstalledPrograms;
import io.grapevine.run.workspace.RunDisk;
import io.grapevine.run.workspace.WorkFolders;
import io.grapevine.work.BatchPlanner;
import io.grapevine.work.JobContext;
import io.grapevine.work.LongRunningHandler;
import io.grapevine.work.PayloadInspector;
import io.grapevine.work.ReadinessReporter;
import io.grapevine.work.WorkException;
import io.grapevine.work.WorkResult;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Runs a command with the requester's files, and returns its exit code, its output and the files
 * that it has changed. With an exit code other than 0, that result reports a failure.
 *
 * <p>Failures and refusals reach all peers, so their texts quote nothing of the command but the
 * name of a missing program.
 */
public final class RunHandler
    implements ReadinessReporter,
        LongRunningHandler,
        PayloadInspector,
        BatchPlanner,
        AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(RunHandler.class);

  /** The worker counts processors, memory and GPUs, so this only has to be enough. */
  private static final int CONCURRENCY = 1_000;

  private static final Duration SHUTDOWN_GRACE = Duration.ofSeconds(30);
  private static final Duration CHECKPOINT_LIMIT = Duration.ofSeconds(30);

  /** A cancelled handler has five seconds to return. */
  private static final Duration CLOSE_WAIT = Duration.ofSeconds(3);

  /** For the end of a run that was not cancelled. The next run wants the same workspace. */
  private static final Duration CLEAN_UP_WAIT = Duration.ofMinutes(1);

  private final Path attempts;
  private final RunResources machine;
  private final boolean onlyWhenIdle;
  private final CompletableFuture<RunPeer> peer = new CompletableFuture<>();
  private final Map<String, CommandSlot> unclaimed = new ConcurrentHashMap<>();
  private final Set<Execution> running = ConcurrentHashMap.newKeySet();
  private final ScheduledExecutorService timer =
      Executors.newSingleThreadScheduledExecutor(
          Thread.ofPlatform().daemon().name("grapevine-runs").factory());
  private final IdleSlots idle = new IdleSlots(timer);

  /**
   * Finds the commands that an earlier process has left. Runs wait for {@link #start}.
   *
   * @param folder for all files of runs
   * @param hidden files and folders that no command may read, besides that one
   * @param processors the most that runs may use; 0 for all
   * @param onlyWhenIdle whether no run begins while another program uses a GPU
   */
  public RunHandler(
      Lending lending,
      Gpus gpus,
      Path folder,
      List<Path> hidden,
      int processors,
      boolean onlyWhenIdle) {
    this(
        folder.toAbsolutePath().resolve("attempts"),
        new RunResources(
            lending,
            new WorkFolders(folder.toAbsolutePath(), new RunDisk(folder.toAbsolutePath())),
            Processors.ofThisMachine(processors, folder.toAbsolutePath().hashCode()),
            gpus,
            Stream.concat(hidden.stream(), Stream.of(folder)).toList(),
            RunResources.Times.DEFAULT),
        onlyWhenIdle);
  }

  RunHandler(Path attempts, RunResources machine, boolean onlyWhenIdle) {
    this.attempts = attempts;
    this.machine = machine;
    this.onlyWhenIdle = onlyWhenIdle;
    for (File left : Folders.list(attempts)) {
      CommandSlot.adopt(left.toPath(), machine).ifPresent(this::keepForItsJob);
    }
  }

  private void keepForItsJob(CommandSlot adopted) {
    if (adopted.attempt().name().isEmpty()) {
      timer.execute(adopted::close);
    } else {
      unclaimed.put(adopted.attempt().name(), adopted);
    }
  }

  /** Begins to work for a peer. Call it once. */
  public void start(RunPeer own) {
    machine.folders().disk().probe();
    Future<?> _ = timer.submit(machine.gpus()::measure);
    Future<?> _ = timer.scheduleWithFixedDelay(this::measureLoad, 10, 10, TimeUnit.SECONDS);
    Future<?> _ =
        timer.scheduleWithFixedDelay(
            this::endUnclaimed,
            machine.times().adoption().toMillis(),
            TimeUnit.HOURS.toMillis(1),
            TimeUnit.MILLISECONDS);
    long watch = machine.times().diskCheck().toMillis();
    Future<?> _ =
        timer.scheduleWithFixedDelay(() -> watchDisk(own), watch, watch, TimeUnit.MILLISECONDS);
    Future<?> _ = timer.scheduleWithFixedDelay(machine.folders()::tidy, 10, 10, TimeUnit.SECONDS);
    Future<?> _ = timer.scheduleWithFixedDelay(this::retryBrokenSandbox, 1, 1, TimeUnit.MINUTES);
    peer.complete(own);
  }

  private void retryBrokenSandbox() {
    if (machine.lending().isSandboxBroken()) {
      machine.lending().retrySandbox();
    }
  }

  /** Syncs idle workspaces, and cleans up a full disk, on which no run would start to do so. */
  private void watchDisk(RunPeer own) {
    machine.folders().persist();
    if (!machine.lending().terms().to().isEmpty()
        && machine.folders().disk().shortage().isPresent()) {
      makeRoom(own, null, 0);
    }
  }

  /**
   * Removes old blocks, and then as many idle folders as it takes for some bytes to fit.
   *
   * @param asker as for {@link WorkFolders#makeRoom}
   * @return whether any folder went
   */
  private boolean makeRoom(RunPeer own, @Nullable String asker, long bytes) {
    try {
      own.files().store().makeRoom(0);
    } catch (IOException stillFull) {
      // If the folders do not help either, this machine refuses runs and says why.
    }
    machine.folders().disk().probe();
    return machine.folders().makeRoom(asker, bytes);
  }

  private void measureLoad() {
    if (onlyWhenIdle && machine.gpus().count() > 0 && !machine.lending().terms().to().isEmpty()) {
      machine.gpus().measure();
    }
  }

  private void endUnclaimed() {
    for (String attempt : List.copyOf(unclaimed.keySet())) {
      Optional.ofNullable(unclaimed.remove(attempt)).ifPresent(CommandSlot::close);
    }
  }

  @Override
  public WorkType type() {
    return Lending.TYPE;
  }

  @Override
  public String description() {
    return "Runs a command on a machine that lends to this one, and returns its exit code, output"
        + " and new files.";
  }

  @Override
  public String payloadSchema() {
    try (InputStream schema = RunHandler.class.getResourceAsStream("payload.json")) {
      return new String(Objects.requireNonNull(schema).readAllBytes(), UTF_8);
    } catch (IOException unreadable) {
      throw new UncheckedIOException(unreadable);
    }
  }

  @Override
  public String example() {
    return "{\"command\": [\"uname\", \"-a\"]}";
  }

  @Override
  public int concurrency() {
    return CONCURRENCY;
  }

  @Override
  public boolean handlesSignals() {
    return true;
  }

  @Override
  public boolean isOncePerMachine() {
    return true;
  }

  @Override
  public BatchPlan plan(Content items) {
    return new SweepPlan();
  }

  @Override
  public Set<String> files() {
    return Set.of("files", "with", "own", "localCaches", "outputs");
  }

  @Override
  public Set<String> secrets() {
    return Set.of("env");
  }

  /** A payload that cannot run has none; its worker says why. */
  @Override
  public Requirements requirements(Content payload) {
    try {
      JsonNode json = JsonMapper.shared().readTree(payload.bytes().array());
      return Cleanup.of(json).isPresent()
          ? Cleanup.REQUIREMENTS
          : RunPayload.of(json).requirements();
    } catch (IllegalArgumentException | NoSuchElementException | JacksonException unfit) {
      return Requirements.NONE;
    }
  }

  @Override
  public boolean savesCheckpoints(Content payload) {
    try {
      return !JsonMapper.shared().readTree(payload.bytes().array()).path("keep").isEmpty();
    } catch (JacksonException unfit) {
      return false;
    }
  }

  @Override
  public Readiness readiness(Requirements wanted, @Nullable PeerId requester) {
    if (requester == null) {
      return machine.lending().terms().to().isEmpty()
          ? Readiness.unequipped("is not lent")
          : obstacle().orElse(Readiness.READY);
    }
    if (!machine.lending().isLentTo(requester)) {
      return Lack.NOT_LENT.readiness();
    }
    if (valueOf(Cleanup.ATTRIBUTE, wanted).isPresent()) {
      return new Readiness(null, Attributes.of(Map.of(Cleanup.ATTRIBUTE, "true")));
    }
    return lack(wanted, requester)
        .or(this::obstacle)
        .orElseGet(() -> new Readiness(null, attributes(wanted)));
  }

  private Optional<Readiness> obstacle() {
    if (machine.folders().disk().shortage().isPresent()) {
      return Optional.of(Readiness.unavailable("has a full disk"));
    }
    return onlyWhenIdle && machine.gpus().isUsedByOthers()
        ? Optional.of(Readiness.unequipped("has a GPU that another program uses"))
        : Optional.empty();
  }

  private Attributes attributes(Requirements wanted) {
    Map<String, String> values = new HashMap<>();
    values.put("gpus", Integer.toString(machine.gpus().count()));
    values.put(RunPayload.CONTAINERS, Boolean.toString(machine.lending().engine().isPresent()));
    valueOf(RunPayload.PROGRAM, wanted).ifPresent(name -> values.put(RunPayload.PROGRAM, name));
    valueOf(Kind.YIELDS, wanted).ifPresent(pool -> values.put(Kind.YIELDS, pool));
    return Attributes.of(values);
  }

  private static Optional<String> valueOf(String attribute, Requirements wanted) {
    return wanted.hard().stream()
        .filter(requirement -> requirement.attribute().equals(attribute))
        .map(Requirement::value)
        .findFirst();
  }

  /** What this machine lacks for such commands. */
  private Optional<Readiness> lack(Requirements wanted, PeerId requester) {
    Lending lending = machine.lending();
    boolean wantsContainer = valueOf(RunPayload.CONTAINERS, wanted).isPresent();
    if (wantsContainer && lending.runner() != Runner.LINUX) {
      return Optional.of(Readiness.unequipped("runs no containers, which only Linux can lend"));
    }
    if (wantsContainer && lending.engine().isEmpty()) {
      return Optional.of(Lack.NO_CONTAINERS.readiness());
    }
    if (!wantsContainer && lending.isSandboxBroken()) {
      return Optional.of(Readiness.unequipped("has a sandbox that has stopped working"));
    }
    if (!wantsContainer && lending.level().isEmpty()) {
      return Optional.of(Lack.ONLY_CONTAINERS.readiness());
    }
    if (valueOf("gpus", wanted).isPresent() && machine.gpus().count() == 0) {
      return Optional.of(Lack.NO_GPU.readiness());
    }
    return valueOf(RunPayload.PROGRAM, wanted)
        .filter(name -> !RunPayload.isProgramName(name) || !hasProgram(name, requester))
        .map(Lack.NO_PROGRAM::readiness);
  }

  private boolean hasProgram(String name, PeerId requester) {
    Lending.Terms terms = machine.lending().terms();
    return terms.noSandbox()
        ? InstalledPrograms.find(name).isPresent()
        : InstalledPrograms.isInSandbox(name, terms.read())
            || machine.folders().homesOf(requester).stream()
                .anyMatch(home -> InstalledPrograms.isInHome(name, home));
  }

  @Override
  public WorkResult run(JobContext job) throws InterruptedException {
    JsonNode json = job.payloadTree();
    Optional<Cleanup> cleanup = Cleanup.of(json);
    if (cleanup.isEmpty()) {
      return runCommand(job, read(json));
    }
    idle.clear();
    // It can remove only what belongs to the client, so it needs no further consent.
    return WorkResult.json(
        JsonMapper.shared()
            .valueToTree(cleanup.get().run(machine.folders(), WorkFolders.nameOf(job))));
  }

  /** Removes the idle workspaces and homes of all borrowers, for the owner of this machine. */
  public WorkFolders.Freed removeWorkspaces() {
    idle.clear();
    return machine.folders().removeAll();
  }

  private WorkResult runCommand(JobContext job, RunPayload payload) throws InterruptedException {
    AttemptId attempt = job.attempt();
    String name = WorkFolders.nameOf(job) + "-" + attempt.job() + "-" + attempt.number();
    RunPeer own = peer.join();
    Optional<IdleSlots.Kind> kind =
        job.isResumed() ? Optional.empty() : IdleSlots.Kind.of(job, payload, machine.lending());
    Optional<IdleSlots.Idle> warm = kind.flatMap(idle::take);
    CommandSlot slot =
        job.isResumed() ? unclaimed.remove(name) : warm.map(IdleSlots.Idle::slot).orElse(null);
    ProjectTrees trees =
        warm.map(IdleSlots.Idle::trees).orElseGet(() -> new ProjectTrees(own.files(), payload));
    Path folder = slot == null ? attempts.resolve(name) : slot.folder();
    RunConsole console = new RunConsole(job, payload, folder, own.channels());
    Execution execution = null;
    WorkResult result = null;
    Object pin = new Object();
    String shortage = null;
    long needed = 0;
    try {
      requireFit(job, payload, slot);
      long fetched = fetchInputs(job, payload, trees, pin);
      if (slot == null) {
        idle.clear();
        slot = CommandSlot.create(folder, machine, job, payload);
      }
      if (!job.isResumed()) {
        slot.assign(name, fetched);
      }
      execution = new Execution(slot, machine);
      running.add(execution);
      result = execution.run(job, payload, console, own, trees, pin);
      return result;
    } catch (IOException | IllegalArgumentException failed) {
      shortage = shortageBehind(failed, job);
      needed = failed instanceof DiskFullException full ? full.neededBytes() : 0;
    } finally {
      try (console) {
        leave(job, execution, slot, trees, result == null ? Optional.empty() : kind);
      } finally {
        own.files().release(pin);
      }
    }
    idle.clear();
    // Now the folders of this run can go, too.
    boolean mayFitNow =
        makeRoom(own, WorkFolders.borrowerOf(WorkFolders.nameOf(job)), needed)
            && (execution == null || !execution.hasStarted());
    throw diskFailure(shortage, mayFitNow);
  }

  /**
   * Passes the slot of an attempt on to the next item, or closes it.
   *
   * @param next the kind of the items that may have it
   */
  private void leave(
      JobContext job,
      @Nullable Execution execution,
      @Nullable CommandSlot slot,
      ProjectTrees trees,
      Optional<IdleSlots.Kind> next)
      throws InterruptedException {
    boolean isKept = false;
    try {
      if (slot != null && job.isSuspended()) {
        slot.detach();
      } else if (slot != null) {
        isKept = next.isPresent() && slot.recycle() && idle.offer(next.get(), slot, trees);
        if (!isKept) {
          close(slot, job.isCancelled() ? CLOSE_WAIT : CLEAN_UP_WAIT);
        }
      }
    } finally {
      if (!isKept) {
        trees.close();
      }
      if (execution != null) {
        running.remove(execution);
        execution.markClosed();
      }
    }
  }

  private static RunPayload read(JsonNode json) {
    try {
      return RunPayload.of(json);
    } catch (IllegalArgumentException unfit) {
      throw WorkException.badInput(String.valueOf(unfit.getMessage()));
    }
  }

  /**
   * The offer was only a claim of the requester, so the payload is checked again.
   *
   * @param slot that of the resumed attempt, or of an earlier item, which has passed this check
   */
  private void requireFit(JobContext job, RunPayload payload, @Nullable CommandSlot slot)
      throws IOException {
    if (job.isResumed() && (slot == null || !slot.hasSurvived())) {
      throw WorkException.retryable("The command did not survive a restart of this machine.");
    }
    if (slot != null) {
      return;
    }
    Optional<String> lack =
        !machine.lending().allows(job)
            ? Optional.of("does not lend to the machine that has accepted the job")
            : payload.gpus() > machine.gpus().count()
                ? Optional.of("has too few GPUs")
                : lack(payload.requirements(), job.requester()).map(Readiness::obstacle);
    if (lack.isPresent()) {
      throw WorkException.unreachable("This machine " + lack.get() + ".").after(Duration.ofDays(1));
    }
  }

  private static long fetchInputs(
      JobContext job, RunPayload payload, ProjectTrees trees, Object pin)
      throws IOException, InterruptedException {
    try {
      return trees.fetch(job, payload.own(), pin);
    } catch (NoSuchFileException lost) {
      // Another machine may have them from an earlier run.
      throw WorkException.retryable(
              "Files of the job are damaged or deleted on the disk of its requester. Run it again,"
                  + " which sends them again.")
          .causedBy(lost);
    }
  }

  /**
   * The shortage of the disk that has caused a failure.
   *
   * @throws WorkException if the cause is another one
   */
  private String shortageBehind(Exception failed, JobContext job) throws InterruptedException {
    if (job.isCancelled() || job.signal().isPresent()) {
      throw new InterruptedException("the run was stopped");
    }
    if (failed.getCause() instanceof FileAlreadyExistsException) {
      throw WorkException.unreachable(
              "This machine cannot tell two files of the project apart, whose names differ only in"
                  + " case. Rename one of them; its log has the name.")
          .causedBy(failed);
    }
    String detail =
        failed instanceof DiskException
            ? "The disk of this machine has failed. Its log says how."
            : "This machine cannot move the files or start the command. Its log says why.";
    return machine
        .folders()
        .disk()
        .causeOf(failed)
        .orElseThrow(() -> WorkException.retryable(detail).causedBy(failed));
  }

  /**
   * A run that has met a full disk would most likely fill it again, so it goes to other machines.
   *
   * @param mayFitNow whether only the folders of earlier runs may have been in its way
   */
  private static WorkException diskFailure(String shortage, boolean mayFitNow) {
    LOG.warn("A run has ended, since the disk {}. Old workspaces are removed as needed.", shortage);
    WorkException failure =
        WorkException.unreachable(
            "The disk of this machine %s. Make room there, or let the command write less."
                .formatted(shortage));
    return mayFitNow ? failure : failure.after(Failure.RETRY_AFTER_MAX);
  }

  /** Ending may take longer than a cancelled handler has, and must not be interrupted. */
  private static void close(CommandSlot slot, Duration wait) throws InterruptedException {
    boolean isInterrupted = Thread.interrupted();
    Thread closing = Thread.ofPlatform().name("grapevine-run-end").start(slot::close);
    boolean _ = closing.join(wait);
    if (isInterrupted) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Prepares a stop of the peer, while the network still works: checkpoints go to the requesters.
   * If the commands cannot outlive the peer, they get SIGTERM and 30 seconds before that. Returns
   * within a minute.
   */
  @Override
  public void drain() throws InterruptedException {
    drain(!running.isEmpty() && machine.lending().runner().isEndingCommands());
  }

  void drain(boolean isShutdown) throws InterruptedException {
    CompletableFuture<?>[] saved =
        running.stream()
            .map(it -> isShutdown ? it.evict(SHUTDOWN_GRACE) : it.checkpointNow())
            .toArray(CompletableFuture<?>[]::new);
    Duration limit = isShutdown ? SHUTDOWN_GRACE.plus(CHECKPOINT_LIMIT) : CHECKPOINT_LIMIT;
    try {
      CompletableFuture.allOf(saved).get(limit.toMillis(), TimeUnit.MILLISECONDS);
    } catch (ExecutionException | TimeoutException late) {
      // The earlier checkpoints stay.
    }
  }

  /** Leaves the commands running. */
  @Override
  public void close() {
    idle.close();
    timer.shutdownNow();
    machine.folders().close();
    try {
      boolean _ = timer.awaitTermination(CLOSE_WAIT.toMillis(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException stopping) {
      Thread.currentThread().interrupt();
    }
  }
}
