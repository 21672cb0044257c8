package io.grapevine.cli.map;

import static io.grapevine.cli.common.JobJson.text;
import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import io.grapevine.cli.common.Download;
import io.grapevine.cli.common.JobJson;
import io.grapevine.cli.common.PeerClient;
import io.grapevine.cli.common.Upload;
import io.grapevine.cli.map.MapJournal.Entry;
import io.grapevine.cli.map.MapRun.FileFailedException;
import io.grapevine.files.Disk;
import io.grapevine.files.FileLayout;
import io.grapevine.job.Content;
import io.grapevine.job.FileEntry;
import io.grapevine.job.data.Digest;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonPointer;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.cfg.JsonNodeFeature;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/** Names and saves the results of the {@code map} command. Thread-safe. */
final class MapOutput {
  private static final Pattern SUFFIX = Pattern.compile("(\\.tar)?\\.\\w{1,16}\\z");

  /** Preserves the exact decimal value of the numbers in a result. */
  private static final JsonMapper JSON =
      JsonMapper.builder()
          .enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
          .disable(JsonNodeFeature.STRIP_TRAILING_BIGDECIMAL_ZEROES)
          .build();

  private final PeerClient peer;
  private final Path folder;
  private final MapJournal journal;
  private final Semaphore downloads = new Semaphore(MapJobs.DOWNLOADS_AT_ONCE, true);

  /** A file to be saved. Its stream opens no connection until it is read. */
  private record Output(String path, String digest, InputStream bytes) {}

  MapOutput(PeerClient peer, Path folder, MapJournal journal) {
    this.peer = peer;
    this.folder = folder;
    this.journal = journal;
  }

  boolean hasAny(Entry entry) {
    return entry.written().keySet().stream().map(folder::resolve).anyMatch(Files::exists);
  }

  boolean hasAll(Entry entry) {
    return !entry.outputs().isEmpty()
        && entry.outputs().stream().map(folder::resolve).allMatch(Files::exists);
  }

  /**
   * Saves the result of a job and syncs it to disk. Returns the digests of its files, keyed by
   * path.
   *
   * @param entry the input's journal entry; only files recorded in it may be overwritten
   */
  Map<String, String> save(MapInput input, JsonNode job, Entry entry) throws IOException {
    String path = "/jobs/" + text(job, "id");
    JsonNode result = job.path("result");
    try {
      downloads.acquire();
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("The command was interrupted.");
    }
    try {
      boolean isFolder = JobJson.hasFilesWithin(result);
      String suffix = suffixOf(result.at("/files/0/name"), text(result, "mediaType"), input);
      Map<String, String> saved =
          save(
              isFolder
                  ? filesOf(path, input.folderName() + "/")
                  : List.of(
                      new Output(
                          input.resultWith(suffix),
                          text(result, "digest"),
                          download(path + "/result"))),
              entry);
      // Delete the files of an earlier result if the new one has embedded files, or is plain JSON
      // (which is what an empty file list looks like). A single-file result may just be the same
      // output in another format, so nothing is deleted in that case.
      if (result.has("files") ? isFolder : Content.isJson(text(result, "mediaType"))) {
        deleteEarlier(folder.resolve(input.folderName()), saved.keySet(), entry);
      }
      return saved;
    } finally {
      downloads.release();
    }
  }

  /** Saves a stream as one file, and closes it. */
  Map<String, String> save(String path, Digest digest, InputStream bytes, Entry entry)
      throws IOException {
    return save(List.of(new Output(path, digest.hex(), bytes)), entry);
  }

  private Map<String, String> save(List<Output> outputs, Entry entry) throws IOException {
    Map<Path, Output> drafts = new LinkedHashMap<>();
    try {
      for (Output output : outputs) {
        Path draft = journal.newDraft();
        drafts.put(draft, output);
        Download.save(output.bytes(), output.digest(), draft);
      }
      Map<String, String> saved = install(drafts, entry);
      for (Path parent :
          saved.keySet().stream()
              .map(it -> folder.resolve(it).resolveSibling(""))
              .distinct()
              .toList()) {
        Disk.sync(parent);
      }
      return saved;
    } finally {
      for (Path draft : drafts.keySet()) {
        Files.deleteIfExists(draft);
      }
    }
  }

  private InputStream download(String path) {
    return new Download(peer, path, MapJobs.MAX_OUTAGE);
  }

