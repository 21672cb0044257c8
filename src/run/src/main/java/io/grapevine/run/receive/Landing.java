package io.grapevine.run.receive;

import io.grapevine.cli.client.Words;
import io.grapevine.files.Blocks;
import io.grapevine.files.FileNames;
import io.grapevine.files.Tree;
import io.grapevine.job.Job;
import io.grapevine.job.data.BlobId;
import io.grapevine.run.folder.FileStamp;
import io.grapevine.run.job.RunJobs;
import io.grapevine.run.merge.SweepMerge.ItemResult;
import io.grapevine.run.request.RunOption;
import io.grapevine.run.result.Remark;
import io.grapevine.run.result.Remarks;
import io.grapevine.run.result.RunResult;
import io.grapevine.run.rules.FileRules;
import io.grapevine.run.rules.Project;
import io.grapevine.run.send.ProjectFiles;
import io.grapevine.run.store.ProjectCache;
import io.grapevine.run.store.Run;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * Brings the results of one job or batch into the user's folder. Each call is safe to repeat, and
 * the caller has the run's lock.
 *
 * <p>A single run counts as a sweep with one item, so each result passes the same steps: {@link
 * #receive}, a merge, and {@link #recordMerge}. Only the merge and the report differ. The items of
 * a sweep may contest a path, whereas a single run may have brought files while it ran.
 */
public abstract sealed class Landing permits SingleLanding, SweepLanding {
  final Run run;
  final RunJobs jobs;
  final ProjectFiles files;
  final ResultTrees trees;
  final ProjectCache cache;

  /** The base of the merge. */
  final Tree sent;

  /** By the patterns of {@code --out}. Rules remember the disk, so they last for one round. */
  private final Map<List<String>, FileRules> rules = new HashMap<>();

  private final Set<String> remoteCaches = new HashSet<>();

  Landing(Run run, RunJobs jobs, ProjectCache cache) throws IOException {
    this.run = run;
    this.jobs = jobs;
    files = ProjectFiles.of(cache, run);
    trees = new ResultTrees(jobs);
    this.cache = cache;
    sent = run.job() == null ? Tree.EMPTY : run.sentTree();
  }

  /** The landing for the job that a run has now. */
  public static Landing of(Run run, RunJobs jobs, ProjectCache cache) throws IOException {
    return run.items().isSweep()
        ? new SweepLanding(run, jobs, cache)
        : new SingleLanding(run, jobs, cache);
  }

  /** Whether the run's folder has a new path, which needs a new landing. */
  public final boolean hasMoved() {
    return !files.project().equals(run.project());
  }

  /** Lands the results that have come while the job goes on. */
  public void collect(Job job) throws IOException {}

  /**
   * Lands the rest, once the job is over.
   *
   * @throws IOException if some files are not here. All others are here then
   */
  public abstract Run.Ending finish(Job job) throws IOException;

  /** Forgets the results that were received before, whether or not their merge has succeeded. */
  final void beginRound() {
    rules.clear();
    remoteCaches.clear();
    trees.forget();
  }

  /**
   * Makes the files of a result readable, and adds the remarks that only this machine can make.
   *
   * @param blocks reads from {@link #trees}
   * @return empty if no machine has its files any more
   */
  final Optional<ItemResult> receive(int item, RunResult result, Blocks blocks) throws IOException {
    Tree outputs = trees.read(result).orElse(null);
    if (outputs == null) {
      return Optional.empty();
    }
    if (!result.gitChanged()) {
      outputs = files.withoutStoredForms(sent, outputs, trees.blocks(), result.remarks());
      result.remarks().add(Remark.HARD_LINK_SPLIT, replacedHardLinks(outputs.subtree("files")));
    }
    result.caches().forEach(it -> remoteCaches.add(it.path()));
    List<String> out = run.request().out(item);
    if (!rules.containsKey(out)) {
      rules.put(out, files.rules(sent, out));
    }
    return Optional.of(
        new ItemResult(
            item,
            result.changes(outputs, blocks),
            Objects.requireNonNull(rules.get(out)),
            run.request().ownPaths(item),
            result.gitChanged()));
  }

  /**
   * All names in the project of the hard-linked files that a run has written. A merge replaces a
   * file by a new one, so the other names of the old one keep its content.
   */
  private List<String> replacedHardLinks(Tree written) {
    Set<BlobId> contents = new HashSet<>();
    Set<Long> inodes = new HashSet<>();
    for (Tree.Entry file : written.entries()) {
      Tree.Entry before = file.content() == null ? null : sent.entry(file.path());
      if (before != null && !Objects.equals(before.content(), file.content())) {
        linkedInode(before).filter(inodes::add).ifPresent(_ -> contents.add(before.content()));
      }
    }
    return contents.isEmpty()
        ? List.of()
        : sent.entries().stream()
            .filter(it -> contents.contains(it.content()))
            .filter(it -> linkedInode(it).filter(inodes::contains).isPresent())
            .map(Tree.Entry::path)
            .toList();
  }

  /** The inode of a file here, if it has several names. */
  private Optional<Long> linkedInode(Tree.Entry file) {
    try {
      Path path = run.project().root().resolve(FileNames.toPath(file.path()));
      return Optional.ofNullable(FileStamp.of(path))
          .filter(stamp -> stamp.isFile() && stamp.links() > 1)
          .map(FileStamp::inode);
    } catch (IOException _) {
      return Optional.empty(); // The merge names what is wrong with this path.
    }
  }

  /** Notes what a merge of the received results has done. */
  final void recordMerge(List<Tree.Change> changes) throws IOException {
    if (run.arguments().has(RunOption.OUT)) {
      new FetchedCaches(run).mark(remoteCaches, changes, files.rules(sent, run.request().out(0)));
    }
  }

  /** The patterns of {@code --out} that matched nothing in an item, as the user wrote them. */
  final List<String> unmatched(int item, RunResult result) throws IOException {
    List<String> written = run.arguments().all(RunOption.OUT);
    List<String> patterns = result.unmatched().isEmpty() ? List.of() : run.request().out(item);
    return IntStream.range(0, Math.min(written.size(), patterns.size()))
        .filter(i -> result.unmatched().contains(patterns.get(i)))
        .mapToObj(written::get)
        .distinct()
        .toList();
  }

  /** One line for each remark, with the paths as the user would write them. */
  static List<String> describe(Remarks remarks, String machine, Project project) {
    List<String> lines = new ArrayList<>();
    remarks
        .byKind()
        .forEach(
            (remark, paths) ->
                lines.add(
                    remark.heading(machine)
                        + ": "
                        + Words.some(paths.stream().map(project::fromHere).toList())));
    return lines;
  }
}
