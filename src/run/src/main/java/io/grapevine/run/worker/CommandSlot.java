package io.grapevine.run.worker;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.grapevine.run.folder.Folders;
import io.grapevine.run.sandbox.Lending;
import io.grapevine.run.sandbox.Sandbox;
import io.grapevine.run.sandbox.SandboxLevel;
import io.grapevine.run.supervisor.ItemShell;
import io.grapevine.run.supervisor.LinuxSupervisor;
import io.grapevine.run.supervisor.Supervisor;
import io.grapevine.run.system.InstalledPrograms;
import io.grapevine.run.system.ReadablePaths;
import io.grapevine.run.workspace.RunDisk;
import io.grapevine.run.workspace.WorkFolders;
import io.grapevine.work.JobContext;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.json.JsonMapper;

/**
 * The place in which a command runs: a workspace, processors, GPUs, a folder for its output, and
 * the processes under a {@link Supervisor}. For one thread at a time.
 *
 * <p>A single run has a slot for itself. The items of a sweep use one after another, and each is an
 * {@link Execution} of its own. On Linux they also share the sandbox and its {@link ItemShell}, as
 * long as they are short and leave nothing in it.
 *
 * <p>The {@link State} is in a file, so that the next process of the peer can go on with the
 * attempt that is under way.
 */
final class CommandSlot {

  private static final String STATE = "state.json";

  private final Path folder;
  private final RunResources machine;
  private final Supervisor supervisor;
  private final Affinity affinity;
  private volatile State state;
  private @Nullable Resident resident;
  private boolean isBooked;
  private boolean isEnded;
  private boolean isOutOfMemory;
  private boolean hadToKill;

  /** A sandbox that stays between items. */
  private record Resident(ItemShell shell, Sandbox.Entrance entrance) {}

  /**
   * What a later process needs. It has nothing of the command.
   *
   * @param boot id of this start of the system; marks and times mean nothing after another one
   * @param engine the program that runs its container; empty if it has none
   * @param marker as for {@link ItemShell}
   * @param process id of the supervisor; 0 before the start
   */
  record State(
      String boot,
      long mark,
      List<String> folders,
      List<Integer> gpus,
      String engine,
      String marker,
      int process,
      Attempt attempt) {
    State with(int supervisor, Attempt next) {
      return new State(boot, mark, folders, gpus, engine, marker, supervisor, next);
    }
  }

  /**
   * The attempt that has the slot.
   *
   * @param name unique on this machine; empty between two items
   * @param startNanos of the first start, on the system's clock that stands while the machine
   *     sleeps
   */
  record Attempt(String name, long bytesFetched, int starts, long startNanos) {
    static final Attempt NONE = new Attempt("", 0, 0, 0);

    Attempt started() {
      long since = starts == 0 ? System.nanoTime() : startNanos;
      return new Attempt(name, bytesFetched, starts + 1, since);
    }
  }

  private CommandSlot(Path folder, RunResources machine, State state) {
    this.folder = folder;
    this.machine = machine;
    this.state = state;
    this.affinity = new Affinity(machine.processors());
    this.isEnded = state.process() == 0;
    this.supervisor = machine.lending().runner().supervisor(folder, state.mark(), state.process());
  }

  /** Takes folders and GPUs. The caller must {@link #close} it. */
  static CommandSlot create(Path folder, RunResources machine, JobContext job, RunPayload payload)
      throws InterruptedException {
    List<Integer> gpus = machine.gpus().take(payload.gpus());
    String client = WorkFolders.nameOf(job);
    List<String> folders =
        machine
            .folders()
            .take(payload.fresh() ? WorkFolders.freshClient(client) : client, payload.project());
    String engine = payload.image().flatMap(_ -> machine.lending().containers()).orElse("");
    long mark = Supervisor.newMark();
    String marker = UUID.randomUUID().toString();
    return new CommandSlot(
        folder,
        machine,
        new State(
            machine.lending().runner().boot(),
            mark,
            folders,
            gpus,
            engine,
            marker,
            0,
            Attempt.NONE));
  }

  /** One that an earlier process has left, with its folders and GPUs; empty if it never started. */
  static Optional<CommandSlot> adopt(Path folder, RunResources machine) {
    try {
      State state =
          JsonMapper.shared().readValue(Files.readAllBytes(folder.resolve(STATE)), State.class);
      machine.folders().adopt(state.folders());
      machine.gpus().adopt(state.gpus());
      return Optional.of(new CommandSlot(folder, machine, state));
    } catch (IOException | JacksonException incomplete) {
      Folders.deleteOrWarn(folder);
      return Optional.empty();
    }
  }

