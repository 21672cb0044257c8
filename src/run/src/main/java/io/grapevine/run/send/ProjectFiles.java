package io.grapevine.run.send;

import io.grapevine.cli.client.CommandException;
import io.grapevine.cli.client.Words;
import io.grapevine.cli.commands.Arguments;
import io.grapevine.files.Blocks;
import io.grapevine.files.FileNames;
import io.grapevine.files.Tree;
import io.grapevine.run.folder.FolderIndex;
import io.grapevine.run.folder.Listing;
import io.grapevine.run.git.GitCopies;
import io.grapevine.run.git.GitFilters;
import io.grapevine.run.git.TrackedFiles;
import io.grapevine.run.merge.FolderMerge;
import io.grapevine.run.request.Items;
import io.grapevine.run.request.RunOption;
import io.grapevine.run.result.Remark;
import io.grapevine.run.result.Remarks;
import io.grapevine.run.rules.FileRules;
import io.grapevine.run.rules.Project;
import io.grapevine.run.rules.SendMemory;
import io.grapevine.run.store.ProjectCache;
import io.grapevine.run.store.Run;
import io.grapevine.run.store.User;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The rules for the files of one run: what a scan finds, and what a result may touch. */
public final class ProjectFiles {
  private static final long BYTES_UNASKED_MAX = 1_000_000_000;
  private static final int FILES_UNASKED_MAX = 50_000;

  private final ProjectCache cache;
  private final User user;
  private final Arguments arguments;
  private final Items items;
  private final Project project;
  private final List<RunSources.With> with;
  private final List<Path> ownFolders;

  /** The folder of a sweep's own results, once the sweep has a number. */
  private List<String> results = List.of();

  /**
   * @param more folders that go along besides those of {@code --with}
   */
  public ProjectFiles(
      ProjectCache cache,
      User user,
      Arguments arguments,
      Items items,
      Project project,
      List<RunSources.With> more)
      throws IOException {
    this.cache = cache;
    this.user = user;
    this.arguments = arguments;
    this.items = items;
    this.project = project;
    with = new ArrayList<>(RunSources.with(project, arguments.all(RunOption.WITH)));
    with.addAll(more);
    ownFolders = cache.ownFolders(user);
  }

  /** Those of a run that has its number. */
  public static ProjectFiles of(ProjectCache cache, Run run) throws IOException {
    ProjectFiles files =
        new ProjectFiles(
            cache, run.launch().user(), run.arguments(), run.items(), run.project(), List.of());
    files.results =
        run.items().isSweep()
            ? List.of(FileNames.join(run.project().directory(), run.name()))
            : List.of();
    return files;
  }

  public Project project() {
    return project;
  }

  /** The index of the project's root. */
  public FolderIndex index() throws IOException {
    return cache.index("index", project.root());
  }

  FolderIndex indexOf(RunSources.Source with) throws IOException {
    return cache.index("with", with.real());
  }

  /** Returns what brings the changes of a run into the project. */
  public FolderMerge merge(Run run) throws IOException {
    return new FolderMerge(project.root(), index(), run.name(), run.undoLog());
  }

  /**
   * Removes from a result the files that git has put in place of their filtered form.
   *
   * @param remarks gets their paths
   */
  public Tree withoutStoredForms(Tree sent, Tree outputs, Blocks blocks, Remarks remarks)
      throws IOException {
    Set<String> stored =
        new GitFilters(project.root(), cache.git(), System.getenv())
            .storedForms(sent, outputs.subtree("files"), blocks);
    remarks.add(Remark.STORED_FORM, stored);
    return stored.isEmpty()
        ? outputs
        : outputs.filter(path -> !stored.contains(path.replaceFirst("^files/", "")));
  }

  /**
   * Tells what a result may touch in the project. The paths of {@code --with} are read-only.
   *
   * @param out the patterns of {@code --out}
   */
  public FileRules rules(Tree sent, List<String> out) throws IOException {
    List<String> untouchable =
        new ArrayList<>(RunSources.ownPaths(project.root(), ownFolders).keySet());
    with.forEach(one -> untouchable.add(one.place()));
    untouchable.addAll(results);
    return FileRules.atRequester(project.root(), sent, out, untouchable);
  }

  /** Finds the files that would go. It reads next to none of them, and asks nothing. */
  public RunSources scan() throws IOException {
    return scanWithout(withholdsHome() ? topEntries() : results);
  }

  /** As {@link #scan}, but only for the paths of {@code --with}. */
  public RunSources scanNamedOnly() throws IOException {
    return scanWithout(topEntries());
  }

