package io.grapevine.run.workspace;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.files.FileNames;
import io.grapevine.run.folder.ChangeWatch;
import io.grapevine.run.system.Linux;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Change notification by inotify(7), with one instance for each workspace. For one thread at a
 * time.
 *
 * <p>Java's {@code WatchService} cannot do this. It delivers events on a thread of its own, so one
 * never knows that all have arrived; it misses writes through a memory mapping, which show only as
 * {@code IN_CLOSE_WRITE}; and it watches only directories, which learn nothing of a write through a
 * hard link elsewhere. Here each file has a watch on its inode.
 *
 * <p>A watch takes about 1 kB of the kernel's memory and counts against a limit that the owner's
 * editor needs too. All instances together take at most half of that limit.
 */
public final class Inotify implements ChangeWatch {
  /** A smaller folder is walked in about a millisecond. */
  public static final int ENTRIES_MIN = 200;

  /** A user has 128 by default. */
  private static final int INSTANCES_MAX = 32;

  private static final int WATCHES_MAX = watchesOfUser() / 2;

  private static final int IN_MODIFY = 0x2;
  private static final int IN_ATTRIB = 0x4;
  private static final int IN_CLOSE_WRITE = 0x8;
  private static final int IN_MOVE = 0xc0;
  private static final int IN_CREATE = 0x100;
  private static final int IN_DELETE = 0x200;
  private static final int IN_UNMOUNT = 0x2000;
  private static final int IN_Q_OVERFLOW = 0x4000;
  private static final int IN_IGNORED = 0x8000;
  private static final int IN_DONT_FOLLOW = 0x2000000;
  private static final long IN_ONESHOT = 0x80000000L;
  private static final int IN_NONBLOCK_CLOEXEC = 0x80800;
  private static final long OF_FILE = IN_MODIFY | IN_ATTRIB | IN_CLOSE_WRITE | IN_ONESHOT;
  private static final long OF_FOLDER = IN_CREATE | IN_DELETE | IN_MOVE | IN_ATTRIB;

  /** The bytes of a {@code struct inotify_event} before its name. */
  private static final int EVENT_SIZE = 16;

  private static final int BUFFER_SIZE = 64 << 10;

  private static int instances;
  private static int watches;

  private final int descriptor;
  private final String root;
  private final MemorySegment buffer = Arena.ofAuto().allocate(BUFFER_SIZE, 8);
  private final Map<Integer, String> paths = new HashMap<>();
  private int reserved;

  private Inotify(int descriptor, Path root, int reserved) {
    this.descriptor = descriptor;
    this.root = FileNames.fromBytes(root.toString().getBytes(UTF_8));
    this.reserved = reserved;
  }

  private static int watchesOfUser() {
    try {
      Path limit = Path.of("/proc/sys/fs/inotify/max_user_watches");
      return Linux.IS_HERE ? Integer.parseInt(Files.readAllLines(limit).getFirst().strip()) : 0;
    } catch (IOException | NumberFormatException unknown) {
      return 0;
    }
  }

  /** A {@link ChangeWatch.Source}: empty if the folder is small, or the limits are reached. */
  static Optional<ChangeWatch> open(Path root, int entries) {
    return entries < ENTRIES_MIN ? Optional.empty() : openAtAnySize(root, entries);
  }

  /** As {@link #open}, but small folders may have half of the instances. */
  static Optional<ChangeWatch> openAtAnySize(Path root, int entries) {
    if (!Linux.IS_HERE
        || (entries < ENTRIES_MIN && !hasInstancesToSpare())
        || !reserve(1, entries)) {
      return Optional.empty();
    }
    int descriptor = Linux.call("inotify_init1", IN_NONBLOCK_CLOEXEC);
    if (descriptor < 0) {
      release(entries);
      return Optional.empty();
    }
    return Optional.of(new Inotify(descriptor, root, entries));
  }

  private static synchronized boolean hasInstancesToSpare() {
    return instances < INSTANCES_MAX / 2;
  }

  private static synchronized boolean reserve(int moreInstances, int moreWatches) {
    if (instances + moreInstances > INSTANCES_MAX || watches + moreWatches > WATCHES_MAX) {
      return false;
    }
    instances += moreInstances;
    watches += moreWatches;
    return true;
  }

  private static synchronized void release(int reservedWatches) {
    instances--;
    watches -= reservedWatches;
  }

  @Override
  public boolean add(String path, boolean isFolder) {
    if (paths.size() >= reserved) {
      if (!reserve(0, ENTRIES_MIN)) {
        return false;
      }
      reserved += ENTRIES_MIN;
    }
    byte[] name = FileNames.toBytes(root + "/" + path + "\0");
    MemorySegment.copy(name, 0, buffer, JAVA_BYTE, 0, name.length);
    long mask = (isFolder ? OF_FOLDER : OF_FILE) | IN_DONT_FOLLOW;
    int watch = Linux.call("inotify_add_watch", descriptor, buffer.address(), mask);
    if (watch >= 0) {
      paths.put(watch, path);
    }
    return watch >= 0;
  }

  @Override
  public Set<String> drain() {
    Set<String> changed = new HashSet<>();
    for (int size; (size = Linux.call("read", descriptor, buffer.address(), BUFFER_SIZE)) > 0; ) {
      for (int at = 0; at < size; at += EVENT_SIZE + buffer.get(JAVA_INT, at + 12L)) {
        int watch = buffer.get(JAVA_INT, at);
        int mask = buffer.get(JAVA_INT, at + 4L);
        String path = (mask & IN_IGNORED) == 0 ? paths.get(watch) : paths.remove(watch);
        if ((mask & (IN_Q_OVERFLOW | IN_UNMOUNT)) != 0) {
          changed.add("");
        } else if (path != null) {
          String name = nameAt(at);
          changed.add(name.isEmpty() ? path : FileNames.join(path, name));
        }
      }
    }
    return changed;
  }

  /** The name of an event is padded with zeros. */
  private String nameAt(int event) {
    long start = (long) event + EVENT_SIZE;
    int length = buffer.get(JAVA_INT, event + 12L);
    while (length > 0 && buffer.get(JAVA_BYTE, start + length - 1) == 0) {
      length--;
    }
    return FileNames.fromBytes(buffer.asSlice(start, length).toArray(JAVA_BYTE));
  }

  @Override
  public void close() {
    Linux.call("close", descriptor);
    release(reserved);
  }
}