  /** Whether a job is an item that needs nothing which an {@link ItemShell} cannot give. */
  static boolean isForItemShell(JobContext job, RunPayload payload) {
    return job.share().isPresent()
        && payload.image().isEmpty()
        && payload.terminal().isEmpty()
        && payload.ports().isEmpty()
        && !payload.socket()
        && !payload.yields()
        && !payload.stdin()
        && !payload.fresh();
  }

  Path folder() {
    return folder;
  }

  State state() {
    return state;
  }

  Attempt attempt() {
    return state.attempt();
  }

  Supervisor supervisor() {
    return supervisor;
  }

  /**
   * Whether an adopted command runs or has ended by itself. A signal while no peer watched came
   * most likely from a service manager, which ends all processes of a service.
   */
  boolean hasSurvived() throws IOException {
    // In the other order, a command that ends between the two looks would seem to be lost.
    boolean isRunning = supervisor.isAlive();
    return state.boot().equals(machine.lending().runner().boot())
        && supervisor.status().orElse(isRunning ? 0 : Supervisor.KILLED) <= 128;
  }

  /** Gives a slot that is new or {@linkplain #recycle recycled} to an attempt. */
  void assign(String attempt, long bytesFetched) {
    state = state.with(state.process(), new Attempt(attempt, bytesFetched, 0, 0));
  }

  /** Books the processors, unless an earlier item has. */
  void book(JobContext job, RunPayload payload) {
    if (!isBooked) {
      isBooked = true;
      boolean isOneOfMany = job.share().isPresent() || payload.yields();
      int sharers = payload.items().orElse(isOneOfMany ? Integer.MAX_VALUE : 1);
      affinity.book(payload.cpus(), sharers);
    }
  }

  /** Follows a change of the other runs' bookings. */
  void updateAffinity() {
    affinity.update(supervisor, state.engine());
  }

  /** The level of the sandbox that the previous item has left ready; empty if there is none. */
  Optional<SandboxLevel> readySandbox() {
    if (resident != null && !resident.shell().isIdle()) {
      endProcesses(Duration.ZERO);
    }
    return resident == null ? Optional.empty() : machine.lending().level();
  }

  /** Starts the command, or starts it again. Its output is added to that of an earlier start. */
  void start(JobContext job, RunPayload payload, Workspace space, RunConsole console)
      throws IOException {
    // A retry may find the temporary files of its first start, which must not count as clean.
    if (supervisor instanceof LinuxSupervisor linux
        && (resident != null || (attempt().starts() == 0 && isForItemShell(job, payload)))) {
      startItem(resident != null ? resident : startResident(linux, payload, space), payload);
      return;
    }
    Files.createDirectories(folder);
    Supervisor.Launch launch =
        payload.image().isPresent()
            ? Launches.inContainer(
                payload,
                space,
                affinity,
                state.gpus(),
                machine.lending().engine().orElseThrow(),
                supervisor.name,
                folder.resolve("variables"))
            : Launches.inSandbox(
                payload, affinity.threads(), state.gpus(), enterSandbox(payload, space));
    supervise(supervisor.start(launch));
    state = state.with(state.process(), attempt().started());
    console.prepare();
    save(state);
    supervisor.release();
    console.start(supervisor);
  }

  private void supervise(int process) {
    affinity.start(supervisor, process);
    isEnded = false;
    state = state.with(process, attempt());
  }

  private void startItem(Resident sandbox, RunPayload payload) throws IOException {
    sandbox.shell().process().ifPresent(shell -> affinity.start(supervisor, shell));
    state = state.with(state.process(), attempt().started());
    sandbox
        .shell()
        .start(
            Launches.command(payload, affinity.threads(), state.gpus(), sandbox.entrance()),
            Launches.directory(payload, sandbox.entrance()),
            payload.mergesErrors());
    // Before the shell has the item, it would answer a crash with the status of the previous one.
    save(state);
  }

  private Resident startResident(LinuxSupervisor linux, RunPayload payload, Workspace space)
      throws IOException {
    Files.createDirectories(folder);
    ItemShell shell = new ItemShell(linux, state.marker());
    Sandbox.Entrance entrance;
    try {
      entrance = enterSandbox(payload, space);
      Supervisor.Launch launch = Launches.itemShell(payload, entrance);
      supervise(linux.start(launch, shell.input()));
    } catch (IOException | RuntimeException failed) {
      shell.close();
      throw failed;
    }
    Resident started = new Resident(shell, entrance);
    resident = started;
    save(state.with(state.process(), Attempt.NONE));
    if (!shell.connect(space.temporary())) {
      throw sandboxFailure();
    }
    return started;
  }

