package io.grapevine.files;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import io.grapevine.coordination.machine.Disk;
import io.grapevine.coordination.machine.DiskException;
import io.grapevine.os.OperatingSystem;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The call syncfs(2) of Linux, which writes all changes of one file system to its disk. */
@SuppressWarnings("restricted") // the manifest of the jar allows native access
final class Syncfs {
  /**
   * The file systems on which syncfs is trusted. On others, such as FUSE, it may return before the
   * data is durable.
   */
  private static final Set<String> TYPES = Set.of("ext4", "xfs", "btrfs", "f2fs", "overlay");

  private static final int O_RDONLY_CLOEXEC = 0x80000;

  private Syncfs() {}

  /** Holds the native functions, which are linked lazily because that is slow. */
  private static final class C {
    static final MethodHandle OPEN =
        link(
            "open",
            FunctionDescriptor.of(JAVA_INT, ADDRESS, JAVA_INT),
            Linker.Option.firstVariadicArg(2));
    static final MethodHandle SYNCFS = link("syncfs", FunctionDescriptor.of(JAVA_INT, JAVA_INT));
    static final MethodHandle CLOSE = link("close", FunctionDescriptor.of(JAVA_INT, JAVA_INT));

    static MethodHandle link(String name, FunctionDescriptor type, Linker.Option... options) {
      Linker linker = Linker.nativeLinker();
      return linker.downcallHandle(linker.defaultLookup().findOrThrow(name), type, options);
    }
  }

  /**
   * Returns one directory on each file system that holds these paths, or an empty list if syncfs
   * cannot be used for all of them.
   */
  static List<Path> oneOfEach(Collection<Path> paths) throws IOException {
    if (!OperatingSystem.LINUX.isCurrent()
        || !reportsErrors(System.getProperty("os.version", ""))
        || !Syncfs.class.getModule().isNativeAccessEnabled()) {
      return List.of();
    }
    Set<Path> directories = new HashSet<>();
    for (Path path : paths) {
      if (!path.getFileSystem().equals(FileSystems.getDefault())) {
        return List.of();
      }
      // Use directories, because on overlayfs only they report the device number of the mount.
      BasicFileAttributes own =
          Files.readAttributes(path, BasicFileAttributes.class, NOFOLLOW_LINKS);
      Path real = own.isSymbolicLink() ? path.toRealPath() : path;
      boolean isDirectory = own.isSymbolicLink() ? Files.isDirectory(real) : own.isDirectory();
      directories.add(isDirectory ? real : Disk.parent(real));
    }
    Map<Object, Path> byDevice = new HashMap<>();
    for (Path directory : directories) {
      byDevice.merge(Files.getAttribute(directory, "unix:dev"), directory, Syncfs::shorter);
    }
    return byDevice.values().stream().allMatch(Syncfs::fits)
        ? List.copyOf(byDevice.values())
        : List.of();
  }

  private static Path shorter(Path one, Path other) {
    return other.getNameCount() < one.getNameCount() ? other : one;
  }

  private static boolean fits(Path directory) {
    try {
      // Require ASCII, because the bytes of other names depend on the locale.
      return directory.toString().chars().allMatch(letter -> letter < 128)
          && TYPES.contains(Files.getFileStore(directory).type());
    } catch (IOException noMountFound) {
      return false;
    }
  }

  /** Whether this kernel's syncfs reports write errors, which it does since Linux 5.8. */
  static boolean reportsErrors(String kernel) {
    Matcher version = Pattern.compile("(\\d{1,4})\\.(\\d{1,3})").matcher(kernel);
    return version.lookingAt()
        && Integer.parseInt(version.group(1)) * 1000 + Integer.parseInt(version.group(2)) >= 5008;
  }

  /** Syncs the file system of a directory. */
  static void sync(Path directory) throws IOException {
    boolean isSynced;
    try (Arena memory = Arena.ofConfined()) {
      MemorySegment name = memory.allocateFrom(directory.toString());
      int descriptor = (int) C.OPEN.invokeExact(name, O_RDONLY_CLOEXEC);
      isSynced = descriptor >= 0 && (int) C.SYNCFS.invokeExact(descriptor) == 0;
      int _ = descriptor < 0 ? 0 : (int) C.CLOSE.invokeExact(descriptor);
    } catch (Throwable notLinked) {
      throw new IOException("The function syncfs cannot be called.", notLinked);
    }
    if (!isSynced) {
      throw new DiskException(directory, "it is full, or could not write a file");
    }
  }
}
