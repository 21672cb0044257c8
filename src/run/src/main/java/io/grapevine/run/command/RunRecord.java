package io.grapevine.run.command;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.cli.client.CommandException;
import io.grapevine.cli.client.Json;
import io.grapevine.cli.client.PeerClient;
import io.grapevine.cli.client.UsageException;
import io.grapevine.cli.client.Words;
import io.grapevine.cli.commands.Arguments;
import io.grapevine.files.Disk;
import io.grapevine.files.Tree;
import io.grapevine.job.StopSignal;
import io.grapevine.run.folder.Folder;
import io.grapevine.run.folder.Project;
import io.grapevine.run.terminal.WindowSize;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;

/**
 * What the command remembers of one run, in a folder of the user's state: how to find its job, and
 * what has been brought back. The state of the run is not here, since only the peer knows it.
 *
 * <p>A record goes through these steps, and each is on the disk before the next one begins:
 *
 * <ol>
 *   <li>It has a {@link #submission}, so the peer may have a job. Sending it again finds that job.
 *   <li>It has the {@link #id} of the job.
 *   <li>It is {@linkplain #close closed}: the peer has reported the end and the files are here, or
 *       it is certain that the peer has no job. An error on this machine never closes a record.
 * </ol>
 *
 * <p>Several processes may watch a run. One that changes the record holds its {@linkplain #tryLock
 * lock}.
 */
final class RunRecord {
  /** The exit code in a record that is not closed. */
  static final int OPEN = -1;

  /** The run's time was up; as with timeout(1). */
  static final int TIMED_OUT = 124;

  /** Grapevine failed, not the command. */
  static final int FAILED = 125;

  /** No machine has the program. */
  static final int NOT_FOUND = 127;

  /** As after Ctrl+C. */
  static final int CANCELLED = 130;

  final int number;
  private final Path directory;
  private volatile @Nullable Tree sentTree;

  /** The arguments of {@code grapevine}. */
  List<String> words = List.of();

  /** Where it was started. A sweep's table and logs are in a folder there. */
  Path folder = Path.of("");

  /** The project around {@link #folder}, whose files go along and return. */
  Project project = new Project(Path.of(""), "");

  /** As {@link PeerClient#location}. */
  String peer = "";

  Items items = new Items(Map.of());

  /** The items that its job or batch has, in their order there. */
  List<Integer> pending = List.of();

  /** With {@code --on all}, the peer id of the machine of each item; otherwise empty. */
  List<String> machines = List.of();

  /** Why only some machines can take it, for people; see {@link Portability#reason}. */
  String restriction = "";

  /** The variables for the command, only while it waits for another run. */
  Map<String, String> variables = Map.of();

  /** The request that the peer may have received, until the peer has answered it. */
  @Nullable RunSubmission submission;

  /** The id of its job or batch; empty until the peer has answered. */
  String id = "";

  /** What was sent and left out, for people. */
  String sent = "";

  /** Bytes of the files of {@code --with}. */
  long withSize;

  Instant startedAt = Instant.now();

  /** Whether the process that submits it has no input for it. Not stored. */
  boolean isDetached = true;

  /** Whether this process has submitted it with its own input. Not stored. */
  boolean hasInput;

  /** The first size of its terminal, if the process that submits it has the keys. Not stored. */
  @Nullable WindowSize window;

  /** The exit code of what was brought back, or {@link #OPEN}. */
  int exitCode = OPEN;

  /** What was brought back, or why nothing ran, for people. */
  String report = "";

  /** The last error on this machine that kept the record open; empty if there was none. */
  String problem = "";

  /** Whether the peer has reported that a machine got the run. It uses up a {@code --once} name. */
  boolean hasBegun;

  /** Whether {@code retry} has opened the record again. */
  boolean isRetry;

  /** Outlasts the record, which Ctrl+C removes if nothing was submitted. */
  private volatile @Nullable StopSignal signalHere;

  private @Nullable Parsed parsed;

  /** The file as it was last read. Each look reads it, and it can have 100 000 items. */
  private record Parsed(ByteBuffer bytes, JsonNode json, Items items, List<Integer> pending) {
    static Parsed of(byte[] bytes) {
      JsonNode json = Json.read(bytes);
      Map<String, List<String>> lists = new LinkedHashMap<>();
      json.path("items").forEachEntry((name, values) -> lists.put(name, Json.strings(values)));
      List<Integer> pending = json.path("pending").valueStream().map(JsonNode::asInt).toList();
      return new Parsed(ByteBuffer.wrap(bytes), json, new Items(lists), pending);
    }

    boolean isOf(byte[] content) {
      return bytes.equals(ByteBuffer.wrap(content));
    }
  }

  RunRecord(int number, Path directory) {
    this.number = number;
    this.directory = directory;
  }

  /** A file that belongs to the record. */
  Path file(String name) {
    return directory.resolve(name);
  }

