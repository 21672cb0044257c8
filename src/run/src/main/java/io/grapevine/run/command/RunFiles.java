package io.grapevine.run.command;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.cli.client.CommandException;
import io.grapevine.cli.client.PeerClient;
import io.grapevine.cli.client.PeerFolders;
import io.grapevine.cli.client.StatusLine;
import io.grapevine.cli.client.Terminal;
import io.grapevine.cli.client.Words;
import io.grapevine.cli.launcher.Installer;
import io.grapevine.coordination.machine.PrivateFiles;
import io.grapevine.files.FileNames;
import io.grapevine.files.TransferProgress;
import io.grapevine.files.Tree;
import io.grapevine.job.data.BlobId;
import io.grapevine.job.data.Digest;
import io.grapevine.os.OperatingSystem;
import io.grapevine.run.folder.FileChangedException;
import io.grapevine.run.folder.FileRules;
import io.grapevine.run.folder.Folder;
import io.grapevine.run.folder.Listing;
import io.grapevine.run.folder.Project;
import io.grapevine.run.folder.SendMemory;
import io.grapevine.run.folder.Snapshot;
import io.grapevine.run.git.TrackedFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The files that go along with a run: its project, those of {@code --with}, those of its items. */
final class RunFiles {
  private static final long BYTES_UNASKED_MAX = 1_000_000_000;
  private static final int FILES_UNASKED_MAX = 50_000;

  private final Terminal terminal;
  private final PeerClient peer;
  private final RunRecord run;
  private final Project project;
  private final List<RunSources.With> with;

  private final Map<String, Object> shared = new HashMap<>();
  private final Map<Integer, BlobId> own = new HashMap<>();
  private @Nullable List<String> untouchable;

  /** The entries of the home folder, if the run needs none of them. */
  private List<String> withheld = List.of();

  RunFiles(Terminal terminal, PeerClient peer, RunRecord run) throws IOException {
    this(terminal, peer, run, RunSources.with(run.project, run.arguments().all(RunOption.WITH)));
  }

  RunFiles(Terminal terminal, PeerClient peer, RunRecord run, List<RunSources.With> with) {
    this.terminal = terminal;
    this.peer = peer;
    this.run = run;
    project = run.project;
    this.with = with;
  }

  /** Tells what a result may touch in the project, given the tree from which it was made. */
  FileRules rules(Tree sent) throws IOException {
    return rules(sent, new RunRequest(run.arguments(), run.items, project).out(0));
  }

  /** The same for an item, with its patterns of {@code --out}. */
  FileRules rules(Tree sent, List<String> out) throws IOException {
    untouchable = untouchable == null ? untouchable() : untouchable;
    return FileRules.atRequester(project.root(), sent, out, untouchable);
  }

  /** The paths of the project that no result changes. Those of {@code --with} are read-only. */
  private List<String> untouchable() throws IOException {
    List<String> paths =
        new ArrayList<>(RunSources.ownPaths(project.root(), ownFolders()).keySet());
    with.forEach(one -> paths.add(one.place()));
    paths.addAll(sweepFolder());
    return paths;
  }

  private List<String> sweepFolder() {
    return run.items.isSweep()
        ? List.of(FileNames.join(project.directory(), run.name()))
        : List.of();
  }

  /** The project's root, with the index that spares it from hashing files again. */
  Folder folder() throws IOException {
    return new Folder(project.root(), cached("index", project.root()));
  }

  private Path cached(String kind, Path path) throws IOException {
    return cached(terminal, kind, path);
  }

  /** The file in which the command remembers one kind of thing about a path. */
  static Path cached(Terminal terminal, String kind, Path path) throws IOException {
    Path folders = terminal.cache().resolve("folders");
    if (!Files.isDirectory(folders)) {
      PrivateFiles.createDirectories(folders);
    }
    return folders.resolve(Digest.of(path.toString().getBytes(UTF_8)) + "." + kind);
  }

  /** The real paths that have the keys of a peer, the records of runs, or the program. */
  private List<Path> ownFolders() throws IOException {
    List<Path> folders = new ArrayList<>(List.of(peer.data(), terminal.state(), terminal.cache()));
    folders.addAll(Installer.programPaths(terminal));
    for (Path known : new PeerFolders(terminal).known()) {
      folders.add(known.resolve("data"));
    }
    List<Path> real = new ArrayList<>();
    for (Path folder : folders) {
      real.add(real(folder));
    }
    return real;
  }

  private static Path real(Path path) throws IOException {
    return Files.exists(path) ? path.toRealPath() : path;
  }

  /** Finds the files that would go. It sends nothing, and asks nothing. */
  RunSources scan() throws IOException {
    return scanWithout(Stream.concat(sweepFolder().stream(), withheld.stream()).toList());
  }

