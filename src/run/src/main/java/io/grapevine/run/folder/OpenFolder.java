package io.grapevine.run.folder;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.SPARSE;
import static java.nio.file.StandardOpenOption.WRITE;

import io.grapevine.coordination.machine.Disk;
import io.grapevine.files.FileNames;
import io.grapevine.files.Tree;
import io.grapevine.os.OperatingSystem;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.AtomicMoveNotSupportedException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NotDirectoryException;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.SecureDirectoryStream;
import java.nio.file.attribute.BasicFileAttributeView;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.Iterator;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A folder below a root that was reached without passing a link. Its files are opened, moved and
 * deleted relative to its descriptor, so a command that swaps a folder for a link leads nothing
 * outside. Where Java has no such calls, each step is checked before it is taken.
 */
public final class OpenFolder implements Closeable {
  /** Begins the names of drafts. */
  public static final String TEMPORARY = ".grapevine-";

  private final Path root;
  private final Path path;
  private final DirectoryStream<Path> stream;

  private OpenFolder(Path root, Path path, DirectoryStream<Path> stream) {
    this.root = root;
    this.path = path;
    this.stream = stream;
  }

  @SuppressWarnings("StreamResourceLeak") // The caller closes it.
  private static OpenFolder at(Path root, Path path) throws IOException {
    return new OpenFolder(root, path, Files.newDirectoryStream(path));
  }

  /**
   * Opens a folder below a root, one name at a time.
   *
   * @param folder a path of a tree; empty for the root
   */
  public static OpenFolder of(Path root, String folder) throws IOException {
    OpenFolder open = at(root, root);
    for (String name : folder.isEmpty() ? new String[0] : folder.split("/", -1)) {
      try (OpenFolder parent = open) {
        open = parent.enter(name);
      }
    }
    return open;
  }

  /** Whether a system can have the name of an entry. macOS, for example, takes only valid UTF-8. */
  public static boolean isPossible(OperatingSystem system, Tree.Entry entry) {
    return system == OperatingSystem.LINUX
        || FileNames.isPossibleOn(system, FileNames.name(entry.path()));
  }

  public OpenFolder enter(String name) throws IOException {
    Path child = FileNames.toPath(name);
    if (stream instanceof SecureDirectoryStream<Path> secure) {
      return new OpenFolder(
          root, path.resolve(child), secure.newDirectoryStream(child, NOFOLLOW_LINKS));
    }
    FileStamp stamp = stamp(name);
    if (stamp == null || !stamp.isFolder()) {
      throw new NotDirectoryException(name);
    }
    return at(root, path.resolve(child));
  }

  public Path path() {
    return path;
  }

  /** Can be called once. The names are never all in memory. */
  public void forEachName(Parallel.Task<String> task) throws IOException {
    try {
      for (Path entry : stream) {
        Parallel.checkInterrupt();
        task.run(FileNames.of(Objects.requireNonNull(entry.getFileName())));
      }
    } catch (DirectoryIteratorException failed) {
      throw failed.getCause();
    }
  }

  /** Goes by path, so it may describe a file outside. No content is read by it. */
  public @Nullable FileStamp stamp(String name) throws IOException {
    return FileStamp.of(path.resolve(FileNames.toPath(name)));
  }

  /** The names in the folder, up to a limit. Call this or {@link #forEachName} once. */
  Set<String> names(int most) throws IOException {
    Set<String> names = new HashSet<>();
    try {
      for (Iterator<Path> all = stream.iterator(); names.size() < most && all.hasNext(); ) {
        names.add(FileNames.of(Objects.requireNonNull(all.next().getFileName())));
      }
    } catch (DirectoryIteratorException failed) {
      throw failed.getCause();
    }
    return names;
  }

  /** The text of a symlink. */
  public String target(String link) throws IOException {
    return Symlinks.read(path.resolve(FileNames.toPath(link)));
  }

  public FileChannel read(String name) throws IOException {
    return open(name, Set.of(READ, NOFOLLOW_LINKS));
  }

  public FileChannel update(String name) throws IOException {
    return open(name, Set.of(READ, WRITE, NOFOLLOW_LINKS));
  }