  /** The directory that keeps what the run has overwritten or deleted. */
  Path undoLog() {
    return file("undo");
  }

  /** The tree that was sent, with the files of all items. It is the base of the merge. */
  Tree sentTree() throws IOException {
    Tree known = sentTree;
    return known != null ? known : Tree.parse(Files.readAllBytes(file("sent")));
  }

  /** When the tree was sent, in nanoseconds since 1970. */
  long sentNanos() throws IOException {
    return Files.getLastModifiedTime(file("sent")).to(TimeUnit.NANOSECONDS);
  }

  /** Stores the tree that is sent. This process keeps it too, and so need not parse it again. */
  void saveSentTree(Tree tree) throws IOException {
    Files.write(file("sent"), tree.toBytes());
    sentTree = tree;
  }

  Arguments arguments() throws UsageException {
    return Arguments.parse(words);
  }

  boolean isClosed() {
    return exitCode != OPEN;
  }

  /** The address of its job or batch. */
  String path() {
    return (items.isSweep() ? "/api/v1/batches/" : "/api/v1/jobs/") + id;
  }

  /** The name of a sweep's folder, and the suffix of a file that could not have its own name. */
  String name() {
    return "run-" + number;
  }

  /** Such as "14 items", or "3 machines" with {@code --on all}. */
  String countOfItems(int count) {
    return Words.count(count, machines.isEmpty() ? "item" : "machine");
  }

  @Override
  public String toString() {
    return "run " + number;
  }

  /**
   * Asks the next look at the run to cancel its job. It needs no lock and no peer.
   *
   * @return false if the disk refused the note, so that only this process knows of it
   */
  synchronized boolean requestCancel(StopSignal signal) {
    StopSignal strongest = signal().filter(earlier -> earlier.covers(signal)).orElse(signal);
    signalHere = strongest;
    try {
      Disk.replace(file("cancel"), strongest.name().getBytes(UTF_8));
      return true;
    } catch (IOException unwritable) {
      return false;
    }
  }

  boolean isCancelRequested() {
    return signal().isPresent();
  }

  /**
   * Notes whether the latest key in the run's terminal was Ctrl+C or Ctrl+\. A program that reads
   * keys gets it without a signal to the job, and may end with exit code 0 because of it.
   */
  void noteLastKey(boolean isInterrupt) {
    try {
      if (isInterrupt) {
        Files.write(file("interrupted"), new byte[0]);
      } else {
        Files.deleteIfExists(file("interrupted"));
      }
    } catch (IOException unwritable) {
      // On such a disk the run cannot be closed either, and so no other one follows it.
    }
  }

  /** Whether the run has had a signal, or Ctrl+C as its last key. */
  boolean isInterrupted() {
    return isCancelRequested() || Files.exists(file("interrupted"));
  }

  /** The strongest signal that any process has asked for. */
  Optional<StopSignal> signal() {
    return Stream.of(signalHere, storedSignal()).filter(Objects::nonNull).max(Enum::compareTo);
  }

  private @Nullable StopSignal storedSignal() {
    try {
      return file("cancel").toFile().exists()
          ? StopSignal.valueOf(Files.readString(file("cancel")))
          : null;
    } catch (IOException | IllegalArgumentException damaged) {
      return StopSignal.TERMINATE;
    }
  }

  /** Forgets the job that has ended, so that these items can be submitted. */
  void reopen(List<Integer> again) throws IOException {
    Files.deleteIfExists(file("cancel"));
    noteLastKey(false);
    pending = again;
    id = "";
    isRetry = true;
    exitCode = OPEN;
    report = "";
    save();
  }

  /** Whether the peer has, or may have, a job for it. */
  boolean isSubmitted() {
    return submission != null || !id.isEmpty();
  }

  /** Stores a request. It must not be sent unless this returns. */
  void prepare(RunSubmission request) throws IOException {
    submission = request;
    variables = Map.of();
    try {
      save();
    } catch (IOException unwritable) {
      submission = null;
      throw unwritable;
    }
  }

  /** Notes the id that the peer has given it, and drops the request, which may hold secrets. */
  void accept(String newId) throws IOException {
    id = newId;
    submission = null;
    save();
  }

  /** Ends a run that has no job. */
  void abandon(String why) throws IOException {
    if (Files.exists(file("run.json"))) {
      close(FAILED, this + " did not start: " + why);
    } else {
      // A new run leaves no trace, and gives its number back.
      try {
        new Folder(directory, null).delete();
      } catch (IOException kept) {
        // NFS and FUSE keep a directory while its lock is open. That must not hide why the run
        // failed, and a directory without a record counts as no run.
      }
    }
  }

  /** The caller has brought back the end that the peer reported, or knows that there is no job. */
  void close(int code, String text) throws IOException {
    exitCode = code;
    report = text;
    problem = "";
    submission = null;
    variables = Map.of();
    save();
  }