  private RunSources scanWithout(List<String> paths) throws IOException {
    return new RunSources(
        project,
        with,
        ownFolders,
        paths,
        withItems(arguments.words()),
        root -> new TrackedFiles(root, cache.git(), System.getenv()),
        SendMemory.load(memoryFile()));
  }

  private List<String> withItems(List<String> words) {
    List<String> all = new ArrayList<>(words);
    items.lists().values().forEach(all::addAll);
    return all;
  }

  private List<String> topEntries() throws IOException {
    try (Stream<Path> found = Files.list(project.root())) {
      return found.map(entry -> FileNames.of(project.root().relativize(entry))).toList();
    }
  }

  /** The generated {@code .git} directories that go along with the scanned files. */
  public RunGit git(RunSources sources) throws IOException {
    return new RunGit(
        new GitCopies(cache.git(), System.getenv(), arguments.has(RunOption.GIT_HISTORY)), sources);
  }

  /**
   * A new terminal starts in the home folder, and a command such as {@code hostname} needs nothing
   * of it. So no file of the home goes, unless the command names one or the user has agreed.
   */
  public boolean withholdsHome() throws IOException {
    if (!home().equals(project.root()) || isConfirmed()) {
      return false;
    }
    List<String> entries = topEntries();
    return withItems(arguments.operands()).stream()
        .noneMatch(word -> entries.stream().anyMatch(name -> names(word, name)));
  }

  /** Whether a word, which may be a line of a shell, has the name of a file or a wildcard. */
  private static boolean names(String word, String name) {
    return word.contains("*")
        || word.equals(".")
        || (word.contains(name)
            && Pattern.compile("(?<![\\w.-])" + Pattern.quote(name) + "(?![\\w.-])")
                .matcher(word)
                .find());
  }

  private Path home() throws IOException {
    Path home = user.terminal().home();
    return Files.exists(home) ? home.toRealPath() : home;
  }

  /** Whether the user's home directory is in the project. */
  public boolean hasHome() throws IOException {
    return home().startsWith(project.root());
  }

  /** Whether a project is so large that it goes only if the user agrees. */
  public static boolean isLarge(Listing listing) {
    return listing.size() > BYTES_UNASKED_MAX || listing.files().size() > FILES_UNASKED_MAX;
  }

  /** Whether the project may go although it is large, or has the home. */
  public boolean isConfirmed() throws IOException {
    return arguments.has(RunOption.YES) || Files.exists(cache.file("agreed", project.root()));
  }

  /**
   * Scans the files. The first time that a project is large, or has the home, the user must agree.
   *
   * @param agrees puts a question to the user
   */
  public RunSources scanWithConsent(Consumer<String> say, Predicate<String> agrees)
      throws IOException {
    RunSources sources = scan();
    Listing listing = sources.project().listing();
    if ((hasHome() || isLarge(listing)) && !withholdsHome()) {
      if (!isConfirmed()) {
        describe(listing, say);
        if (arguments.has(RunOption.EACH) && !arguments.has(RunOption.SPLIT)) {
          say.accept(
              "Each machine gets all of it. If an item needs only its own file, add --split.");
        }
        if (!agrees.test("Send all this?")) {
          throw new CommandException(
              hasHome()
                  ? "Nothing was sent. Change into a project's folder, and run the command there."
                  : "Nothing was sent. List in %s what to leave out, or add --yes."
                      .formatted(FileRules.IGNORE_FILE));
        }
      }
      Files.write(cache.file("agreed", project.root()), new byte[0]);
    }
    return sources;
  }

  private void describe(Listing listing, Consumer<String> say) throws IOException {
    Map<String, Long> tops = new TreeMap<>();
    listing.sizes().forEach((path, size) -> tops.merge(path.split("/", 2)[0], size, Long::sum));
    say.accept(
        "%s would be sent: %s, %s. The largest:"
            .formatted(
                hasHome() ? "Your home folder" : "The project " + project.root(),
                Words.count(listing.files().size(), "file"),
                Words.size(listing.size())));
    tops.entrySet().stream()
        .sorted(Map.Entry.<String, Long>comparingByValue().reversed())
        .limit(5)
        .forEach(top -> say.accept("%8s  %s".formatted(Words.size(top.getValue()), top.getKey())));
  }

  /** Remembers what a run has sent and said, so that the next one names only what is new. */
  public void noteSent(RunSources sources) throws IOException {
    sources.memory().save(memoryFile());
  }

  private Path memoryFile() throws IOException {
    return cache.file("memory", project.root());
  }
}
