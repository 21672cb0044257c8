package io.grapevine.run.folder;

import io.grapevine.files.FileNames;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.ValueLayout;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Reads and creates symlinks with exactly their text, which Java's paths would tidy up. */
public final class Symlinks {
  private Symlinks() {}

  /** The text of a symlink, with its bytes kept as {@link FileNames} keeps them. */
  public static String read(Path link) throws IOException {
    Path target = Files.readSymbolicLink(link);
    // The plain text has all slashes, and only FileNames has all bytes of the names between them.
    Iterator<String> names = List.of(FileNames.of(target).split("/+", -1)).iterator();
    return Stream.of(target.toString().split("/", -1))
        .map(name -> name.isEmpty() ? name : names.next())
        .collect(Collectors.joining("/"));
  }

  /**
   * Creates a symlink.
   *
   * @param link an absolute path
   */
  public static void create(Path link, String text) throws IOException {
    if (!text.endsWith("/") && !text.contains("//")) {
      Files.createSymbolicLink(link, FileNames.toPath(text));
    } else if (symlink(text, "/" + FileNames.of(link)) != 0) {
      throw new FileSystemException(link.toString(), null, "the symlink cannot be created");
    }
  }

  /** Calls symlink(2), since no {@link Path} can be made with a trailing or a doubled slash. */
  @SuppressWarnings("restricted") // The manifest of the jar allows native access.
  private static int symlink(String text, String link) {
    Linker linker = Linker.nativeLinker();
    try (Arena arena = Arena.ofConfined()) {
      return (int)
          linker
              .downcallHandle(
                  linker.defaultLookup().findOrThrow("symlink"),
                  FunctionDescriptor.of(
                      ValueLayout.JAVA_INT, ValueLayout.ADDRESS, ValueLayout.ADDRESS))
              .invokeExact(
                  arena.allocateFrom(ValueLayout.JAVA_BYTE, FileNames.toBytes(text + "\0")),
                  arena.allocateFrom(ValueLayout.JAVA_BYTE, FileNames.toBytes(link + "\0")));
    } catch (Throwable impossible) {
      throw new AssertionError(impossible);
    }
  }
}
