package io.grapevine.run.store;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonProperty;
import io.grapevine.cli.client.CommandException;
import io.grapevine.cli.client.Words;
import io.grapevine.cli.commands.Arguments;
import io.grapevine.coordination.machine.Disk;
import io.grapevine.files.Tree;
import io.grapevine.job.JobId;
import io.grapevine.job.StopSignal;
import io.grapevine.job.data.BlobId;
import io.grapevine.run.folder.FolderLock;
import io.grapevine.run.request.Items;
import io.grapevine.run.request.RunRequest;
import io.grapevine.run.rules.Project;
import io.grapevine.run.terminal.WindowSize;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.JsonNodeFactory;

/**
 * One run of the user. There is at most one such object for each number, and it is safe for use by
 * many threads.
 *
 * <p>A run passes three phases, and {@code retry} takes it from the last back to the first:
 *
 * <ol>
 *   <li>It has a {@link Launch} and the variables for its command, but no job yet. It may wait for
 *       another run, or be sending its files.
 *   <li>It has a {@linkplain #job job}. The state of that job is not repeated here.
 *   <li>It has an {@link Ending}: the job is over and the files are here, or it is certain that
 *       there is no job. An error on this machine never ends a run that has a job.
 * </ol>
 *
 * <p>Each change is queued for the database in its order, and only the ending is awaited. So a
 * crash can take a run back to an earlier phase. That is harmless, because the launch has the job's
 * idempotency key and a merge is safe to repeat.
 */
public final class Run {
  /** The run's time was up; as with timeout(1). */
  public static final int TIMED_OUT = 124;

  /** Grapevine failed, not the command. */
  public static final int FAILED = 125;

  /** No machine has the program. */
  public static final int NOT_FOUND = 127;

  /** As after Ctrl+C. */
  public static final int CANCELLED = 130;

  /** A run cannot fill the user's terminal with warnings. */
  private static final int NOTICES_MAX = 100;

  /**
   * What stays the same through all retries. Only the folder changes, if the project is moved.
   *
   * @param words the arguments of {@code grapevine}
   * @param folder where it was started. A sweep's table and logs are in a folder there
   * @param inode of the project's root at the start; null if it is not known
   * @param machines with {@code --on all}, the peer id of the machine of each item; else empty
   */
  public record Definition(
      List<String> words,
      Path folder,
      Project project,
      @Nullable Long inode,
      Items items,
      List<String> machines,
      Instant startedAt) {}

  /**
   * One start of the run: the first, or a retry.
   *
   * @param key the id of the command that has asked for it, and the idempotency key of its job
   * @param items those that its job has, in their order there
   */
  public record Launch(
      String key, List<Integer> items, boolean isRetry, User user, Streams streams) {}

  /**
   * How the command's streams are connected.
   *
   * @param hasInput whether a client passes its stdin on
   * @param mergesErrors whether stderr goes where stdout goes
   * @param window the first size of its terminal; null if it has none
   */
  public record Streams(
      boolean isDetached, boolean hasInput, boolean mergesErrors, @Nullable WindowSize window) {
    /** For a run that no terminal follows. */
    public static final Streams DETACHED = new Streams(true, false, false, null);
  }

  /**
   * What a launch has sent.
   *
   * @param tree the id of the tree with the files of all items. It is the base of the merge
   * @param scannedNanos when the scan began, since 1970
   * @param withSize the bytes of the files of {@code --with}
   * @param summary what was sent and left out, for people
   * @param restriction why only some machines can take it, for people; may be empty
   */
  public record Sent(
      String tree, long scannedNanos, long withSize, String summary, String restriction) {}

  /**
   * How a run has ended.
   *
   * @param report what was brought back, or why nothing ran, for people
   * @param hasBegun whether a machine has got it
   * @param facts for {@code --json}; an object without members if no result has come back
   */
  public record Ending(int exitCode, String report, boolean hasBegun, JsonNode facts) {
    /** The end of a run that has brought no result back. */
    public static Ending withoutResult(int exitCode, String report, boolean hasBegun) {
      return new Ending(exitCode, report, hasBegun, JsonNodeFactory.instance.objectNode());
    }
  }

  /**
   * What an open run does now. It is not stored.
   *
   * @param state words that follow "run 7"; empty if there is nothing to say
   * @param isWaiting whether they say why it waits
   * @param problem the error on this machine that the last try has met; empty if there was none
   */
  public record Progress(String state, boolean isWaiting, String problem) {
    public static final Progress NONE = new Progress("", false, "");
  }

  /** The part of the row that changes. Its fields are guarded by the run. */
  static final class State {
    public Launch launch;
    public @Nullable Map<String, String> variables;
    public @Nullable Sent sent;
    public @Nullable UUID job;
    public @Nullable StopSignal signal;
    public boolean endsWithInterruptKey;
    public @Nullable Ending ending;

    @JsonCreator
    State(
        @JsonProperty("launch") Launch launch,
        @JsonProperty("variables") @Nullable Map<String, String> variables) {
      this.launch = launch;
      this.variables = variables;
    }
  }

