package io.grapevine.cli.map;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import io.grapevine.files.Disk;
import java.io.BufferedReader;
import java.io.ByteArrayOutputStream;
import java.io.Closeable;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.json.JsonMapper;

/**
 * Records the progress of {@code map} for an output folder. The journal is a JSON Lines file in a
 * hidden subfolder, in which the last line for each input wins. Thread-safe.
 */
final class MapJournal implements Closeable {
  private static final JsonMapper JSON =
      JsonMapper.builder()
          .enable(DeserializationFeature.FAIL_ON_MISSING_CREATOR_PROPERTIES)
          .build();

  private final Path drafts;
  private final FileChannel lock;
  private final FileOutputStream lines;
  private final Map<String, Entry> entries = new ConcurrentHashMap<>();

  /** Everything that determines a result. Job options are deliberately excluded. */
  record Work(String digest, String type, List<String> arguments) {}

  /**
   * A job that has not been released yet.
   *
   * @param key the idempotency key, which is recorded before the submission
   * @param id the job's id, or null until the peer has responded
   */
  record OpenJob(String key, List<String> options, @Nullable String id) {}

  /**
   * The state of one input.
   *
   * @param source the absolute path of the input
   * @param outputs the result files for the current {@code work}; empty until all are saved
   * @param written the digests of all files that were ever saved for this input, keyed by path
   */
  record Entry(
      String input,
      String source,
      Work work,
      @Nullable OpenJob job,
      List<String> outputs,
      Map<String, String> written) {
    Entry withJob(@Nullable OpenJob other) {
      return new Entry(input, source, work, other, outputs, written);
    }

    Entry withOutputs(Map<String, String> saved) {
      Map<String, String> all = new TreeMap<>(written);
      all.putAll(saved);
      return new Entry(input, source, work, job, List.copyOf(saved.keySet()), all);
    }
  }

  /** Locks the journal, reads and compacts it, and deletes unfinished downloads. */
  MapJournal(Path output) throws IOException {
    Path folder = output.resolve(".grapevine-map");
    drafts = Disk.createDirectories(folder.resolve("drafts"));
    lock = FileChannel.open(folder.resolve("lock"), CREATE, WRITE);
    try {
      if (lock.tryLock() == null) {
        throw new IOException(
            "Another grapevine map is saving to %s. Wait for it, or stop it.".formatted(output));
      }
      try (DirectoryStream<Path> unfinished = Files.newDirectoryStream(drafts)) {
        for (Path draft : unfinished) {
          Files.delete(draft);
        }
      }
      Path file = folder.resolve("journal.jsonl");
      if (Files.exists(file)) {
        try (var text =
            new BufferedReader(new InputStreamReader(Files.newInputStream(file), UTF_8))) {
          text.lines().forEach(this::read);
        }
      }
      var compacted = new ByteArrayOutputStream();
      entries.values().forEach(entry -> compacted.writeBytes(lineOf(entry)));
      Disk.replace(file, compacted.toByteArray());
      lines = new FileOutputStream(file.toFile(), true);
    } catch (IOException failed) {
      lock.close();
      throw failed;
    }
  }

  private void read(String line) {
    try {
      Entry entry = JSON.readValue(line, Entry.class);
      entries.put(entry.input(), entry);
    } catch (JacksonException _) {
      // A crash truncated this line. Ignoring it only causes the recorded step to be repeated.
    }
  }

  private static byte[] lineOf(Entry entry) {
    return (JSON.writeValueAsString(entry) + "\n").getBytes(UTF_8);
  }

  List<Entry> all() {
    return List.copyOf(entries.values());
  }

  Optional<Entry> find(String input) {
    return Optional.ofNullable(entries.get(input));
  }

  /**
   * Appends an entry and returns it. The entry survives a process crash, and after {@link #sync}
   * also a power failure.
   */
  synchronized Entry record(Entry entry) throws IOException {
    lines.write(lineOf(entry));
    entries.put(entry.input(), entry);
    return entry;
  }

  void sync() throws IOException {
    lines.getFD().sync();
  }

  /** Returns an unused path for a download. */
  Path newDraft() {
    return drafts.resolve(UUID.randomUUID().toString());
  }

  @Override
  public void close() throws IOException {
    try (lock) {
      lines.close();
    }
  }
}
