package io.grapevine.cli.slots;

import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Notices changes to the source files under the project's folder, and under the folders of modules
 * that are given as files. It polls, since that also works on mounted and remote disks.
 */
public final class SourceWatcher {
  private static final Duration MIN_INTERVAL = Duration.ofMillis(300);

  /** The pause is this many times as long as a walk, so a large folder cannot occupy a core. */
  private static final int PAUSE_FACTOR = 10;

  /** Hidden folders, libraries, caches, and the folders of attempts. */
  private static final Pattern SKIPPED =
      Pattern.compile("\\..*|site-packages|node_modules|__pycache__|grapevine-job-\\d+");

  private final TaskProgram program;
  private Map<Path, List<Object>> known;

  /** Records the files as they are now. */
  public SourceWatcher(TaskProgram program) {
    this.program = program;
    this.known = walk();
  }

  /** Runs the action after each change, until the thread is interrupted. */
  public void watch(Runnable action) {
    try {
      while (true) {
        long began = System.nanoTime();
        if (hasChanged()) {
          action.run();
        }
        Thread.sleep(MIN_INTERVAL.plusNanos(PAUSE_FACTOR * (System.nanoTime() - began)));
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  boolean hasChanged() {
    Map<Path, List<Object>> before = known;
    known = walk();
    return !known.equals(before);
  }

  private Map<Path, List<Object>> walk() {
    Map<Path, List<Object>> found = new HashMap<>();
    Stream.concat(Stream.of(program.folder()), program.files().stream().map(Path::getParent))
        .distinct()
        .forEach(root -> walk(root, found));
    return found;
  }

  private void walk(Path root, Map<Path, List<Object>> found) {
    var visitor =
        new SimpleFileVisitor<Path>() {
          @Override
          public FileVisitResult preVisitDirectory(Path folder, BasicFileAttributes about) {
            return !folder.equals(root) && SKIPPED.matcher(folder.toFile().getName()).matches()
                ? FileVisitResult.SKIP_SUBTREE
                : FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes about) {
            if (program.isSource(file.toString())) {
              found.put(file, List.of(about.lastModifiedTime(), about.size()));
            }
            return FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFileFailed(Path file, IOException unreadable) {
            return FileVisitResult.CONTINUE;
          }
        };
    try {
      Files.walkFileTree(root.toRealPath(), visitor);
    } catch (IOException _) {
      // The folder is being changed, which the next walk will show.
    }
  }
}
