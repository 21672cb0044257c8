package io.grapevine.run.send;

import io.grapevine.cli.client.CommandException;
import io.grapevine.cli.client.Words;
import io.grapevine.files.BlockStore;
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
import io.grapevine.run.folder.Snapshot;
import io.grapevine.run.folder.SweepMerge;
import io.grapevine.run.store.Run;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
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
    Snapshot snapshot = snapshot(files.folder(), git.listing(), bar);
    git.requireAllIn(snapshot.tree());
    Tree all =
        withStartDirectory(
            earlier.isEmpty() ? snapshot.tree() : earlier.get().withoutResults(snapshot.tree()));
    common.put("files", snapshot.store(all, store, this::write, bar));
    if (run != null && run.items().isSweep() && !run.isOnAll()) {
      ItemFiles split =
          new ItemFiles(run.project(), run.items(), run.arguments().operands(), all, git.listing());
      common.put("files", snapshot.store(split.shared(), store, this::write, bar));
      for (int item : run.launch().items()) {
        if (!split.of(item).isEmpty()) {
          own.put(item, snapshot.store(Tree.of(split.of(item)), store, this::write, bar));
        }
      }
    }
    return all;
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
      Snapshot snapshot = snapshot(files.folderOf(source), source.listing(), bar);
      Tree tree = source.base().isEmpty() ? snapshot.tree() : snapshot.tree().under(source.base());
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

  private Snapshot snapshot(Folder folder, Listing listing, TransferProgress bar)
      throws IOException {
    Snapshot snapshot = folder.snapshot(listing, this::write, bar);
    if (!snapshot.unsteady().isEmpty()) {
      List<String> names = snapshot.unsteady().stream().map(FileNames::printable).toList();
      String cause =
          OperatingSystem.WINDOWS.isCurrent() ? "locks or keeps rewriting" : "keeps rewriting";
      observer.say("left out, since a program here " + cause + " it: " + Words.some(names));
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
}
