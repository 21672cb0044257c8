package io.grapevine.run.folder;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.grapevine.files.Tree;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * What the system says of a file without reading it. While the stamp is the same, so is the file.
 *
 * @param mode type and permissions
 * @param changed when the inode last changed, in nanoseconds; a program cannot set it
 */
public record FileStamp(int mode, long size, long modified, long changed, long inode, int links) {
  private static final int TYPE = 0170000;
  private static final int FILE = 0100000;
  private static final int FOLDER = 0040000;
  private static final int LINK = 0120000;

  /** Does not follow a link. Null if there is no such file. */
  public static @Nullable FileStamp of(Path path) throws IOException {
    try {
      Map<String, Object> found =
          Files.readAttributes(
              path, "unix:mode,size,lastModifiedTime,ctime,ino,nlink", NOFOLLOW_LINKS);
      return new FileStamp(
          (int) number(found, "mode"),
          number(found, "size"),
          number(found, "lastModifiedTime"),
          number(found, "ctime"),
          number(found, "ino"),
          (int) number(found, "nlink"));
    } catch (NoSuchFileException absent) {
      return null;
    }
  }

  private static long number(Map<String, Object> attributes, String name) {
    Object value = Objects.requireNonNull(attributes.get(name));
    return value instanceof FileTime time ? time.to(NANOSECONDS) : ((Number) value).longValue();
  }

  // The generated equals is slow in a JVM that has just started, and runs once for each file.
  @Override
  public boolean equals(Object other) {
    return other instanceof FileStamp it
        && changed == it.changed
        && modified == it.modified
        && size == it.size
        && inode == it.inode
        && mode == it.mode
        && links == it.links;
  }

  @Override
  public int hashCode() {
    return Long.hashCode(changed ^ inode);
  }

  /** Null for a FIFO, a socket or a device. */
  public Tree.@Nullable Type type() {
    return switch (mode & TYPE) {
      case FILE -> Tree.Type.FILE;
      case FOLDER -> Tree.Type.FOLDER;
      case LINK -> Tree.Type.LINK;
      default -> null;
    };
  }

  public boolean isFile() {
    return (mode & TYPE) == FILE;
  }

  public boolean isFolder() {
    return (mode & TYPE) == FOLDER;
  }

  /** Whether it has these permission bits. */
  public boolean hasMode(int permissions) {
    return (mode & 0777) == permissions;
  }

  /** Whether it has this modification time. */
  public boolean hasTime(long nanos) {
    return modified == nanos;
  }

  /** Whether its owner may read and write it, and enter it if it is a folder. */
  public boolean isUsable() {
    int needed = isFolder() ? 0700 : 0600;
    return (mode & needed) == needed;
  }

  /** Whether a further write would get a later time: the clock of a file system has steps. */
  public boolean isSettledAt(long millis) {
    long stepMillis = changed % 1_000_000_000 == 0 ? 2000 : 20;
    return millis - changed / 1_000_000 > stepMillis;
  }
}
