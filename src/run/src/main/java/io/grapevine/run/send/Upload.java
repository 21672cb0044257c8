package io.grapevine.run.send;

import io.grapevine.cli.client.CommandException;
import io.grapevine.cli.client.Words;
import io.grapevine.files.BlockStore;
import io.grapevine.files.FileNames;
import io.grapevine.files.TransferProgress;
import io.grapevine.files.Tree;
import io.grapevine.job.data.BlobId;
import io.grapevine.job.data.Digest;
import io.grapevine.run.folder.FileChangedException;
import io.grapevine.run.folder.FolderIndex;
import io.grapevine.run.folder.FolderScan;
import io.grapevine.run.folder.Folders;
import io.grapevine.run.folder.Listing;
import io.grapevine.run.folder.Snapshot;
import io.grapevine.run.merge.SweepMerge;
import io.grapevine.run.request.RunOption;
import io.grapevine.run.rules.FileRules;
import io.grapevine.run.store.Run;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Writes the scanned files of one run into the block store. For one thread. */
public final class Upload {
  /** Follows an upload. Its methods may be called by several threads. */
  public interface Observer {
    /** Gets a warning. */
    void say(String line);

    /** Gets the progress bar, ten times a second at most. */
    void show(String bar);

    boolean isCancelled();
  }

  private final ProjectFiles files;
  private final BlockStore store;
  private final String subject;
  private final Observer observer;
  private final Map<String, Object> common = new HashMap<>();
  private final Map<Integer, BlobId> own = new HashMap<>();
  private long withSize;
  private List<FolderScan.Found> changed = List.of();

  /**
   * @param subject begins the progress bar, such as "run 7 sends"
   */
  public Upload(ProjectFiles files, BlockStore store, String subject, Observer observer) {
    this.files = files;
    this.store = store;
    this.subject = subject;
    this.observer = observer;
  }

  /**
   * Stores the project, all of which each item gets.
   *
   * @throws FileChangedException if a file has changed since the scan, in a way that needs another
   */
  public void addProject(RunGit git) throws IOException {
    var _ = addProject(git, null, Optional.empty());
  }

  /**
   * The same for a run, whose items may get files of their own.
   *
   * @param earlier the merge of a sweep that is retried, whose results stay here
   * @return the files of all items as one tree, which the store has too
   */
  public Tree addProject(RunGit git, @Nullable Run run, Optional<SweepMerge> earlier)
      throws IOException {
    TransferProgress bar = new ProgressBar(subject, observer::show);
    FolderIndex index = files.index();
    Snapshot snapshot = snapshot(git.listing(), index, bar);
    changed = snapshot.changed().stream().filter(it -> !FileRules.isGit(it.path())).toList();
    Tree found = snapshot.tree(git.listing().others());
    git.requireAllIn(found);
    Tree all = withStartDirectory(earlier.isEmpty() ? found : earlier.get().withoutResults(found));
    common.put("files", snapshot.store(all, store, this::write, bar));
    Tree caches = Folders.asTree(git.sources().project().selection().caches(), index.secret());
    common.put("localCaches", snapshot.store(caches, store, this::write, bar));
    if (run != null && run.arguments().has(RunOption.SPLIT)) {
      Set<String> named = new HashSet<>();
      for (int item = 0; item < run.items().count(); item++) {
        Set<String> paths = filesNamedBy(run.items().item(item).values(), all);
        named.addAll(paths);
        if (!paths.isEmpty()) {
          own.put(item, snapshot.store(only(paths, all), store, this::write, bar));
        }
      }
      Tree shared = all.filter(path -> !named.contains(path));
      common.put("files", snapshot.store(shared, store, this::write, bar));
    }
    return all;
  }

  private Set<String> filesNamedBy(Collection<String> values, Tree all) throws IOException {
    Set<String> paths = new HashSet<>();
    for (String value : values) {
      files
          .project()
          .pathNamedBy(value)
          .flatMap(all::find)
          .filter(entry -> entry.content() != null)
          .ifPresent(file -> paths.add(file.path()));
    }
    return paths;
  }

  /** Some entries of a tree, and the folders above them. It costs less than a filter. */
  private static Tree only(Set<String> paths, Tree all) {
    List<Tree.Entry> entries = new ArrayList<>();
    for (String path : paths) {
      for (String at = path; !at.isEmpty(); at = FileNames.parent(at)) {
        all.find(at).ifPresent(entries::add);
      }
    }
    return Tree.of(entries);
  }

  /** The command needs the directory in which it starts, even if the rules leave that out. */
  private Tree withStartDirectory(Tree tree) {
    String directory = files.project().directory();
    if (directory.isEmpty() || tree.entry(directory) != null || FileRules.isGit(directory)) {
      return tree;
    }
    return tree.plus(onlyFolder(directory));
  }

  /** The salt is fixed so that the id is the same in each run. It guards no content. */
  private static Tree onlyFolder(String path) {
    return Tree.of(List.of(Tree.Entry.folder(path)), new byte[Digest.SIZE_BYTES]);
  }

  /** Stores the paths of {@code --with}. */
  public void addNamed(RunSources sources) throws IOException {
    List<BlobId> ids = new ArrayList<>();
    for (RunSources.Source source : sources.with()) {
      TransferProgress bar = new ProgressBar(subject, observer::show);
      Snapshot snapshot = snapshot(source.listing(), files.indexOf(source), bar);
      Tree tree = snapshot.tree(source.listing().others()).under(source.base());
      if (tree.isEmpty() && Files.isDirectory(source.real())) {
        tree = onlyFolder(source.place());
      }
      ids.add(snapshot.store(tree, store, this::write, bar));
      withSize += tree.size();
    }
    if (!ids.isEmpty()) {
      common.put("with", ids);
    }
  }

  private Snapshot snapshot(Listing listing, FolderIndex index, TransferProgress bar)
      throws IOException {
    Snapshot snapshot = new Snapshot(listing.files(), index, this::write, bar);
    index.save();
    Map.Entry<String, IOException> unreadable = snapshot.unreadable().firstEntry();
    if (unreadable != null) {
      throw unreadable.getValue() instanceof AccessDeniedException denied
          ? new IOException(
              "You may not read %s. Name it in %s."
                  .formatted(FileNames.printable(unreadable.getKey()), FileRules.IGNORE_FILE),
              denied)
          : unreadable.getValue();
    }
    if (!snapshot.unsteady().isEmpty()) {
      List<String> names = snapshot.unsteady().stream().map(FileNames::printable).toList();
      observer.say("left out, since a program here keeps rewriting it: " + Words.some(names));
    }
    return snapshot;
  }

  private Digest write(byte[] block) throws IOException {
    if (observer.isCancelled()) {
      throw new CommandException("It was cancelled.");
    }
    return store.write(block);
  }

  /** The members of the payload that name the files of all items. */
  public Map<String, Object> commonMembers() {
    return Map.copyOf(common);
  }

  /** The tree with the files that only this item gets. */
  public Optional<BlobId> ownFiles(int item) {
    return Optional.ofNullable(own.get(item));
  }

  /** The bytes of the files of {@code --with}. */
  public long withSize() {
    return withSize;
  }

  /** The files of the project whose content is new since the last upload or merge. */
  public List<FolderScan.Found> changed() {
    return changed;
  }
}
