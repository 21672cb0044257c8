package io.grapevine.rest.inference;

import io.grapevine.coordination.PrivateFiles;
import io.grapevine.job.JobId;
import io.grapevine.job.WellFormedText;
import io.grapevine.rest.RestProperties;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import jakarta.annotation.PreDestroy;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.stereotype.Component;

/**
 * Files that clients uploaded for batches. Each is kept for a day; if there are too many, the
 * oldest are removed first. The name on the disk has all that is known about a file, so a restart
 * loses nothing. Safe for use by many threads.
 */
@Component
final class UploadedFiles {
  /** Begins the ids of these files. */
  static final String KIND = "file";

  static final Duration KEPT_FOR = Duration.ofDays(1);
  private static final int COUNT_MAX = 1_000;

  /** Most bytes of one file, as of a batch. */
  private static final long SIZE_MAX = 32L << 20;

  private static final int PART_SIZE = 64 * 1024;

  /** Most bytes of all files. */
  private static final long DISK_MAX = 1L << 30;

  private static final int NAME_LENGTH_MAX = 100;
  private static final Pattern ON_DISK = Pattern.compile("([0-9a-f-]{36})-(.*)");

  private final Path directory;
  private final ScheduledExecutorService cleaner =
      Executors.newSingleThreadScheduledExecutor(
          Thread.ofVirtual().name("grapevine-uploads").factory());

  /**
   * One file.
   *
   * @param id names the peer that has the file, as that of a job does
   */
  record Upload(JobId id, String name, Path path) {
    /** The id that clients see. */
    String fileId() {
      return KIND + "-" + id;
    }

    long size() {
      return path.toFile().length();
    }

    Instant uploadedAt() {
      return Instant.ofEpochMilli(id.epochMillis());
    }
  }

  @Autowired
  UploadedFiles(RestProperties properties) {
    this(properties.uploadDirectory());
  }

  UploadedFiles(Path directory) {
    this.directory = directory;
    var _ = cleaner.scheduleWithFixedDelay(this::removeOld, 0, 10, TimeUnit.MINUTES);
  }

  @PreDestroy
  void close() {
    cleaner.shutdownNow();
  }

  /**
   * Stores a file.
   *
   * @param name that the client gave it; unusual characters are replaced
   * @throws IOException if the client breaks off
   * @throws ProblemException if it is too large, or the disk is full
   */
  Upload store(JobId id, String name, InputStream content) throws IOException {
    try {
      return write(id, name, content);
    } catch (FileSystemException full) {
      throw ProblemException.temporary(
          ProblemType.STORAGE_UNAVAILABLE,
          "This peer cannot write the file to its disk. Retry later or use another peer.");
    }
  }

  private static void write(OutputStream out, byte[] part, int count) throws FileSystemException {
    try {
      out.write(part, 0, count);
    } catch (IOException full) {
      throw new FileSystemException("uploads", null, full.getMessage());
    }
  }

  private Upload write(JobId id, String name, InputStream content) throws IOException {
    String plain = name.replaceAll("[^A-Za-z0-9._-]", "_");
    plain = plain.substring(Math.max(0, plain.length() - NAME_LENGTH_MAX));
    PrivateFiles.createDirectories(directory);
    Path unfinished =
        Files.createTempFile(directory, "unfinished", "", PrivateFiles.fileMode(directory));
    try {
      try (OutputStream out = Files.newOutputStream(unfinished)) {
        // A FileChannel would take an error after the first bytes for the end of the content.
        byte[] part = new byte[PART_SIZE];
        long size = 0;
        for (int count = content.read(part); count >= 0; count = content.read(part)) {
          size += count;
          if (size > SIZE_MAX) {
            throw ProblemException.of(
                ProblemType.CONTENT_TOO_LARGE, "A file for a batch has at most 32 MB.");
          }
          write(out, part, count);
        }
      }
      Path path =
          Files.move(
              unfinished, directory.resolve(id + "-" + plain), StandardCopyOption.REPLACE_EXISTING);
      removeOld();
      return new Upload(id, plain, path);
    } finally {
      Files.deleteIfExists(unfinished);
    }
  }

  /** All files, the newest first. */
  List<Upload> list() {
    return files()
        .flatMap(file -> upload(file).stream())
        .sorted(Comparator.comparing(Upload::id).reversed())
        .toList();
  }

  Optional<Upload> find(String fileId) {
    return list().stream().filter(upload -> upload.fileId().equals(fileId)).findFirst();
  }

  /**
   * Finds a file.
   *
   * @throws ProblemException if this peer does not have it
   */
  Upload get(String fileId) {
    return find(fileId).orElseThrow(() -> notFound(fileId));
  }

  static ProblemException notFound(String fileId) {
    return ProblemException.of(
        ProblemType.NOT_FOUND,
        "This peer has no file %s. It keeps an uploaded file for a day. Upload it again."
            .formatted(WellFormedText.shortened(fileId, 100)));
  }

  private static Optional<Upload> upload(File file) {
    Matcher name = ON_DISK.matcher(file.getName());
    return name.matches()
        ? JobId.parse(name.group(1)).map(id -> new Upload(id, name.group(2), file.toPath()))
        : Optional.empty();
  }

  private Stream<File> files() {
    File[] files = directory.toFile().listFiles();
    return files == null ? Stream.empty() : Arrays.stream(files);
  }

  /** Also removes what a crash left unfinished. */
  private void removeOld() {
    long oldest = Instant.now().minus(KEPT_FOR).toEpochMilli();
    long size = 0;
    int count = 0;
    for (File file :
        files().sorted(Comparator.comparingLong(File::lastModified).reversed()).toList()) {
      size += file.length();
      count++;
      if (size > DISK_MAX || count > COUNT_MAX || file.lastModified() < oldest) {
        var _ = file.delete();
      }
    }
  }
}
