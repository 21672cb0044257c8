package io.grapevine.run.folder;

import io.grapevine.files.FileNames;
import io.grapevine.files.Tree;
import io.grapevine.job.data.BlobId;
import io.grapevine.run.folder.FolderScan.Found;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The entries that a {@link FolderScan} has chosen for a tree, before any file is read. What no
 * tree can hold is left out, with the reason.
 */
public final class Listing {
  // These leave room in a tree for the output of a command, and for a folder around all entries.
  public static final int ENTRIES_MAX = 200_000;
  private static final int ENCODED_SIZE_MAX = 28 << 20;

  /** The reason for a symlink that is left out. */
  public static final String LEADS_OUTSIDE = "is a link that leads outside";

  private final List<Found> files = new ArrayList<>();
  private final List<Tree.Entry> others = new ArrayList<>();
  private final SortedMap<String, String> leftOut = new TreeMap<>();
  private int count;
  private long encodedSize;

  /**
   * Lists all that is in a folder, without the rules of a project.
   *
   * @throws IOException if there are more than 200 000 entries
   */
  public static Listing of(Path root) throws IOException {
    Listing listing = new Listing();
    FolderScan.walk(
        root.toRealPath(),
        List.of(""),
        new FolderScan.Visitor() {
          @Override
          public boolean visit(Found entry) {
            return listing.add(entry);
          }

          @Override
          public void skipped(String path, String reason) {
            listing.leaveOut(path, reason);
          }
        });
    return listing.requireComplete(root);
  }

  /** Adds an entry. Returns false if it is left out, or if the listing is full. */
  public boolean add(Found entry) {
    String path = entry.path();
    String target = entry.target();
    if (FileNames.length(FileNames.name(path)) > 255) {
      return leaveOut(path, "has a name of more than 255 bytes");
    } else if (entry.stamp().type() == null) {
      return leaveOut(path, "is a pipe, a socket or a device");
    } else if (entry.size() > BlobId.SIZE_MAX) {
      return leaveOut(path, "has more than 512 GiB");
    } else if (target != null && !Tree.Entry.staysInside(path, target)) {
      return leaveOut(
          path, target.startsWith("/") ? "is a link to an absolute path" : LEADS_OUTSIDE);
    } else if (!reserve(target == null ? path : path + target)) {
      return false;
    }
    if (entry.stamp().isFile()) {
      files.add(entry);
    } else {
      others.add(
          target == null
              ? Tree.Entry.folder(path, entry.stamp().mode())
              : Tree.Entry.link(path, target));
    }
    return true;
  }

  /** Takes the room of one entry with this text. Returns false if the listing is full. */
  public boolean reserve(String text) {
    count++;
    encodedSize += FileNames.length(text) + 64;
    return isComplete();
  }

  /** Notes why a path is not listed, and returns false. */
  public boolean leaveOut(String path, String reason) {
    if (leftOut.size() < ENTRIES_MAX) {
      leftOut.put(path.isEmpty() ? "." : path, reason);
    }
    return false;
  }

  /** Whether there was room for all entries. */
  public boolean isComplete() {
    return count <= ENTRIES_MAX && encodedSize <= ENCODED_SIZE_MAX;
  }

  /**
   * Returns this listing.
   *
   * @throws IOException if it lacks entries because there were too many
   */
  public Listing requireComplete(Path root) throws IOException {
    if (!isComplete() || leftOut.containsValue(FolderScan.TOO_MANY)) {
      throw new IOException(
          "%s has too many files: the limit is %s. Name their folders in .grapevineignore, or pack them into an archive."
              .formatted(root, ENTRIES_MAX));
    }
    return this;
  }

  /**
   * Returns a listing in which the files of further folders follow these files.
   *
   * @param folders by the path that each gets; its parent is listed, and the path itself is not
   */
  public Listing plus(Map<String, Path> folders) throws IOException {
    Listing all = new Listing();
    all.files.addAll(files);
    all.others.addAll(others);
    all.leftOut.putAll(leftOut);
    for (Map.Entry<String, Path> folder : folders.entrySet()) {
      String top = folder.getKey();
      Listing inner = of(folder.getValue());
      all.others.add(Tree.Entry.folder(top));
      inner.others.forEach(entry -> all.others.add(entry.at(top + "/" + entry.path())));
      for (Found file : inner.files) {
        all.files.add(
            new Found(top + "/" + file.path(), file.root(), file.place(), file.stamp(), null));
      }
    }
    return all;
  }

  /** The size of each file in bytes, by its path. */
  public Map<String, Long> sizes() {
    Map<String, Long> sizes = new LinkedHashMap<>();
    files.forEach(file -> sizes.put(file.path(), file.size()));
    return sizes;
  }

  /** Bytes of all files. */
  public long size() {
    return files.stream().mapToLong(Found::size).sum();
  }

  /** Why a path is left out, such as "cannot be read". The content of a folder is not named. */
  public SortedMap<String, String> leftOut() {
    return Collections.unmodifiableSortedMap(leftOut);
  }

  public List<Found> files() {
    return Collections.unmodifiableList(files);
  }

  /** The folders and links. */
  public List<Tree.Entry> others() {
    return Collections.unmodifiableList(others);
  }
}
