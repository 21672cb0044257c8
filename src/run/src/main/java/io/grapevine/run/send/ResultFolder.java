package io.grapevine.run.send;

import io.grapevine.coordination.machine.Disk;
import io.grapevine.files.FileNames;
import io.grapevine.run.rules.Project;
import io.grapevine.run.rules.Selection;
import io.grapevine.run.store.User;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/**
 * The folder {@code run-10/}, which has the table and the logs of a sweep and the files that
 * several items wrote, or the files of a run that moved git's HEAD. A marker in it keeps it from
 * going along with later runs, unless they name it.
 */
public final class ResultFolder {
  private ResultFolder() {}

  /** Creates and marks a folder of results, unless it is there. */
  public static void create(Path folder, User user) throws IOException {
    removeLink(folder);
    if (!Files.isDirectory(folder)) {
      user.applyUmask(Disk.createDirectories(folder));
    }
    mark(folder, user);
  }

  /** The results of another run can have a link with this name, which leads to the user's files. */
  public static void removeLink(Path path) throws IOException {
    if (Files.isSymbolicLink(path)) {
      Files.delete(path);
    }
  }

  /** Marks a folder of results, if it exists. */
  public static void mark(Path folder, User user) throws IOException {
    Path marker = folder.resolve(Selection.RESULTS_MARKER);
    if (Files.isDirectory(folder, LinkOption.NOFOLLOW_LINKS) && Files.notExists(marker)) {
      Disk.replace(marker, new byte[0]);
      user.applyUmask(marker);
    }
  }

  /** Removes the marker, so that an undo can remove the folder. Returns whether there was one. */
  public static boolean unmark(Path folder) throws IOException {
    return Files.isDirectory(folder, LinkOption.NOFOLLOW_LINKS)
        && Files.deleteIfExists(folder.resolve(Selection.RESULTS_MARKER));
  }

  /**
   * Tells whether a run names a folder of results: it starts there, or one of its words has the
   * folder's name or a wildcard such as {@code run-*}.
   *
   * @param words the arguments and the items
   */
  static Predicate<String> namedBy(Project project, List<String> words) {
    List<String> candidates = words.stream().filter(word -> word.contains("run-")).toList();
    return path -> {
      String name = Pattern.quote(FileNames.name(path));
      Pattern mention = Pattern.compile("(?<![\\w-])(" + name + "(?![\\w-])|run-\\d*[*?\\[{$])");
      return (project.directory() + "/").startsWith(path + "/")
          || candidates.stream().anyMatch(word -> mention.matcher(word).find());
    };
  }
}
