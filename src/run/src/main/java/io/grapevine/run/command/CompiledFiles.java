package io.grapevine.run.command;

import io.grapevine.cli.client.Words;
import io.grapevine.files.FileNames;
import io.grapevine.files.Tree;
import io.grapevine.os.Platform;
import io.grapevine.run.folder.Listing;
import io.grapevine.run.folder.Project;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import tools.jackson.databind.JsonNode;

/**
 * Programs, libraries and object files among those that a run sends or brings back. They are of no
 * use on another platform, so the user is told when they cross to one.
 *
 * <p>This is a sample: only files with a telling name or mode are opened, and only {@value
 * #OPENED_MAX} of a folder tree, so that the cost of a run does not grow with its project.
 *
 * @param platforms by the paths of the files from the project's root
 */
record CompiledFiles(Map<String, Platform> platforms) {
  static final CompiledFiles NONE = new CompiledFiles(Map.of());

  private static final int OPENED_MAX = 100;

  /**
   * Finds them among the files that go.
   *
   * @param names of files that are opened even if the sample is full
   */
  static CompiledFiles among(RunSources.Source source, Set<String> names) throws IOException {
    Map<String, Platform> found = new TreeMap<>();
    int opened = 0;
    for (Listing.Found file : source.listing().files()) {
      if (FileHeader.mayBeCompiled(file.path(), file.mayBeExecutable())
          && (opened < OPENED_MAX
              || (opened < 2 * OPENED_MAX && names.contains(FileNames.name(file.path()))))) {
        opened++;
        FileHeader.of(file.root().resolve(FileNames.toPath(file.place())))
            .platform()
            .ifPresent(platform -> found.put(FileNames.join(source.base(), file.path()), platform));
      }
    }
    return new CompiledFiles(found);
  }

  /** Finds them among the files that a merge has written. */
  static CompiledFiles among(List<Tree.Change> changes, Project project) throws IOException {
    Map<String, Platform> found = new TreeMap<>();
    int opened = 0;
    for (Tree.Change change : changes) {
      Tree.Entry file = change.after();
      if (file != null
          && file.content() != null
          && FileHeader.mayBeCompiled(change.path(), file.isExecutable())
          && opened++ < OPENED_MAX) {
        FileHeader.of(project.root().resolve(FileNames.toPath(change.path())))
            .platform()
            .ifPresent(platform -> found.put(change.path(), platform));
      }
    }
    return new CompiledFiles(found);
  }

  static CompiledFiles of(JsonNode json) {
    Map<String, Platform> found = new TreeMap<>();
    json.forEachEntry(
        (path, pair) ->
            found.put(path, Platform.of(pair.path(0).asString(""), pair.path(1).asString(""))));
    return new CompiledFiles(found);
  }

  Map<String, List<String>> toJson() {
    Map<String, List<String>> json = new TreeMap<>();
    platforms.forEach((path, it) -> json.put(path, List.of(it.os(), it.arch())));
    return json;
  }

  CompiledFiles plus(CompiledFiles others) {
    Map<String, Platform> all = new TreeMap<>(platforms);
    all.putAll(others.platforms);
    return new CompiledFiles(all);
  }

  CompiledFiles filter(Predicate<Platform> isWanted) {
    Map<String, Platform> some = new TreeMap<>(platforms);
    some.values().removeIf(isWanted.negate());
    return new CompiledFiles(some);
  }

  /** The platforms for which there are files, each once. */
  List<Platform> distinct() {
    return platforms.values().stream().distinct().toList();
  }

  /** A line for each platform whose files a machine cannot use. */
  List<String> warnings(String machine, Platform there, Project project) {
    Map<String, List<String>> useless = new LinkedHashMap<>();
    for (Map.Entry<String, Platform> file : platforms.entrySet()) {
      if (!file.getValue().runsOn(there)) {
        useless
            .computeIfAbsent(file.getValue().toString(), _ -> new ArrayList<>())
            .add(FileNames.printable(project.fromHere(file.getKey())));
      }
    }
    List<String> lines = new ArrayList<>();
    for (Map.Entry<String, List<String>> files : useless.entrySet()) {
      lines.add(
          "built for %s, and of no use on %s: %s"
              .formatted(files.getKey(), machine, Words.some(files.getValue())));
    }
    return lines;
  }
}