  /** The umask applies. */
  public FileChannel create(String name, boolean isExecutable) throws IOException {
    Set<OpenOption> options = Set.of(CREATE_NEW, WRITE, NOFOLLOW_LINKS);
    return isExecutable
        ? open(
            name,
            options,
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwxrwxrwx")))
        : open(name, options);
  }

  /** Only the owner can read it, until it gets its mode. */
  public FileChannel createPrivate(String name) throws IOException {
    Set<OpenOption> options = Set.of(CREATE_NEW, WRITE, SPARSE, NOFOLLOW_LINKS);
    return open(
        name,
        options,
        PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
  }

  private FileChannel open(String name, Set<OpenOption> options, FileAttribute<?>... mode)
      throws IOException {
    Path file = FileNames.toPath(name);
    return stream instanceof SecureDirectoryStream<Path> secure
        ? (FileChannel) secure.newByteChannel(file, options, mode)
        : FileChannel.open(path.resolve(file), options, mode);
  }

  public void setModified(String name, long nanos) throws IOException {
    Path file = FileNames.toPath(name);
    Class<BasicFileAttributeView> basic = BasicFileAttributeView.class;
    BasicFileAttributeView view =
        stream instanceof SecureDirectoryStream<Path> secure
            ? secure.getFileAttributeView(file, basic, NOFOLLOW_LINKS)
            : Files.getFileAttributeView(path.resolve(file), basic, NOFOLLOW_LINKS);
    view.setTimes(FileTime.from(nanos, TimeUnit.NANOSECONDS), null, null);
  }

  /** Sets the permission bits, whatever the umask. */
  public void setMode(String name, int mode) throws IOException {
    Path file = FileNames.toPath(name);
    Class<PosixFileAttributeView> posix = PosixFileAttributeView.class;
    PosixFileAttributeView view =
        stream instanceof SecureDirectoryStream<Path> secure
            ? secure.getFileAttributeView(file, posix, NOFOLLOW_LINKS)
            : Files.getFileAttributeView(path.resolve(file), posix, NOFOLLOW_LINKS);
    char[] letters = "rwxrwxrwx".toCharArray();
    for (int i = 0; i < letters.length; i++) {
      letters[i] = (mode & (0400 >> i)) == 0 ? '-' : letters[i];
    }
    view.setPermissions(PosixFilePermissions.fromString(new String(letters)));
  }

  /**
   * Creates a link, or a folder if there is no target. Java creates these only by path. The one
   * path that a command cannot change is the root, so they are created there and moved.
   */
  public void createLinkOrFolder(String name, @Nullable String target) throws IOException {
    String temporary = temporaryName();
    createAt(root.resolve(temporary), target);
    try (OpenFolder top = of(root, "")) {
      top.move(temporary, this, name);
    } catch (AtomicMoveNotSupportedException mounted) {
      createAt(path.resolve(FileNames.toPath(name)), target);
    } finally {
      Files.deleteIfExists(root.resolve(temporary));
    }
  }

  private static void createAt(Path place, @Nullable String target) throws IOException {
    if (target == null) {
      Files.createDirectory(place);
    } else {
      Symlinks.create(place, target);
    }
  }

  public static String temporaryName() {
    return TEMPORARY + Long.toHexString(ThreadLocalRandom.current().nextLong());
  }

  /** Replaces a file or a link with the new name. */
  public void move(String name, OpenFolder to, String newName) throws IOException {
    Path from = FileNames.toPath(name);
    Path place = FileNames.toPath(newName);
    if (stream instanceof SecureDirectoryStream<Path> secure
        && to.stream instanceof SecureDirectoryStream<Path> other) {
      secure.move(from, other, place);
    } else {
      Disk.rename(path.resolve(from), to.path.resolve(place));
    }
  }

  /** Deletes a file, a link, or a folder with all that is in it. */
  public void delete(String name) throws IOException {
    Deque<String> folders = new ArrayDeque<>();
    deleteOrMoveUp(name, folders);
    // Each folder is moved to the root before it is emptied, so depth costs nothing.
    while (!folders.isEmpty()) {
      String next = folders.pop();
      try (OpenFolder folder = of(root, next)) {
        folder.forEachName(child -> folder.deleteOrMoveUp(child, folders));
      }
      Disk.delete(root.resolve(next));
    }
  }

  private void deleteOrMoveUp(String name, Deque<String> folders) throws IOException {
    FileStamp stamp = stamp(name);
    Path file = FileNames.toPath(name);
    if (stamp == null) {
      return;
    }
    if (stamp.isFolder()) {
      makeUsable(path.resolve(file));
      folders.push(temporaryName());
      try (OpenFolder top = of(root, "")) {
        move(name, top, folders.getFirst());
      }
    } else if (stream instanceof SecureDirectoryStream<Path> secure) {
      secure.deleteFile(file);
    } else {
      Disk.delete(path.resolve(file));
    }
  }

  /**
   * Gives the owner all rights to a folder, if it is one. It goes by path, since a folder without
   * permissions cannot be opened.
   */
  public static void makeUsable(Path folder) throws IOException {
    FileStamp stamp = FileStamp.of(folder);
    if (stamp != null && stamp.isFolder() && !stamp.isUsable()) {
      Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwx------"));
    }
  }

  @Override
  public void close() throws IOException {
    stream.close();
  }
}