  private Sandbox.Entrance enterSandbox(RunPayload payload, Workspace space) throws IOException {
    Lending lending = machine.lending();
    SandboxLevel level =
        lending.level().orElseThrow(() -> new IOException("this machine has no sandbox now"));
    Sandbox.Layout layout =
        new Sandbox.Layout(
            supervisor.name,
            folder,
            space.work(),
            payload.path(),
            space.home(),
            space.temporary(),
            new ReadablePaths(InstalledPrograms.readable(lending.terms().read()), machine.hidden()),
            state.gpus().isEmpty() ? List.of() : Gpus.devices());
    try {
      Sandbox.Entrance entrance = level.sandbox().prepare(layout);
      if (payload.fresh() && level == SandboxLevel.NONE) {
        return new Sandbox.Entrance(
            entrance.wrapper(),
            entrance.project(),
            entrance.temporary(),
            Map.of("HOME", space.home().toString()),
            entrance.confinement());
      }
      return entrance;
    } catch (IOException refused) {
      lending.retrySandbox();
      throw refused;
    }
  }

  /** The exit status of a sandbox that did not start is a fault of this machine, and no verdict. */
  IOException sandboxFailure() throws IOException {
    endProcesses(machine.times().grace());
    machine.lending().retrySandbox();
    return new IOException("the sandbox did not start: " + supervisor.firstError());
  }

  /**
   * Overwrites the file with one write, which a crash of the peer cannot tear. Replacing it by a
   * rename would make ext4 write it to the disk, and after a power loss it means nothing anyway.
   */
  private void save(State saved) throws IOException {
    byte[] json = JsonMapper.shared().writeValueAsBytes(saved);
    try (RandomAccessFile file = new RandomAccessFile(folder.resolve(STATE).toFile(), "rw")) {
      byte[] padded = Arrays.copyOf(json, (int) Math.max(json.length, file.length()));
      Arrays.fill(padded, json.length, padded.length, (byte) ' ');
      file.write(padded);
    }
  }

  /**
   * Returns the status of an item that ends soon and leaves nothing behind. If it is empty, the
   * supervisor reports the end of the command, as for each single run.
   */
  OptionalInt awaitCleanEnd(JobContext job, RunConsole console) throws IOException {
    if (resident == null) {
      return OptionalInt.empty();
    }
    RunDisk disk = machine.folders().disk();
    OptionalInt status =
        resident
            .shell()
            .awaitCleanEnd(() -> job.signal().isPresent() || disk.shortage().isPresent());
    if (status.isEmpty()) {
      detach();
      console.prepare();
    }
    return status;
  }

  /** Lets go of the shell of the items, which then ends with its item. */
  void detach() {
    if (resident != null) {
      resident.shell().close();
      resident = null;
    }
  }

  boolean isEnded() {
    return isEnded;
  }

  boolean isOutOfMemory() {
    return isOutOfMemory;
  }

  void markOutOfMemory() {
    isOutOfMemory = true;
  }

  /** Returns whether no process had to be killed. */
  boolean endProcesses(Duration grace) {
    detach();
    if (isEnded) {
      return true;
    }
    isEnded = true;
    supervisor.endInput();
    boolean isOrderly = supervisor.end(grace);
    hadToKill |= !isOrderly;
    if (!state.engine().isEmpty()) {
      String container = supervisor.name;
      isOutOfMemory |=
          InstalledPrograms.ask(
                  state.engine(), "inspect", "--format={{.State.OOMKilled}}", container)
              .filter(answer -> answer.startsWith("true"))
              .isPresent();
      Optional<String> _ = InstalledPrograms.ask(state.engine(), "kill", container);
      Optional<String> _ =
          InstalledPrograms.ask(state.engine(), "rm", "--force", "--volumes", container);
    }
    return isOrderly;
  }

  /** Cuts off the markers of an {@link ItemShell} that were still on their way. */
  void removeMarkers() throws IOException {
    for (Path output : List.of(supervisor.stdout(), supervisor.stderr())) {
      Supervisor.removeSuffix(output, state.marker().getBytes(US_ASCII));
    }
  }

  /**
   * Makes the slot ready for the next item, after an item has its result.
   *
   * @return false if that is in doubt, and the slot has to be closed
   */
  boolean recycle() {
    if (isOutOfMemory || hadToKill) {
      return false;
    }
    state = state.with(state.process(), Attempt.NONE);
    machine.lending().unlockDirectory();
    machine.folders().expectNextItem(state.folders().getFirst());
    if (resident == null) {
      supervisor.deleteFolder();
      return Files.notExists(folder);
    }
    try {
      save(state);
      supervisor.clearOutput();
      return true;
    } catch (IOException failed) {
      return false;
    }
  }

  /** Ends what is left of the command, and frees all that it had. */
  void close() {
    try {
      endProcesses(machine.times().grace());
      supervisor.dispose();
      machine.lending().unlockDirectory();
      Folders.deleteOrWarn(machine.folders().temporary(state.folders().getFirst()));
      supervisor.deleteFolder();
    } finally {
      machine.folders().release(state.folders());
      affinity.close();
      machine.gpus().release(state.gpus());
      machine.folders().removeFresh();
    }
  }
}
