package io.grapevine.cli.service;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import io.grapevine.cli.client.CommandException;
import io.grapevine.cli.client.PeerClient;
import io.grapevine.cli.client.PeerException;
import io.grapevine.cli.client.Settings;
import io.grapevine.cli.client.StatusLine;
import io.grapevine.cli.client.Terminal;
import io.grapevine.cli.launcher.Installer;
import io.grapevine.coordination.machine.PrivateFiles;
import io.grapevine.os.OperatingSystem;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Starts and stops the peer of one folder in the background.
 *
 * <p>The best {@link ServiceManager} of the system runs {@code grapevine start --foreground} in the
 * folder. Everything else is the same on all systems, and is kept in {@code data/}: the {@link
 * KeptSettings}, the {@link PeerLog}, the {@link PeerProcess}, and in the file {@code service} the
 * name of the manager. {@link #stop} undoes all that {@link #start} has registered, so a stopped
 * peer stays off after a restart of the machine.
 */
public final class PeerService {
  /** A small machine that has many jobs to resume needs minutes. */
  private static final Duration START_LIMIT = Duration.ofMinutes(5);

  private static final String KEY_FILE = "grapevine.access.key-file";

  private final Terminal terminal;
  private final Path folder;
  private final List<String> program;
  private final Function<Launch, List<ServiceManager>> managers;

  /**
   * @param folder the one that has, or will have, the peer's {@code data/}; absolute
   */
  public PeerService(Terminal terminal, Path folder) {
    this(
        terminal,
        folder,
        Installer.peerCommand(),
        launch -> managersOf(OperatingSystem.CURRENT, launch, terminal));
  }

  /**
   * @param managers gives those to try, the best first
   */
  PeerService(
      Terminal terminal,
      Path folder,
      List<String> program,
      Function<Launch, List<ServiceManager>> managers) {
    this.terminal = terminal;
    this.folder = folder;
    this.program = program;
    this.managers = managers;
  }

  private static List<ServiceManager> managersOf(
      OperatingSystem system, Launch launch, Terminal terminal) {
    Programs programs = Programs::execute;
    ServiceManager process = new BackgroundProcess(launch, terminal);
    return switch (system) {
      case LINUX -> List.of(new Systemd(launch, terminal, programs), process);
      case MACOS -> List.of(new Launchd(launch, terminal, programs), process);
      default -> List.of(process);
    };
  }

  /** The line that a manager returns from its start. */
  static String runs(String howLong) {
    return "Grapevine now runs in the background, %s (undo: grapevine stop).".formatted(howLong);
  }

  /**
   * Prepares this process to be the service's peer, and from now on rotates the log.
   *
   * @param given the options of this process, which replace kept ones
   * @return all options for the peer
   */
  public static List<String> prepareForeground(List<String> given, Terminal terminal)
      throws IOException {
    Path folder = terminal.folder();
    PrivateFiles.createDirectories(folder.resolve("data"));
    List<String> options =
        new ArrayList<>(KeptSettings.read(folder).with(given, Map.of()).options());
    Settings settings = new Settings(List.copyOf(options), terminal.environment());
    // A second peer in this folder is about to fail, and must not move the ports of the first.
    if (new PeerProcess(new PeerClient(settings).data()).id().isEmpty()) {
      options.addAll(new FreePorts(folder, FreePorts::canListenAt).choose(settings));
    }
    var _ =
        Executors.newSingleThreadScheduledExecutor(
                Thread.ofPlatform().daemon().name("grapevine-log-rotation").factory())
            .scheduleWithFixedDelay(new PeerLog(folder)::rotate, 0, 10, TimeUnit.MINUTES);
    return options;
  }

  /** The folder with the peer's {@code data/}. */
  public Path folder() {
    return folder;
  }

  /** The file with the kept settings. */
  public Path settingsFile() {
    return KeptSettings.file(folder);
  }

  /** The kept settings with these, and those of the environment, as the next start would use. */
  public Settings settingsWith(List<String> options) throws IOException {
    KeptSettings all = KeptSettings.read(folder).with(options, terminal.environment());
    return new Settings(all.options(), all.variables());
  }

  /** A client of this peer, whatever {@code GRAPEVINE_URL} names. */
  public PeerClient peer() throws IOException {
    List<String> keyFile =
        settingsWith(List.of()).find(KEY_FILE).stream()
            .map(file -> "--%s=%s".formatted(KEY_FILE, folder.resolve(file)))
            .toList();
    return new PeerClient(new Settings(keyFile, Map.of()), folder);
  }

  private PeerProcess process() throws IOException {
    return new PeerProcess(peer().data());
  }

  /** The id of the peer's process, also while it starts or stops; empty if there is none. */
  public Optional<Long> processId() throws IOException {
    return process().id();
  }

  /**
   * What keeps the peer in the background: {@code systemd}, {@code launchd} or {@code process}.
   * Empty if it was never started there, or was stopped.
   */
  public Optional<String> manager() throws IOException {
    return Files.exists(marker()) ? Optional.of(Files.readString(marker())) : Optional.empty();
  }

  private Path marker() {
    return folder.resolve("data").resolve("service");
  }

  /** Whether a start with these options would change the settings, or find a better manager. */
  public boolean wouldChange(List<String> options) throws IOException {
    KeptSettings kept = KeptSettings.read(folder);
    if (!kept.with(options, terminal.environment()).isSameAs(kept)) {
      return true;
    }
    List<ServiceManager> all = managers(kept);
    return all.size() > 1
        && manager().equals(Optional.of(all.getLast().id()))
        && all.getFirst().isAvailable();
  }

  private List<ServiceManager> managers(KeptSettings settings) {
    return managers.apply(Launch.of(terminal, folder, program, settings));
  }

  /**
   * Waits until no other process is starting this peer, and keeps others waiting until the result
   * is closed. Otherwise each would stop the peer that another has just started.
   */
  public Closeable lockStart() throws IOException {
    Path file = folder.resolve("data").resolve("start.lock");
    PrivateFiles.createDirectoryOf(file);
    FileChannel channel =
        FileChannel.open(file, Set.of(CREATE, WRITE), PrivateFiles.fileMode(file));
    try {
      if (channel.tryLock() == null) {
        terminal.say("waiting for another command that is starting the peer");
        channel.lock();
      }
      return channel;
    } catch (IOException failed) {
      channel.close();
      throw failed;
    }
  }

  /**
   * Starts the peer, after stopping one that runs, and waits until it answers. The caller holds
   * {@link #lockStart}.
   *
   * @param options are kept for later starts, unless this one fails
   * @return a text that tells the user for how long the peer will run
   * @throws CommandException with the peer's own reason, if it ends instead
   */
  public String start(List<String> options) throws IOException {
    KeptSettings before = KeptSettings.read(folder);
    KeptSettings settings = before.with(options, terminal.environment());
    stop();
    PeerLog log = new PeerLog(folder);
    PrivateFiles.createDirectoryOf(log.file());
    if (Files.notExists(log.file())) {
      PrivateFiles.createFile(log.file());
    }
    log.rotate();
    long logged = log.size();
    settings.write(folder);
    nameVariables(KeptSettings::isOwn, "kept from your environment for later starts: ");
    nameVariables(
        KeptSettings::isForeign,
        "ignoring environment variables that may belong to another application:  ");
    Started started = startWithBest(managers(settings));
    if (!awaitAnswer(started.manager()::hasEnded)) {
      String reason = log.failureAfter(logged);
      stop();
      before.write(folder);
      throw new CommandException(
          "The peer did not start. %s\nThen: grapevine start. The whole log: grapevine logs --peer"
              .formatted(reason));
    }
    return started.line();
  }

  private void nameVariables(Predicate<String> which, String lead) {
    List<String> names = terminal.environment().keySet().stream().filter(which).sorted().toList();
    if (!names.isEmpty()) {
      terminal.say(lead + String.join(", ", names));
    }
  }

  private record Started(ServiceManager manager, String line) {}

  private Started startWithBest(List<ServiceManager> all) throws IOException {
    for (ServiceManager manager : all.subList(0, all.size() - 1)) {
      if (manager.isAvailable()) {
        try {
          return startWith(manager);
        } catch (IOException refused) {
          manager.remove();
          terminal.say("the peer cannot be a service. " + CommandException.explain(refused));
        }
      }
    }
    return startWith(all.getLast());
  }

  private Started startWith(ServiceManager manager) throws IOException {
    // First, so that stop finds the manager if this command is interrupted.
    Files.writeString(marker(), manager.id());
    return new Started(manager, manager.start());
  }

  /** Waits for a peer that is starting or stopping, and returns whether it answers. */
  public boolean awaitAnswer() throws IOException {
    return awaitAnswer(() -> processId().isEmpty());
  }

  private boolean awaitAnswer(Polling.Condition hasEnded) throws IOException {
    PeerClient peer = peer();
    StatusLine status = new StatusLine(terminal);
    try {
      for (long second = 0; second < START_LIMIT.toSeconds(); second++) {
        if (Polling.until(() -> answers(peer), Duration.ofSeconds(1))) {
          return true;
        } else if (hasEnded.holds()) {
          return false;
        }
        status.show("the peer is starting");
      }
    } finally {
      status.clear();
    }
    throw new CommandException(
        "The peer has not answered for %s minutes, and still runs. See why: grapevine logs --peer"
            .formatted(START_LIMIT.toMinutes()));
  }

  private static boolean answers(PeerClient peer) throws IOException {
    try {
      return peer.isRunning() && peer.call("GET", "/actuator/health/liveness").isObject();
    } catch (PeerException notYet) {
      // The probes may be on another port. Any answer but "unavailable" comes from a ready peer.
      return !notYet.isTemporary();
    }
  }

  /**
   * Stops the peer, also one in the foreground, and removes its service.
   *
   * @return whether there was a peer or a service
   */
  public boolean stop() throws IOException {
    Optional<String> registered = manager();
    boolean wasOn = processId().isPresent();
    for (ServiceManager manager : managers(KeptSettings.read(folder))) {
      if (registered.equals(Optional.of(manager.id()))) {
        manager.remove();
      }
    }
    process().stop();
    if (peer().isRunning()) {
      throw new CommandException(
          "The peer was not started by this command. Stop it where it was started.");
    }
    Files.deleteIfExists(marker());
    return wasOn || registered.isPresent();
  }
}