  /**
   * @param fileName the name of the result's file, or a missing node
   */
  static String suffixOf(JsonNode fileName, String mediaType, MapInput input) {
    String name = fileName.asString(FileEntry.NAMELESS);
    if (name.equals(FileEntry.NAMELESS)) {
      return mediaType.matches("[^;]*[/+]json(;.*)?")
          ? ".json"
          : mediaType.startsWith("text/") ? ".txt" : ".bin";
    }
    // If the result has the same name as its input, return no extension, so that it keeps that
    // name.
    boolean isBare = name.equals(FileEntry.baseName(input.file().toString()));
    Matcher suffix = SUFFIX.matcher(name);
    return !isBare && suffix.find() ? suffix.group() : "";
  }

  /**
   * Lists the files embedded in a result. Unless the result is just an array of files, its JSON is
   * included too, with each file replaced by its saved name.
   */
  private List<Output> filesOf(String job, String prefix) throws IOException {
    JsonNode listing;
    try (InputStream in =
        new Download(peer, job + "/result", PeerClient.LISTED_FILES, MapJobs.MAX_OUTAGE)) {
      listing = JSON.readTree(in.readAllBytes());
    }
    JsonNode value = listing.path("json");
    boolean isOnlyFiles =
        value.isArray()
            && value.size() == listing.path("files").size()
            && value.valueStream().allMatch(JsonNode::isNull);
    Map<String, Integer> taken = new HashMap<>();
    List<Output> outputs = new ArrayList<>();
    Iterator<String> names = namesOf(listing.path("files"), taken).iterator();
    for (JsonNode file : listing.path("files")) {
      String name = names.next();
      Digest digest = new Digest(text(file, "digest"));
      outputs.add(new Output(prefix + name, digest.hex(), download(job + "/files/" + digest)));
      JsonPointer place = JsonPointer.compile(text(file, "place"));
      switch (value.at(place.head())) {
        case ObjectNode object -> object.put(place.last().getMatchingProperty(), name);
        case ArrayNode array -> array.set(place.last().getMatchingIndex(), name);
        default -> {}
      }
    }
    if (!isOnlyFiles) {
      byte[] json = JSON.writeValueAsBytes(value);
      outputs.add(
          new Output(
              prefix + unusedName("result.json", taken),
              Digest.of(json).hex(),
              new ByteArrayInputStream(json)));
    }
    return outputs;
  }

  private static List<String> namesOf(JsonNode files, Map<String, Integer> taken) {
    List<String> paths = new ArrayList<>();
    for (List<JsonNode> group : JobJson.groupsOf(files)) {
      boolean needsSubfolder = group.size() > 1 && !paths.isEmpty();
      String subfolder = needsSubfolder ? unusedName(JobJson.SUBFOLDER, taken) + "/" : "";
      group.forEach(file -> paths.add(unusedName(subfolder + JobJson.nameOf(file), taken)));
    }
    return paths;
  }

  private static String unusedName(String name, Map<String, Integer> taken) {
    int number = taken.merge(FileLayout.normalizedName(name), 1, Integer::sum);
    return number == 1 ? name : unusedName(JobJson.numbered(name, number), taken);
  }

  /**
   * Moves the downloads to their final paths. Synchronized so that two results cannot both see the
   * same name as unused.
   */
  private synchronized Map<String, String> install(Map<Path, Output> drafts, Entry entry)
      throws IOException {
    Map<String, String> saved = new LinkedHashMap<>();
    for (Output output : drafts.values()) {
      Path target = folder.resolve(output.path());
      // Also accept a file with the new digest: a killed run may have saved it without recording
      // it.
      if (Files.exists(target, NOFOLLOW_LINKS)
          && !hasDigest(target, entry.written().get(output.path()), output.digest())) {
        throw new FileFailedException(
            "%s already exists, and was modified or not written by this command. Move it elsewhere."
                .formatted(target));
      }
      saved.put(output.path(), output.digest());
    }
    for (Map.Entry<Path, Output> draft : drafts.entrySet()) {
      Path target = folder.resolve(draft.getValue().path());
      Disk.createDirectories(target.resolveSibling(""));
      Files.move(draft.getKey(), target, StandardCopyOption.ATOMIC_MOVE);
    }
    return saved;
  }

  /**
   * Deletes unmodified files left over from an earlier result in the same folder, because they
   * would look like part of the new result.
   */
  private void deleteEarlier(Path resultFolder, Set<String> saved, Entry entry) throws IOException {
    for (Map.Entry<String, String> old : entry.written().entrySet()) {
      Path file = folder.resolve(old.getKey());
      if (file.resolveSibling("").normalize().startsWith(resultFolder.normalize())
          && !saved.contains(old.getKey())
          && hasDigest(file, old.getValue())) {
        Files.delete(file);
      }
    }
  }

  private static boolean hasDigest(Path file, @Nullable String... digests) throws IOException {
    return Files.isRegularFile(file, NOFOLLOW_LINKS)
        && Arrays.asList(digests).contains(Upload.digestOf(file).hex());
  }
}