  private final RunStore store;
  private final int number;
  private volatile Definition definition;
  private volatile RunRequest request;
  private final ReentrantLock files = new ReentrantLock();
  private final Set<Runnable> listeners = ConcurrentHashMap.newKeySet();
  private final CopyOnWriteArrayList<String> notices = new CopyOnWriteArrayList<>();
  private volatile Progress progress = Progress.NONE;
  private volatile String transfer = "";
  private volatile @Nullable Tree sentTree;
  private volatile @Nullable IOException startFailure;
  private State state;
  private @Nullable NavigableMap<Integer, ItemRow> rows;

  Run(RunStore store, int number, Definition definition, RunRequest request, State state) {
    this.store = store;
    this.number = number;
    this.definition = definition;
    this.request = request;
    this.state = state;
  }

  // The definition

  public int number() {
    return number;
  }

  public Definition definition() {
    return definition;
  }

  public RunRequest request() {
    return request;
  }

  public Arguments arguments() {
    return request.arguments();
  }

  public Project project() {
    return definition.project();
  }

  public Items items() {
    return definition.items();
  }

  /** Whether it has {@code --on all}. */
  public boolean isOnAll() {
    return !definition.machines().isEmpty();
  }

  /** The name of a sweep's folder, and the suffix of a file that could not have its own name. */
  public String name() {
    return "run-" + number;
  }

  /** The folder with a sweep's table and logs. */
  public Path resultFolder() {
    return definition.folder().resolve(name());
  }

  /** Such as "14 items", or "3 machines" with {@code --on all}. */
  public String countOfItems(int count) {
    return Words.count(count, isOnAll() ? "machine" : "item");
  }

  @Override
  public String toString() {
    return "run " + number;
  }

  // The phases

  public synchronized Launch launch() {
    return state.launch;
  }

  /** The variables for the command. They may be secret, so they are erased once it has a job. */
  public synchronized Map<String, String> variables() {
    return Objects.requireNonNullElse(state.variables, Map.of());
  }

  /** Whether a job may have been submitted for the present launch. */
  public synchronized boolean hasSent() {
    return state.sent != null;
  }

  /** What the job has got; ask only if {@link #hasSent}. */
  public synchronized Sent sent() {
    return Objects.requireNonNull(state.sent);
  }

  /** Its job or batch; null until the peer has accepted one. */
  public synchronized @Nullable JobId job() {
    return state.job == null ? null : new JobId(state.job);
  }

  /** Null while the run is open. */
  public synchronized @Nullable Ending ending() {
    return state.ending;
  }

  public boolean isClosed() {
    return ending() != null;
  }

  /** Whether it has been found to wait for the run of {@code --after}. */
  public boolean waitsForAnother() {
    return progress.isWaiting() && !hasSent();
  }

  /** The strongest signal that the user has asked for. */
  public synchronized Optional<StopSignal> signal() {
    return Optional.ofNullable(state.signal);
  }

  /** Whether the run has had a signal, or Ctrl+C as its last key. */
  public synchronized boolean isInterrupted() {
    return state.signal != null || state.endsWithInterruptKey;
  }

  /** Notes what is about to be submitted. The job's own commit takes this write along. */
  public void markSent(Sent sent, Tree tree) {
    sentTree = tree;
    change(it -> it.sent = sent);
  }

  public void markSubmitted(JobId job) {
    change(
        it -> {
          it.job = job.value();
          it.variables = null;
        });
  }

  /** Notes a signal, unless the run has had a stronger one. */
  public void markStopped(StopSignal signal) {
    change(it -> it.signal = it.signal != null && it.signal.covers(signal) ? it.signal : signal);
  }

  /**
   * Notes whether the latest key in the run's terminal was Ctrl+C or Ctrl+\. A program that reads
   * keys gets it without a signal to the job, and may end with exit code 0 because of it.
   */
  public void markLastKey(boolean isInterrupt) {
    change(it -> it.endsWithInterruptKey = isInterrupt);
  }

  /** Waits until the run as it is now would survive a crash. */
  public void awaitDurable() throws IOException {
    CompletableFuture<Void> written;
    synchronized (this) {
      written = store.save(this, state);
    }
    RunStore.await(written);
  }

  /** Ends the run once that is durable. Otherwise a restart would bring its files back again. */
  public void close(Ending ending) throws IOException {
    CompletableFuture<Void> written;
    synchronized (this) {
      State closed = RunStore.copy(state);
      closed.ending = ending;
      closed.variables = null;
      written = store.save(this, closed);
    }
    RunStore.await(written);
    sentTree = null;
    progress = Progress.NONE;
    change(
        it -> {
          it.ending = ending;
          it.variables = null;
        });
  }

  /** Ends a new run that could not start. It is no longer listed, but its number stays taken. */
  public void discard(IOException failure) {
    startFailure = failure;
    store.discard(this);
    synchronized (this) {
      state.ending =
          Ending.withoutResult(
              FAILED, this + " did not start: " + CommandException.explain(failure), false);
    }
    notifyListeners();
  }

  /** The reason for which the run was {@linkplain #discard discarded}. */
  public Optional<IOException> startFailure() {
    return Optional.ofNullable(startFailure);
  }