  /** Keeps an error for {@code grapevine jobs}, if the disk allows it. Empty text clears it. */
  void noteProblem(String text) {
    try {
      if (!problem.equals(text)) {
        problem = text;
        save();
      }
    } catch (IOException unwritable) {
      // The next look meets the error again.
    }
  }

  /** Leaves the open record to {@code fetch}: the background process no longer looks at it. */
  void setAside() throws IOException {
    Files.deleteIfExists(file("open"));
  }

  /** As {@link #tryLock}, but waits. */
  Closeable lock() throws IOException {
    while (true) {
      Closeable lock = tryLock();
      if (lock != null) {
        return lock;
      }
      RunFollower.pause(50);
    }
  }

  /** Takes the lock, and reads the record anew; null if another process has the lock. */
  @Nullable Closeable tryLock() throws IOException {
    Closeable lock = tryLock(file("lock"));
    if (lock != null && Files.exists(file("run.json"))) {
      try {
        load();
      } catch (IOException damaged) {
        lock.close();
        throw damaged;
      }
    }
    return lock;
  }

  /** The system releases such a lock however the process ends. */
  static @Nullable Closeable tryLock(Path file) throws IOException {
    FileChannel channel =
        FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
    try {
      if (channel.tryLock() != null) {
        return channel;
      }
    } catch (OverlappingFileLockException heldByThisProcess) {
      // The same as for another process.
    }
    channel.close();
    return null;
  }

  /**
   * Reads the record.
   *
   * @throws CommandException if it is damaged
   */
  RunRecord load() throws IOException {
    byte[] bytes = Files.readAllBytes(file("run.json"));
    try {
      Parsed now = parsed != null && parsed.isOf(bytes) ? parsed : Parsed.of(bytes);
      parsed = now;
      if (Stream.of("words", "folder", "root", "peer", "id", "exitCode")
          .allMatch(now.json()::hasNonNull)) {
        read(now.json());
        items = now.items();
        pending = now.pending();
        if (arguments().command() == RunCommand.RUN) {
          return this;
        }
      }
    } catch (JacksonException | IllegalArgumentException | UsageException malformed) {
      // The message below covers it.
    }
    throw new CommandException(
        ("The record of %s is damaged, so its files cannot be brought back. Its job has the label"
                + " run=%d on the page of your peer. To forget the run, delete %s")
            .formatted(this, number, directory));
  }

  private void read(JsonNode json) {
    words = Json.strings(json.path("words"));
    folder = Path.of(json.path("folder").asString(""));
    project =
        new Project(Path.of(json.path("root").asString("")), json.path("directory").asString(""));
    peer = json.path("peer").asString("");
    variables = new TreeMap<>();
    json.path("variables").forEachEntry((name, value) -> variables.put(name, value.asString()));
    if (!id.isEmpty() && !id.equals(json.path("id").asString(""))) {
      // Another process has retried the run, with other files.
      sentTree = null;
    }
    id = json.path("id").asString("");
    machines = Json.strings(json.path("machines"));
    restriction = json.path("restriction").asString("");
    sent = json.path("sent").asString("");
    withSize = json.path("withSize").asLong(0);
    startedAt = Instant.ofEpochSecond(json.path("startedAt").asLong(0));
    submission = json.has("submission") ? RunSubmission.of(json.path("submission")) : null;
    exitCode = json.path("exitCode").asInt();
    report = json.path("report").asString("");
    problem = json.path("problem").asString("");
    hasBegun = json.path("hasBegun").asBoolean(false);
    isRetry = json.path("isRetry").asBoolean(false);
  }

  /** Writes the record durably, after the files that it relies on. */
  void save() throws IOException {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("words", words);
    json.put("folder", folder);
    json.put("root", project.root());
    json.put("directory", project.directory());
    json.put("peer", peer);
    json.put("items", items.lists());
    json.put("pending", pending);
    json.put("machines", machines);
    json.put("restriction", restriction);
    json.put("variables", variables);
    json.put("id", id);
    json.put("sent", sent);
    json.put("withSize", withSize);
    json.put("startedAt", startedAt.getEpochSecond());
    json.put("exitCode", exitCode);
    json.put("report", report);
    json.put("problem", problem);
    json.put("hasBegun", hasBegun);
    json.put("isRetry", isRetry);
    if (submission != null) {
      json.put("submission", submission.toJson());
    }
    List<Path> first = new ArrayList<>();
    // The mark lets others find the few open runs without reading all records.
    if (!isClosed() && Files.notExists(file("open"))) {
      Files.write(file("open"), new byte[0]);
      first.addAll(List.of(directory, directory.resolveSibling(".")));
    }
    if (submission != null && Files.exists(file("sent"))) {
      first.add(file("sent"));
    }
    if (!first.isEmpty()) {
      Disk.sync(first);
    }
    Disk.replace(file("run.json"), Json.write(json));
    if (isClosed()) {
      Files.deleteIfExists(file("open"));
    }
  }
}
