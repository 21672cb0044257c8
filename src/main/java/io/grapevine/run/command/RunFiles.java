package io.grapevine.run.command;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.cli.client.CommandException;
import io.grapevine.cli.client.PeerClient;
import io.grapevine.cli.client.PeerFolders;
import io.grapevine.cli.client.StatusLine;
import io.grapevine.cli.client.Terminal;
import io.grapevine.cli.client.UsageException;
import io.grapevine.cli.client.Words;
import io.grapevine.coordination.PrivateFiles;
import io.grapevine.files.Blocks;
import io.grapevine.files.Disk;
import io.grapevine.files.FileNames;
import io.grapevine.files.Tree;
import io.grapevine.job.BlobId;
import io.grapevine.job.Digest;
import io.grapevine.run.folder.FileChangedException;
import io.grapevine.run.folder.FileRules;
import io.grapevine.run.folder.Folder;
import io.grapevine.run.folder.Ignore;
import io.grapevine.run.folder.Listing;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Predicate;

/** The files that go along with a run: its folder, those of {@code --with}, those of its items. */
final class RunFiles {
  private static final long BYTES_UNASKED_MAX = 1_000_000_000;
  private static final int FILES_UNASKED_MAX = 50_000;

  private final Terminal terminal;
  private final PeerClient peer;
  private final RunRecord run;
  private final List<Path> with = new ArrayList<>();

  private final Map<String, Object> shared = new HashMap<>();
  private final Map<Integer, BlobId> own = new HashMap<>();

  RunFiles(Terminal terminal, PeerClient peer, RunRecord run) throws IOException {
    this.terminal = terminal;
    this.peer = peer;
    this.run = run;
    for (String text : run.arguments().all(RunOption.WITH)) {
      with.add(run.folder.resolve(text).normalize());
    }
  }

  /** Tells what a result may touch in the project, given the tree from which it was made. */
  FileRules rules(Tree sent) throws IOException {
    List<String> forbidden = secrets(run.project.root());
    forbidden.replaceAll(path -> path.substring(0, path.length() - 1));
    List<String> out = new RunRequest(run.arguments(), run.items, run.project).out(0);
    return FileRules.atRequester(run.project.root(), sent, out, forbidden);
  }

  /** The project's root, with the index that spares it from hashing files again. */
  Folder folder() throws IOException {
    return new Folder(run.project.root(), cached("index", run.project.root()));
  }

  private Path cached(String kind, Path path) throws IOException {
    Path folders = terminal.cache().resolve("folders");
    if (!Files.isDirectory(folders)) {
      PrivateFiles.createDirectories(folders);
    }
    return folders.resolve(Digest.of(path.toString().getBytes(UTF_8)) + "." + kind);
  }

  /** The paths of the folder that neither go along nor come back. */
  Predicate<String> leftOut() throws IOException {
    Ignore ignore = Ignore.of(run.project.root());
    List<String> paths = secrets(run.project.root());
    for (Path path : with) {
      paths.add(path.getFileName() + "/");
    }
    if (run.items.isSweep()) {
      paths.add(run.name() + "/");
    }
    return path -> ignore.test(path) || isBelow(path, paths);
  }

  /** The folders below a base that have the keys of a peer, or the records of runs. */
  private List<String> secrets(Path base) throws IOException {
    List<Path> folders = new ArrayList<>(List.of(peer.data(), terminal.state(), terminal.cache()));
    for (Path known : new PeerFolders(terminal).known()) {
      folders.add(known.resolve("data"));
    }
    List<String> paths = new ArrayList<>();
    Path realBase = base.toRealPath();
    for (Path folder : folders) {
      Path real = Files.exists(folder) ? folder.toRealPath() : folder;
      if (realBase.startsWith(real)) {
        throw new CommandException(
            "%s has the keys or the records of Grapevine, which must stay here. Use another folder."
                .formatted(real));
      } else if (real.startsWith(realBase)) {
        paths.add(realBase.relativize(real).toString().replace(File.separatorChar, '/') + "/");
      }
    }
    return paths;
  }

  private static boolean isBelow(String path, List<String> folders) {
    for (String folder : folders) {
      if (folder.startsWith(path)
          ? folder.length() == path.length() + 1
          : path.startsWith(folder)) {
        return true;
      }
    }
    return false;
  }

  /** Lists the folder. The first time that it is large, or the home folder, the user must agree. */
  Listing list() throws IOException {
    Set<String> names = new HashSet<>();
    for (Path path : with) {
      Path here = run.folder.resolve(String.valueOf(path.getFileName()));
      if (!Files.exists(path) || path.getParent() == null) {
        throw new UsageException("--with %s does not exist. Check the path.".formatted(path));
      } else if (!names.add(here.toString()) || (!here.equals(path) && Files.exists(here))) {
        throw new UsageException(
            "--with %s would hide another %s. Rename one of them."
                .formatted(path, path.getFileName()));
      }
    }
    Listing listing = folder().list(leftOut());
    boolean isHome = terminal.home().startsWith(run.folder);
    if ((isHome || listing.size() > BYTES_UNASKED_MAX || listing.sizes().size() > FILES_UNASKED_MAX)
        && Files.notExists(cached("agreed", run.folder))) {
      if (!run.arguments().has(RunOption.YES)) {
        ask(listing, isHome ? "Your home folder" : "This folder");
      }
      Files.write(cached("agreed", run.folder), new byte[0]);
    }
    return listing;
  }

