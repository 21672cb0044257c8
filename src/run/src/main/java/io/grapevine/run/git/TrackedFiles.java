package io.grapevine.run.git;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.grapevine.coordination.machine.Disk;
import io.grapevine.coordination.machine.PrivateFiles;
import io.grapevine.files.FileNames;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Tells which paths of a project git tracks, and whether they are unchanged. Both are measured
 * against the commit of HEAD, so a secret that is only staged is not tracked. A path inside a
 * submodule or a nested repository is measured against that one.
 *
 * <p>Nothing is read before the first question. The listing of HEAD is cached on disk, so that git
 * is started only after HEAD or a ref has changed. Without git or without a readable repository,
 * nothing is tracked.
 *
 * <p>Paths are relative to the project's root, with slashes. The class is thread-safe.
 */
public final class TrackedFiles {
  private final Path root;
  private final Path cache;
  private final Map<String, String> environment;

  /** By the path of a directory: the listing of the repository that it belongs to. */
  private final Map<String, HeadListing> listings = new HashMap<>();

  /**
   * @param cache a directory outside the project, which all projects may share
   * @param environment the peer's own variables, with which git is found and started
   */
  public TrackedFiles(Path root, Path cache, Map<String, String> environment) {
    this.root = root;
    this.cache = cache;
    this.environment = environment;
  }

  /** Whether HEAD has this file, or a file below this directory. */
  public boolean isTracked(String path) {
    HeadListing listing = listing(FileNames.parent(path));
    return listing.idAtPrefix(path + "\0") != null || listing.idAtPrefix(path + "/") != null;
  }

  /**
   * Whether HEAD has this file with the content that it has now, but for CRLF. It reads the file.
   * Filters do not run, so a file that git-crypt has decrypted counts as changed.
   */
  public boolean isUnchanged(String path) {
    String id = listing(FileNames.parent(path)).idAtPrefix(path + "\0");
    try {
      return id != null && BlobIds.matches(id, root.resolve(FileNames.toPath(path)));
    } catch (IOException unreadable) {
      return false;
    }
  }

  private synchronized HeadListing listing(String directory) {
    HeadListing listing = listings.get(directory);
    if (listing == null) {
      try {
        Path place = root.resolve(FileNames.toPath(directory));
        if (Repository.isAt(place)) {
          listing = new HeadListing(directory, read(Repository.of(place, environment, cache)));
        } else {
          listing = directory.isEmpty() ? HeadListing.EMPTY : listing(FileNames.parent(directory));
        }
      } catch (IOException withoutGit) {
        listing = HeadListing.EMPTY;
      }
      listings.put(directory, listing);
    }
    return listing;
  }

  /** The cached file has a fingerprint, a NUL, and the output of {@code git ls-tree -r -z}. */
  private byte[] read(Repository repository) throws IOException {
    Path file = cache.resolve(repository.key() + ".tracked");
    String fingerprint = Fingerprint.of(repository.refFiles()) + "\0";
    byte[] known = Files.exists(file) ? Files.readAllBytes(file) : new byte[0];
    if (new String(known, 0, Math.min(known.length, fingerprint.length()), US_ASCII)
        .equals(fingerprint)) {
      return known;
    }
    PrivateFiles.createDirectories(cache);
    Git git = new Git(repository.root(), environment, cache);
    String head = git.query("rev-parse", "--quiet", "--verify", "HEAD");
    String records = head.isEmpty() ? "" : git.run("ls-tree", "-r", "-z", "--full-tree", head);
    byte[] content = FileNames.toBytes(fingerprint + records);
    Disk.replace(file, content);
    return content;
  }

  /**
   * Records "mode type id TAB path NUL", sorted by the bytes of the path. They are searched by
   * bisection and never parsed, since a run asks for a few paths of many thousands.
   */
  private static final class HeadListing {
    static final HeadListing EMPTY = new HeadListing("", new byte[1]);

    private final int directoryLength;
    private final byte[] records;

    HeadListing(String directory, byte[] records) {
      this.directoryLength = directory.isEmpty() ? 0 : directory.length() + 1;
      this.records = records;
    }

    /** The object id of a record whose path, with its NUL, begins with this text. */
    @Nullable String idAtPrefix(String prefix) {
      byte[] wanted = FileNames.toBytes(prefix.substring(directoryLength));
      int low = scan(0, 1, '\0') + 1;
      int high = records.length;
      while (low < high) {
        int start = scan((low + high) / 2 - 1, -1, '\0') + 1;
        int tab = scan(start, 1, '\t');
        int end = scan(tab, 1, '\0') + 1;
        int to = Math.min(end, tab + 1 + wanted.length);
        int order = Arrays.compareUnsigned(records, tab + 1, to, wanted, 0, wanted.length);
        if (order == 0) {
          int id = scan(tab, -1, ' ') + 1;
          return new String(records, id, tab - id, US_ASCII);
        } else if (order < 0) {
          low = end;
        } else {
          high = start;
        }
      }
      return null;
    }

    private int scan(int from, int step, char wanted) {
      int at = from;
      while (records[at] != wanted) {
        at += step;
      }
      return at;
    }
  }
}
