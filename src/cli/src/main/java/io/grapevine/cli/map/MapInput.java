package io.grapevine.cli.map;

import static io.grapevine.files.FileLayout.normalizedName;
import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import io.grapevine.cli.common.Terminal;
import java.io.File;
import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * One input file of the {@code map} command.
 *
 * @param name the relative path of the file, such as {@code talks/a.wav}
 * @param stem the relative path of its result without an extension, such as {@code talks/a}
 * @param folderName the relative path of its result if that is a folder
 */
record MapInput(Path file, long size, String name, String stem, String folderName) {
  private static final Pattern SUFFIX = Pattern.compile("(?<=[^/])\\.[^./\\s]+\\z");

  /** The names that Unix or Windows hides. */
  private static final Pattern HIDDEN = Pattern.compile("(?is)\\..*|thumbs\\.db|desktop\\.ini");

  /**
   * Recursively lists the files under the given paths, keyed by relative path.
   *
   * @throws IllegalArgumentException if a path does not exist, there are no files, or the results
   *     would collide with each other or with the inputs
   */
  static SortedMap<String, Path> find(List<Path> paths, Path output, Terminal terminal)
      throws IOException {
    Path realOutput = realPathOf(output);
    SortedMap<String, Path> files = new TreeMap<>();
    for (Path path : paths) {
      require(Files.exists(path), path + " does not exist. Specify folders or files.");
      Path root = path.toRealPath();
      require(
          !root.startsWith(realOutput) && !realOutput.startsWith(root),
          "The results in %s would mix with the input %s. Save them elsewhere."
              .formatted(output, path.normalize()));
      Path prefix =
          paths.size() == 1 && Files.isDirectory(root)
              ? Path.of("")
              : nameOf(path.normalize(), terminal.folder());
      for (Path file : filesIn(root, terminal)) {
        // Undecodable names could be indistinguishable, so they are percent-encoded.
        String name =
            isDecodable(file)
                ? prefix.resolve(root.relativize(file)).toString().replace(File.separatorChar, '/')
                : file.toUri().getRawPath();
        Path other = requireNonNullElse(files.put(name, file), file);
        require(
            other.equals(file),
            "%s and %s would get the same result file. Run the command in a common parent folder."
                .formatted(other, file));
      }
    }
    require(
        !files.isEmpty(), "There are no files to process. Specify a folder that contains files.");
    return files;
  }

  /** Whether the path is valid in the locale's character encoding. */
  static boolean isDecodable(Path file) {
    try {
      return Path.of(file.toString()).equals(file);
    } catch (InvalidPathException _) {
      return false;
    }
  }

  private static Path nameOf(Path path, Path workingDirectory) {
    return path.startsWith(workingDirectory)
        ? workingDirectory.relativize(path)
        : path.getFileName();
  }

  private static Path realPathOf(Path path) throws IOException {
    return Files.exists(path)
        ? path.toRealPath()
        : realPathOf(requireNonNull(path.getParent())).resolve(path.getFileName()).normalize();
  }

  private static List<Path> filesIn(Path root, Terminal terminal) throws IOException {
    List<Path> found = new ArrayList<>();
    Predicate<Path> isHidden =
        it -> !it.equals(root) && HIDDEN.matcher(it.toFile().getName()).matches();
    var visitor =
        new SimpleFileVisitor<Path>() {
          @Override
          public FileVisitResult preVisitDirectory(Path folder, BasicFileAttributes attributes) {
            return isHidden.test(folder) || isDataOfPeer(folder, terminal)
                ? FileVisitResult.SKIP_SUBTREE
                : FileVisitResult.CONTINUE;
          }

          // Links, special files and unreadable folders are listed too. Each then fails as a single
          // input, without aborting the others.
          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
            return add(file);
          }

          @Override
          public FileVisitResult visitFileFailed(Path file, IOException failure) {
            return add(file);
          }

          private FileVisitResult add(Path file) {
            if (!isHidden.test(file)) {
              found.add(file);
            }
            return FileVisitResult.CONTINUE;
          }
        };
    // A glob such as data/* matches the peer's key files and grapevine-* folders, which must be
    // skipped. Other subfolders, such as data/videos, may belong to the user and are not skipped.
    boolean mayBeOfPeer =
        !Files.isDirectory(root) || root.toFile().getName().startsWith("grapevine-");
    if (!mayBeOfPeer || !isDataOfPeer(root.resolveSibling(""), terminal)) {
      Files.walkFileTree(root, visitor);
    }
    return found;
  }

  private static boolean isDataOfPeer(Path folder, Terminal terminal) {
    boolean isData =
        Stream.of("peer.key", "network.keys", "grapevine.db")
            .map(folder::resolve)
            .anyMatch(Files::exists);
    if (isData) {
      terminal.note(folder + " was skipped, because it contains a peer's keys or store.");
    }
    return isData;
  }

  /**
   * Chooses the result name for each file. The input's extension is retained if the result would
   * otherwise collide with that of another input, including inputs from earlier runs.
   */
  static List<MapInput> of(SortedMap<String, Path> files, MapJournal journal) {
    Stream<String> earlier = journal.all().stream().map(MapJournal.Entry::input);
    Map<String, Integer> uses = new HashMap<>();
    Set<String> folders = new HashSet<>();
    for (String name : Stream.concat(files.keySet().stream(), earlier).distinct().toList()) {
      uses.merge(normalizedName(withoutSuffix(name)), 1, Integer::sum);
      for (int end = name.lastIndexOf('/'); end > 0; end = name.lastIndexOf('/', end - 1)) {
        folders.add(normalizedName(name.substring(0, end)));
      }
    }
    List<MapInput> inputs = new ArrayList<>();
    files.forEach(
        (name, file) -> {
          // Reuse the name of a result that was saved without the input's extension. Otherwise the
          // old file would be left behind with stale content.
          boolean hasShortName =
              journal.find(name).stream()
                  .flatMap(it -> it.written().keySet().stream())
                  .anyMatch(
                      it ->
                          !it.equals(name)
                              && !it.startsWith(name + ".")
                              && !it.startsWith(name + "/"));
          boolean isShared =
              !hasShortName && uses.getOrDefault(normalizedName(withoutSuffix(name)), 0) > 1;
          String stem = isShared ? name : withoutSuffix(name);
          inputs.add(
              new MapInput(
                  file,
                  file.toFile().length(),
                  name,
                  stem,
                  folders.contains(normalizedName(stem)) ? name : stem));
        });
    return inputs;
  }

  /**
   * Returns the result's path for the given extension. With no extension, the full input name is
   * used, so that access.log.1 does not become access.log. An extension is never doubled, so
   * data.csv.gz may become data.csv.
   */
  String resultWith(String suffix) {
    return suffix.isEmpty() ? name : stem.endsWith(suffix) ? stem : stem + suffix;
  }

  static String withoutSuffix(String name) {
    return SUFFIX.matcher(name).replaceFirst("");
  }

  private static void require(boolean condition, String mistake) {
    if (!condition) {
      throw new IllegalArgumentException(mistake);
    }
  }
}
