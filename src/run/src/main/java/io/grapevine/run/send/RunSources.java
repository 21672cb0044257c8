package io.grapevine.run.send;

import io.grapevine.cli.client.CommandException;
import io.grapevine.cli.client.JsonLines;
import io.grapevine.cli.client.Terminal;
import io.grapevine.cli.client.UsageException;
import io.grapevine.cli.client.Words;
import io.grapevine.files.FileNames;
import io.grapevine.run.folder.FolderScan;
import io.grapevine.run.folder.Listing;
import io.grapevine.run.git.TrackedFiles;
import io.grapevine.run.rules.FileRules;
import io.grapevine.run.rules.Project;
import io.grapevine.run.rules.Selection;
import io.grapevine.run.rules.SendMemory;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/** What a run would send: one scan of its project and of each path of {@code --with}. */
public final class RunSources {
  /**
   * A path of {@code --with}.
   *
   * @param written as the user wrote it
   * @param path absolute; its symlinks are not resolved
   * @param place where it arrives, relative to the project's root
   */
  public record With(String written, Path path, String place) {}

  /**
   * The files of the project, or of a path of {@code --with}.
   *
   * @param real where they are on this machine
   * @param place where that folder or file arrives; empty for the project
   * @param base the folder of the project to which the paths of the listing are relative
   */
  public record Source(
      Path real, String place, String base, Selection selection, Listing listing) {}

  private final long scannedNanos = TimeUnit.MILLISECONDS.toNanos(System.currentTimeMillis());
  private final Project project;
  private final List<Path> ownFolders;
  private final Function<Path, TrackedFiles> git;
  private final SendMemory memory;
  private final List<Source> sources = new ArrayList<>();

  /**
   * Scans the files.
   *
   * @param ownFolders real paths that have the keys of a peer or the records of runs
   * @param unreported further paths of the project that stay here without a word
   * @param words the arguments and items of the run, which can name a folder of results
   * @param git tells what git tracks below a real path
   * @throws CommandException if a path of {@code --with} must not leave this machine
   */
  RunSources(
      Project project,
      List<With> with,
      List<Path> ownFolders,
      List<String> unreported,
      List<String> words,
      Function<Path, TrackedFiles> git,
      SendMemory memory)
      throws IOException {
    this.project = project;
    this.ownFolders = ownFolders;
    this.git = git;
    this.memory = memory;
    Map<String, String> excluded = ownPaths(project.root(), ownFolders);
    unreported.forEach(path -> excluded.put(path, ""));
    for (With one : with) {
      requireSendable(one, with);
      excluded.put(one.place(), "");
    }
    Selection selection =
        new Selection(project.root(), git.apply(project.root()), excluded, memory)
            .withResultsOnly(ResultFolder.namedBy(project, words));
    sources.add(new Source(project.root(), "", "", selection, selection.list()));
    for (With one : with) {
      sources.add(scan(one));
    }
  }

  /**
   * Finds the places of the paths of {@code --with}. A path in the project keeps its place, and any
   * other arrives under its own name where the command starts. A folder of the project that has the
   * start directory in it is dropped, since it goes anyway.
   */
  static List<With> with(Project project, List<String> texts) throws IOException {
    List<With> with = new ArrayList<>();
    for (String text : texts) {
      Path path = project.resolve(text);
      Path parent = path.getParent();
      if (parent == null) {
        throw new UsageException("--with %s is the whole disk. Name a folder.".formatted(text));
      }
      String name = FileNames.of(parent.relativize(path));
      Path realParent = Files.exists(parent) ? parent.toRealPath() : parent;
      Optional<String> inside =
          realParent.startsWith(project.root())
              ? Optional.of(
                  FileNames.join(FileNames.of(project.root().relativize(realParent)), name))
              : project.fromRoot(text);
      String place = inside.orElse(FileNames.join(project.directory(), name));
      if (!place.isEmpty() && !(project.directory() + "/").startsWith(place + "/")) {
        with.add(new With(text, path, place));
      }
    }
    return with;
  }

  /**
   * Returns the folders below a base that neither go nor are written to, each with its reason:
   * Grapevine's own, and the one to which its {@code .git} leads.
   *
   * @throws CommandException if the base is itself in one of them
   */
  static Map<String, String> ownPaths(Path realBase, List<Path> ownFolders)
      throws CommandException {
    Map<String, String> paths = new HashMap<>();
    Project.renamedGitDirectory(realBase).ifPresent(path -> paths.put(path, "git's own files"));
    for (Path own : ownFolders) {
      if (realBase.startsWith(own)) {
        throw new CommandException(
            "%s has the keys or the records of Grapevine, which must stay here. Use another folder."
                .formatted(own));
      } else if (own.startsWith(realBase)) {
        paths.put(FileNames.of(realBase.relativize(own)), Selection.OWN);
      }
    }
    return paths;
  }