  /** As {@link #scan}, but these paths of the project stay here too. */
  RunSources scanWithout(List<String> paths) throws IOException {
    SendMemory memory = SendMemory.load(cached("memory", project.root()));
    Path gitCache = RunGit.cache(terminal);
    List<String> words = new ArrayList<>(run.words);
    run.items.lists().values().forEach(words::addAll);
    return new RunSources(
        project,
        with,
        ownFolders(),
        paths,
        words,
        root -> new TrackedFiles(root, gitCache, terminal.environment()),
        memory);
  }

  /** Lists what would go, for {@code --dry-run}. */
  void print() throws IOException {
    boolean _ = withholdHome();
    RunSources sources = scan();
    sources.print(terminal);
    String git = git(sources).describe();
    if (!git.isEmpty()) {
      terminal.say(git);
    }
  }

  RunGit git(RunSources sources) throws IOException {
    return new RunGit(terminal, sources, run.arguments().has(RunOption.GIT_HISTORY));
  }

  /** Scans the files. The first time that a project is large, or the home, the user must agree. */
  RunSources list() throws IOException {
    if (withholdHome()) {
      return scan();
    }
    RunSources sources = scan();
    Listing listing = sources.project().listing();
    boolean isHome = real(terminal.home()).startsWith(project.root());
    if ((isHome || isLarge(listing)) && !hasAgreed()) {
      if (!run.arguments().has(RunOption.YES)) {
        ask(listing, isHome ? "Your home folder" : "The project " + project.root());
      }
      Files.write(cached("agreed", project.root()), new byte[0]);
    }
    return sources;
  }