  private void ask(Listing listing, String subject) throws IOException {
    Map<String, Long> tops = new TreeMap<>();
    listing.sizes().forEach((path, size) -> tops.merge(path.split("/", 2)[0], size, Long::sum));
    terminal.say(
        "%s would go along: %s, %s. The largest:"
            .formatted(
                subject, Words.count(listing.sizes().size(), "file"), Words.size(listing.size())));
    tops.entrySet().stream()
        .sorted(Map.Entry.<String, Long>comparingByValue().reversed())
        .limit(5)
        .forEach(
            top -> terminal.say("%8s  %s".formatted(Words.size(top.getValue()), top.getKey())));
    if (!terminal.agrees("Send all this?")) {
      throw new CommandException(
          "Nothing was sent. List in %s what to leave out, or add --yes.".formatted(Ignore.FILE));
    }
  }

  /** Gives the files to the peer, and notes in the run what they are. */
  void upload(Listing listing, StatusLine status) throws IOException {
    try {
      uploadOnce(listing, status);
    } catch (FileChangedException once) {
      uploadOnce(folder().list(leftOut()), status);
    }
  }

  private void uploadOnce(Listing listing, StatusLine status) throws IOException {
    status.show(run + " reads " + Words.size(listing.size()));
    Folder.Snapshot snapshot = folder().snapshot(listing);
    Tree all = snapshot.tree();
    Set<String> ofItems = new HashSet<>();
    for (int item = 0; item < run.items.count(); item++) {
      filesOf(item, all).forEach(entry -> ofItems.add(entry.path()));
    }
    List<Tree> trees = new ArrayList<>();
    trees.add(ofItems.isEmpty() ? all : all.filter(path -> !ofItems.contains(path)));
    List<Integer> owners = new ArrayList<>();
    for (int item : run.pending) {
      if (!filesOf(item, all).isEmpty()) {
        owners.add(item);
        trees.add(Tree.of(filesOf(item, all)));
      }
    }
    List<BlobId> ids = upload(trees, snapshot.blocks(), all.size(), status);
    shared.put("files", ids.getFirst());
    for (int i = 0; i < owners.size(); i++) {
      own.put(owners.get(i), ids.get(i + 1));
    }
    Files.write(run.file("sent"), trees.getFirst().toBytes());
    run.sent =
        "sent " + Words.count(listing.sizes().size(), "file") + ", " + Words.size(all.size());
    run.sent += uploadWith(status) + describeLeftOut(listing);
  }

  /** The files of the folder that an item names. */
  private List<Tree.Entry> filesOf(int item, Tree all) {
    List<Tree.Entry> files = new ArrayList<>();
    for (String value : run.items.item(item).values()) {
      all.find(value.startsWith("./") ? value.substring(2) : value)
          .filter(entry -> entry.content() != null)
          .ifPresent(files::add);
    }
    return files;
  }

  private String uploadWith(StatusLine status) throws IOException {
    List<BlobId> ids = new ArrayList<>();
    List<String> names = new ArrayList<>();
    run.withSize = 0;
    for (Path path : with) {
      status.show(run + " reads " + path);
      Path real = path.toRealPath();
      Path parent = Objects.requireNonNull(real.getParent());
      List<String> top = List.of(real.getFileName() + "/");
      List<String> secrets = secrets(parent);
      Folder source = new Folder(parent, cached("with", real));
      Folder.Snapshot snapshot =
          source.snapshot(source.list(it -> !isBelow(it, top) || isBelow(it, secrets)));
      Tree tree = renamed(snapshot.tree(), real, String.valueOf(path.getFileName()));
      ids.addAll(upload(List.of(tree), snapshot.blocks(), tree.size(), status));
      names.add(path.getFileName() + " (" + Words.size(tree.size()) + ")");
      run.withSize += tree.size();
    }
    if (ids.isEmpty()) {
      return "";
    }
    shared.put("with", ids);
    return "; with " + Words.some(names);
  }

  /** A link is sent as what it leads to, under its own name. */
  private static Tree renamed(Tree tree, Path real, String name) {
    String old = String.valueOf(real.getFileName());
    Tree.Entry top = tree.find(old).orElse(null);
    if (top == null || old.equals(name)) {
      return tree;
    }
    return top.content() == null ? tree.subtree(old).under(name) : Tree.of(List.of(top.at(name)));
  }

  private List<BlobId> upload(List<Tree> trees, Blocks blocks, long size, StatusLine status)
      throws IOException {
    return new FileClient(peer)
        .upload(
            trees,
            blocks,
            bytes ->
                status.show(
                    run
                        + " has read "
                        + Words.size(Math.min(bytes, size))
                        + " of "
                        + Words.size(size)));
  }

  private String describeLeftOut(Listing listing) {
    Set<String> names = new TreeSet<>();
    for (Map.Entry<String, String> entry : listing.leftOut().entrySet()) {
      String path = FileNames.printable(entry.getKey());
      // A project has a __pycache__ in each of its folders.
      String name = path.endsWith("/__pycache__") ? "__pycache__" : path;
      names.add(entry.getValue().isEmpty() ? name : path + " (" + entry.getValue() + ")");
    }
    with.forEach(path -> names.remove(String.valueOf(path.getFileName())));
    names.remove(run.name());
    return names.isEmpty() ? "" : "; left out " + Words.some(names);
  }

  /** The members of an item's payload that name its files, after the upload. */
  Map<String, Object> members(int item) {
    Map<String, Object> members = new HashMap<>(shared);
    if (own.containsKey(item)) {
      members.put("own", own.get(item));
    }
    return members;
  }

  /** A word that runs with the same files share, and that tells others nothing about them. */
  String affinity() throws IOException {
    Path file = cached("word", with.isEmpty() ? run.folder : with.getFirst());
    if (Files.notExists(file)) {
      Disk.replace(file, UUID.randomUUID().toString().getBytes(UTF_8));
    }
    return Files.readString(file);
  }
}