  private void requireSendable(With one, List<With> all) throws IOException {
    if (!Files.exists(one.path())) {
      throw new UsageException("--with %s does not exist. Check the path.".formatted(one.path()));
    }
    Path real = one.path().toRealPath();
    Path place = project.root().resolve(FileNames.toPath(one.place()));
    long overlaps =
        all.stream().filter(it -> (one.place() + "/").startsWith(it.place() + "/")).count();
    if (overlaps > 1
        || (Files.exists(place, LinkOption.NOFOLLOW_LINKS)
            && !(Files.exists(place) && Files.isSameFile(place, real)))) {
      throw new UsageException(
          "--with %s would hide another %s. Rename one of them, or leave it out."
              .formatted(one.written(), project.fromHere(one.place())));
    }
    if (FileRules.isGit(one.place()) || FileRules.isGit(FileNames.of(real))) {
      throw new UsageException(
          "--with %s is part of a .git, which can have credentials and stays here. Git works there without it."
              .formatted(one.written()));
    }
    if (!Selection.isSecret(real)) {
      return;
    }
    if (Files.isDirectory(real)) {
      throw new UsageException(
          "--with %s is a folder of secrets. Name each file that the command needs with --with."
              .formatted(one.written()));
    }
    // A cloned repository can have a link "data.csv" that leads to ~/.ssh/id_rsa.
    if (!Objects.equals(real.getFileName(), one.path().getFileName())
        || !Selection.isSecret(one.path())) {
      throw new UsageException(
          "--with %s is a link to the secret %s. To send that, write --with %<s"
              .formatted(one.written(), real));
    }
  }

  private Source scan(With one) throws IOException {
    Path real = one.path().toRealPath();
    Selection selection = new Selection(real, git.apply(real), ownPaths(real, ownFolders), memory);
    String place = one.place();
    return Files.isDirectory(real)
        ? new Source(real, place, place, selection, selection.list())
        : new Source(
            real,
            place,
            FileNames.parent(place),
            selection,
            selection.listFile(FileNames.name(place)));
  }

  /** When the scan began, since 1970. A file that has changed later may be an edit of the user. */
  public long scannedNanos() {
    return scannedNanos;
  }

  /** The files of the project itself. */
  public Source project() {
    return sources.getFirst();
  }

  /** The files of each path of {@code --with}. */
  public List<Source> with() {
    return sources.subList(1, sources.size());
  }

  /** What the next run needs in order to tell what has changed since this one. */
  SendMemory memory() {
    return memory;
  }

  /** The size of each file that goes, by its path from the project's root. */
  SortedMap<String, Long> sizes() {
    SortedMap<String, Long> sizes = new TreeMap<>();
    for (Source source : sources) {
      source.listing().sizes().forEach((path, size) -> sizes.put(path(source, path), size));
    }
    return sizes;
  }

  private static String path(Source source, String path) {
    return FileNames.join(source.base(), path);
  }

  /** A bare dot would be unclear for the cache in which the user stands. */
  private String shown(String path) {
    return FileNames.printable(
        path.equals(project.directory()) ? "../" + FileNames.name(path) : project.fromHere(path));
  }

  /** Sums up the files that are new to a run, as in "sent 1 file, 2 kB; with data (3 GB)". */
  public String describeSent(List<FolderScan.Found> sent) {
    int files = sent.size();
    long bytes = sent.stream().mapToLong(FolderScan.Found::size).sum();
    List<String> names = new ArrayList<>();
    for (Source source : with()) {
      names.add(shown(source.place()) + " (" + Words.size(source.listing().size()) + ")");
    }
    return (files == 0
            ? "no new changes here"
            : "sent " + Words.count(files, "file") + ", " + Words.size(bytes))
        + (names.isEmpty() ? "" : "; with " + Words.some(names));
  }

  /**
   * Names what stays here and did not in the last run, as in "left out .env, node_modules". Secrets
   * and accidents come before caches, since only the first few are shown. Call it once.
   *
   * @return the empty string if there is nothing new
   */
  public String describeLeftOut() {
    Set<String> names = new LinkedHashSet<>();
    Set<String> caches = new LinkedHashSet<>();
    for (Source source : sources) {
      for (Map.Entry<String, String> entry : source.selection().leftOut().entrySet()) {
        String path = path(source, entry.getKey());
        String reason = entry.getValue();
        // A project has a __pycache__ in each of its folders.
        boolean isEverywhere = FileNames.name(path).equals("__pycache__");
        if (memory.isNews(isEverywhere ? "__pycache__" : path + "/" + reason)) {
          String name = isEverywhere ? "__pycache__" : shown(path);
          switch (reason) {
            case Selection.CACHE, Selection.IGNORED -> caches.add(name);
            case Selection.SECRET -> names.add(name);
            default -> names.add(name + " (" + reason + ")");
          }
        }
      }
    }
    names.addAll(caches);
    return names.isEmpty() ? "" : "left out " + Words.some(names);
  }

  /** Lists each file and symlink that would go, and then each path that would not, with why. */
  public void print(Terminal terminal) {
    PrintStream out = terminal.out();
    SortedMap<String, String> going = new TreeMap<>();
    SortedMap<String, String> staying = new TreeMap<>();
    SortedMap<String, Long> sizes = sizes();
    sizes.forEach((path, size) -> going.put(path, Words.size(size)));
    for (Source source : sources) {
      source.listing().others().stream()
          .filter(entry -> entry.target() != null)
          .forEach(link -> going.put(path(source, link.path()), "link"));
      source.selection().leftOut().forEach((path, why) -> staying.put(path(source, path), why));
    }
    long bytes = sizes.values().stream().mapToLong(Long::longValue).sum();
    out.printf(
        "Would send from %s: %s, %s%n",
        project.root(), Words.count(sizes.size(), "file"), Words.size(bytes));
    going.forEach((path, size) -> out.printf("%8s  %s%n", size, shown(path)));
    JsonLines json = terminal.json();
    for (String path : going.keySet()) {
      json.line("file").with("path", project.fromHere(path)).with("bytes", sizes.get(path)).print();
    }
    staying.forEach(
        (path, why) ->
            json.line("left-out").with("path", project.fromHere(path)).with("reason", why).print());
    if (!staying.isEmpty()) {
      out.println("Would leave out:");
      staying.forEach((path, why) -> out.printf("  %s (%s)%n", shown(path), why));
    }
  }
}