  /**
   * A new terminal starts in the home folder, and a command such as {@code hostname} needs nothing
   * of it. So no file of the home goes, unless the command names one or the user has agreed.
   *
   * @return whether the home is withheld
   */
  private boolean withholdHome() throws IOException {
    Path home = real(terminal.home());
    if (!home.equals(project.root()) || run.arguments().has(RunOption.YES) || hasAgreed()) {
      return false;
    }
    List<String> entries;
    try (Stream<Path> found = Files.list(home)) {
      entries = found.map(entry -> FileNames.of(home.relativize(entry))).toList();
    }
    List<String> words = new ArrayList<>(run.arguments().operands());
    run.items.lists().values().forEach(words::addAll);
    if (words.stream().anyMatch(word -> entries.stream().anyMatch(name -> names(word, name)))) {
      return false;
    }
    withheld = entries;
    terminal.say("no files go along from your home folder. To send them, add --yes.");
    return true;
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

  /** Whether a project is so large that it goes only if the user agrees. */
  static boolean isLarge(Listing listing) {
    return listing.size() > BYTES_UNASKED_MAX || listing.files().size() > FILES_UNASKED_MAX;
  }

  /** Whether the user has agreed to send this project although it is large, or the home. */
  boolean hasAgreed() throws IOException {
    return Files.exists(cached("agreed", project.root()));
  }

  private void ask(Listing listing, String subject) throws IOException {
    Map<String, Long> tops = new TreeMap<>();
    listing.sizes().forEach((path, size) -> tops.merge(path.split("/", 2)[0], size, Long::sum));
    terminal.say(
        "%s would go along: %s, %s. The largest:"
            .formatted(
                subject, Words.count(listing.files().size(), "file"), Words.size(listing.size())));
    tops.entrySet().stream()
        .sorted(Map.Entry.<String, Long>comparingByValue().reversed())
        .limit(5)
        .forEach(
            top -> terminal.say("%8s  %s".formatted(Words.size(top.getValue()), top.getKey())));
    if (!terminal.agrees("Send all this?")) {
      throw new CommandException(
          "Nothing was sent. List in %s what to leave out, or add --yes."
              .formatted(FileRules.IGNORE_FILE));
    }
  }

  /** Gives the files to the peer, and notes in the run what they are. */
  void upload(RunSources sources, StatusLine status) throws IOException {
    try {
      uploadOnce(sources, status);
    } catch (FileChangedException once) {
      uploadOnce(scan(), status);
    }
  }

  private void uploadOnce(RunSources sources, StatusLine status) throws IOException {
    RunGit git = git(sources);
    run.saveSentTree(uploadProject(git, status));
    uploadWith(sources, status);
    report(sources, git, status);
  }

  /** Gives the peer the files of the project and of its items, and returns them as one tree. */
  Tree uploadProject(RunGit git, StatusLine status) throws IOException {
    Listing listing = git.listing();
    Upload upload = new Upload(peer);
    TransferProgress bar = progressBar(status);
    Snapshot snapshot = snapshot(folder(), listing, upload, bar, status);
    git.requireAllIn(snapshot.tree());
    boolean hasResults = run.items.isSweep() && run.isRetry;
    Tree all =
        withStartDirectory(
            hasResults
                ? new SweepResults(terminal, peer, run).withoutResults(snapshot.tree())
                : snapshot.tree());
    // A file that is named like a machine is not that machine's alone.
    List<String> words = new ArrayList<>(run.arguments().operands());
    words.addAll(EveryMachine.names(run));
    ItemFiles items = new ItemFiles(project, run.items, words, all, listing);
    List<Tree> trees = new ArrayList<>(List.of(items.shared()));
    List<Integer> owners = new ArrayList<>();
    for (int item : run.pending) {
      if (!items.of(item).isEmpty()) {
        owners.add(item);
        trees.add(Tree.of(items.of(item)));
      }
    }
    List<BlobId> ids = upload.finish(trees, (lost, sink) -> snapshot.readAgain(lost, sink, bar));
    shared.put("files", ids.getFirst());
    for (int i = 0; i < owners.size(); i++) {
      own.put(owners.get(i), ids.get(i + 1));
    }
    return all;
  }

  private TransferProgress progressBar(StatusLine status) {
    return new ProgressBar(run.number == 0 ? "sending" : run + " sends", status::show);
  }

  /** The command needs the directory in which it starts, even if the rules leave that out. */
  private Tree withStartDirectory(Tree tree) {
    String directory = project.directory();
    if (directory.isEmpty() || tree.entry(directory) != null || FileRules.isGit(directory)) {
      return tree;
    }
    return tree.plus(onlyFolder(directory));
  }

  /** The salt is fixed so that the id is the same in each run. It guards no content. */
  private static Tree onlyFolder(String path) {
    return Tree.of(List.of(Tree.Entry.folder(path)), new byte[Digest.SIZE_BYTES]);
  }

  /** Gives the peer the files of {@code --with}. */
  void uploadWith(RunSources sources, StatusLine status) throws IOException {
    List<BlobId> ids = new ArrayList<>();
    run.withSize = 0;
    for (RunSources.Source source : sources.with()) {
      Upload upload = new Upload(peer);
      TransferProgress bar = progressBar(status);
      Folder folder = new Folder(source.real(), cached("with", source.real()));
      Snapshot snapshot = snapshot(folder, source.listing(), upload, bar, status);
      Tree tree = source.base().isEmpty() ? snapshot.tree() : snapshot.tree().under(source.base());
      if (tree.isEmpty() && Files.isDirectory(source.real())) {
        tree = onlyFolder(source.place());
      }
      ids.addAll(upload.finish(List.of(tree), (lost, sink) -> snapshot.readAgain(lost, sink, bar)));
      run.withSize += tree.size();
    }
    if (!ids.isEmpty()) {
      shared.put("with", ids);
    }
  }

  /** Notes the first line of the run, and remembers what the next run need not say again. */
  private void report(RunSources sources, RunGit git, StatusLine status) throws IOException {
    String leftOut = sources.describeLeftOut();
    run.sent = sources.describeSent(run.arguments().has(RunOption.FRESH)) + git.describeNews();
    if (!leftOut.isEmpty()) {
      run.sent += "; " + leftOut;
      if (run.arguments().has(RunOption.DETACH)) {
        // No terminal shows the first line of a detached run.
        status.say(leftOut);
      }
    }
    sources.memory().save(cached("memory", project.root()));
  }

  /** Keeps what a merge has written out of the count in the first line of the next run. */
  void noteReturned(List<Tree.Change> changes) throws IOException {
    List<String> paths =
        changes.stream().filter(it -> it.after() != null).map(Tree.Change::path).toList();
    if (!paths.isEmpty()) {
      SendMemory.addReturned(cached("memory", project.root()), project.root(), paths);
    }
  }

  private static Snapshot snapshot(
      Folder folder, Listing listing, Upload upload, TransferProgress bar, StatusLine status)
      throws IOException {
    Snapshot snapshot = folder.snapshot(listing, upload, bar);
    if (!snapshot.unsteady().isEmpty()) {
      List<String> names = snapshot.unsteady().stream().map(FileNames::printable).toList();
      String cause =
          OperatingSystem.WINDOWS.isCurrent() ? "locks or keeps rewriting" : "keeps rewriting";
      status.say("left out, since a program here " + cause + " it: " + Words.some(names));
    }
    return snapshot;
  }

  /** The members of the payload that name the files of all items, after the upload. */
  Map<String, Object> commonMembers() {
    return Map.copyOf(shared);
  }

  /** The member of an item's payload that names its own files, if it has any. */
  Map<String, Object> ownMembers(int item) {
    Map<String, Object> members = new HashMap<>();
    if (own.containsKey(item)) {
      members.put("own", own.get(item));
    }
    return members;
  }
}