  /** Opens a closed run again, so that the files of its job are brought back once more. */
  public void reopen() {
    change(it -> it.ending = null);
  }

  /** Forgets the job that has ended, and begins the first phase again. */
  public synchronized void relaunch(Launch launch, Map<String, String> variables) {
    state = new State(launch, variables);
    notices.clear();
    change(_ -> {});
  }

  private void change(Consumer<State> change) {
    synchronized (this) {
      change.accept(state);
      if (startFailure == null) {
        var _ = store.save(this, state);
      }
    }
    notifyListeners();
  }

  // Items

  /** The latest row of each item that has one, by the number of the item. */
  public synchronized NavigableMap<Integer, ItemRow> rows() {
    if (rows == null) {
      rows = new ConcurrentSkipListMap<>();
      store.rows(number).forEach(this::remember);
    }
    return Collections.unmodifiableNavigableMap(rows);
  }

  private synchronized void remember(ItemRow row) {
    if (rows != null) {
      rows.put(row.item(), row);
    }
  }

  /** Adds rows durably. */
  public void addRows(List<ItemRow> added) throws IOException {
    RunStore.await(store.save(number, added));
    added.forEach(this::remember);
    notifyListeners();
  }

  /** The items that have not succeeded. */
  public List<Integer> unfinished() {
    Map<Integer, ItemRow> known = rows();
    return IntStream.range(0, items().count())
        .filter(
            item -> Optional.ofNullable(known.get(item)).filter(ItemRow::hasSucceeded).isEmpty())
        .boxed()
        .toList();
  }

  // Files

  /** Keeps the merges of this run apart from each other and from its undo, until it is closed. */
  public Closeable lockFiles() {
    files.lock();
    return files::unlock;
  }

  /** Whether a project is the folder that this run came from, under whatever name. */
  public boolean cameFrom(Project project) throws IOException {
    Long inode = definition.inode();
    return inode == null || inode.equals(project.inode());
  }

  /** Throws unless the run {@linkplain #cameFrom came from} this project. */
  public void requireFolder(Project project) throws IOException {
    if (!cameFrom(project)) {
      throw new CommandException(
          "The folder of %s is no longer at %s. It was moved or replaced. Try again where it is now%s."
              .formatted(
                  this,
                  project.root(),
                  items().isSweep() ? "" : ", or fetch its files into an empty folder"));
    }
  }

  /** Locks the run's folder for a merge or an undo. Call it after {@link #lockFiles}. */
  public Closeable lockFolder(Project project) throws IOException {
    Closeable lock = FolderLock.acquire(project.root());
    try {
      requireFolder(project);
      return lock;
    } catch (IOException | RuntimeException moved) {
      lock.close();
      throw moved;
    }
  }

  /** Records the new path of the run's folder. */
  public void moveTo(Path root) throws IOException {
    try (var _ = lockFiles()) {
      Definition old = definition;
      Project moved = new Project(root, old.project().directory());
      request = new RunRequest(arguments(), items(), moved);
      definition =
          new Definition(
              old.words(),
              moved.here(),
              moved,
              moved.inode(),
              items(),
              old.machines(),
              old.startedAt());
      change(_ -> {});
    }
  }

  /** A private file of this run. */
  public Path file(String name) {
    return store.folder(number).resolve(name);
  }

  /** The directory that keeps what the run has overwritten or deleted. */
  public Path undoLog() {
    return file("undo");
  }

  /** The tree that was sent, with the files of all items. It is the base of the merge. */
  public Tree sentTree() throws IOException {
    Tree known = sentTree;
    if (known != null) {
      return known;
    }
    return Files.exists(sentFile())
        ? Tree.parse(Files.readAllBytes(sentFile()))
        : Tree.read(store.blocks(), BlobId.parse(sent().tree()));
  }

  /**
   * Copies the sent tree into the run's folder, since the block store keeps it only while the job
   * is open. This happens while the command runs, so that no user waits for it.
   */
  public void keepSentTree() throws IOException {
    if (Files.notExists(sentFile())) {
      Disk.replace(sentFile(), sentTree().toBytes());
    }
  }

  private Path sentFile() {
    return file("sent-" + sent().scannedNanos());
  }

  // Those who watch

  /** Calls a listener after each change, on a thread that must not wait, until it is closed. */
  public Closeable listen(Runnable listener) {
    listeners.add(listener);
    return () -> listeners.remove(listener);
  }

  public void notifyListeners() {
    listeners.forEach(Runnable::run);
  }

  public Progress progress() {
    return progress;
  }

  public void report(Progress next) {
    progress = next;
    transfer = "";
    notifyListeners();
  }

  /** The progress bar of the files that are on their way; empty if there is none. */
  public String transfer() {
    return transfer;
  }

  public void showTransfer(String bar) {
    transfer = bar;
    notifyListeners();
  }

  /** The lines that each terminal is to show once, the oldest first. */
  public List<String> notices() {
    return List.copyOf(notices);
  }

  public void say(String notice) {
    if (notices.size() < NOTICES_MAX && notices.addIfAbsent(notice)) {
      notifyListeners();
    }
  }
}
