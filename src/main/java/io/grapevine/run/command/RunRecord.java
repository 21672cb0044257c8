package io.grapevine.run.command;

import io.grapevine.cli.client.Json;
import io.grapevine.cli.client.PeerClient;
import io.grapevine.cli.client.UsageException;
import io.grapevine.cli.commands.Arguments;
import io.grapevine.run.folder.Folder;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * What the command remembers of one run, in a folder of the user's state. Several processes may
 * watch a run. One that changes it holds its {@linkplain #tryLock lock}.
 */
final class RunRecord {
  /** The exit code of a run that is not over. */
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

  /** The arguments of {@code grapevine}. */
  List<String> words = List.of();

  /** Where it was started, and where its files return. */
  Path folder = Path.of("");

  /** As {@link PeerClient#location}. */
  String peer = "";

  Items items = new Items(Map.of());

  /** The items that its job or batch has, in their order there. */
  List<Integer> pending = List.of();

  /** The variables for the command, only while it waits for another run. */
  Map<String, String> variables = Map.of();

  /** Of its job or batch; empty before the peer has accepted that. */
  String id = "";

  /** What was sent and left out, for people. */
  String sent = "";

  /** Bytes of the files of {@code --with}. */
  long withSize;

  Instant startedAt = Instant.now();

  /** Whether the process that submits it has no input for it. Not stored. */
  boolean isDetached = true;

  int exitCode = OPEN;

  /** How it ended, for people. */
  String report = "";

  /** Outlasts the record, which Ctrl+C removes if nothing was submitted. */
  private volatile boolean isCancelledHere;

  RunRecord(int number, Path directory) {
    this.number = number;
    this.directory = directory;
  }

  /** A file that belongs to the record. */
  Path file(String name) {
    return directory.resolve(name);
  }

  Arguments arguments() throws UsageException {
    return Arguments.parse(words);
  }

  boolean isOver() {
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

  @Override
  public String toString() {
    return "run " + number;
  }

  /** Needs no lock, and no peer: the next look at the run cancels its job. */
  void requestCancel() throws IOException {
    isCancelledHere = true;
    Files.write(file("cancel"), new byte[0]);
  }

  boolean isCancelRequested() {
    return isCancelledHere || Files.exists(file("cancel"));
  }

  /** Forgets how it ended, so that these items can be submitted. */
  void reopen(List<Integer> again) throws IOException {
    Files.deleteIfExists(file("cancel"));
    pending = again;
    id = "";
    exitCode = OPEN;
    report = "";
    save();
  }

  /** Notes the id that the peer has given it. */
  void accept(String newId) throws IOException {
    id = newId;
    variables = Map.of();
    Files.write(file("accepted"), new byte[0]);
    save();
  }

  /** Whether the peer has ever accepted it. */
  boolean wasAccepted() {
    return Files.exists(file("accepted"));
  }

  /** Ends a run that was not submitted. A new one leaves no trace, and gives its number back. */
  void abandon(String why) throws IOException {
    if (Files.exists(file("run.json"))) {
      finish(FAILED, this + " did not start: " + why);
    } else {
      new Folder(directory, null).delete();
    }
  }

  void finish(int code, String text) throws IOException {
    exitCode = code;
    report = text;
    variables = Map.of();
    save();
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
      load();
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

  RunRecord load() throws IOException {
    JsonNode json = Json.read(Files.readAllBytes(file("run.json")));
    words = Json.strings(json.path("words"));
    folder = Path.of(json.path("folder").asString(""));
    peer = json.path("peer").asString("");
    Map<String, List<String>> lists = new LinkedHashMap<>();
    json.path("items").forEachEntry((name, values) -> lists.put(name, Json.strings(values)));
    items = new Items(lists);
    pending = json.path("pending").valueStream().map(JsonNode::asInt).toList();
    variables = new TreeMap<>();
    json.path("variables").forEachEntry((name, value) -> variables.put(name, value.asString()));
    id = json.path("id").asString("");
    sent = json.path("sent").asString("");
    withSize = json.path("withSize").asLong(0);
    startedAt = Instant.ofEpochSecond(json.path("startedAt").asLong(0));
    exitCode = json.path("exitCode").asInt(FAILED);
    report = json.path("report").asString("its record is damaged");
    return this;
  }

  void save() throws IOException {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("words", words);
    json.put("folder", folder);
    json.put("peer", peer);
    json.put("items", items.lists());
    json.put("pending", pending);
    json.put("variables", variables);
    json.put("id", id);
    json.put("sent", sent);
    json.put("withSize", withSize);
    json.put("startedAt", startedAt.getEpochSecond());
    json.put("exitCode", exitCode);
    json.put("report", report);
    // The mark lets others find the few open runs without reading all records.
    if (!isOver()) {
      Files.write(file("open"), new byte[0]);
    }
    Path fresh = Files.write(file("run.new"), Json.write(json));
    Files.move(fresh, file("run.json"), StandardCopyOption.ATOMIC_MOVE);
    if (isOver()) {
      Files.deleteIfExists(file("open"));
    }
  }
}
