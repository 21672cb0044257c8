package io.grapevine.run.receive;

import io.grapevine.cli.client.CommandException;
import io.grapevine.cli.client.Words;
import io.grapevine.files.FileNames;
import io.grapevine.files.Tree;
import io.grapevine.run.folder.FolderLock;
import io.grapevine.run.job.RunJobs;
import io.grapevine.run.merge.FolderMerge.Outcome;
import io.grapevine.run.merge.SweepMerge;
import io.grapevine.run.merge.SweepMerge.ItemResult;
import io.grapevine.run.result.RunResult;
import io.grapevine.run.rules.Project;
import io.grapevine.run.send.ProjectFiles;
import io.grapevine.run.send.ResultFolder;
import io.grapevine.run.store.User;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Brings back the files that the workers of a Python pool have written. The workers that started
 * from one upload of the project are merged like the items of a sweep, each when it has ended.
 *
 * @param name such as "py-1a2b3c4d". A folder of this name gets the files that several have written
 * @param state a private folder for the journal of the merge
 * @param sent the tree of that upload
 * @param sentNanos when it was scanned, since 1970
 */
public record PoolLanding(
    String name, Path state, ProjectFiles files, RunJobs jobs, Tree sent, long sentNanos) {
  /**
   * Merges the result of one worker. Calls for the same name must not overlap.
   *
   * @param number of the worker, from 0
   * @return a line for each way in which the files differ from those of a pool on this machine
   * @throws CommandException if a file did not arrive
   */
  public List<String> land(int number, RunResult result, User user) throws IOException {
    ResultTrees trees = new ResultTrees(jobs);
    Tree all =
        trees.read(result).orElseThrow(() -> new CommandException("No machine has them any more."));
    Tree outputs = files.withoutStoredForms(sent, all, trees.blocks(), result.remarks());
    Project project = files.project();
    Files.createDirectories(state);
    SweepMerge merge =
        new SweepMerge(
            project.root(),
            files.index(),
            new SweepMerge.Layout(
                name,
                project.directory(),
                IntStream.rangeClosed(1, number + 1).mapToObj(it -> "worker-" + it).toList(),
                state.resolve("landings"),
                state.resolve("undo")),
            sent,
            sentNanos,
            trees.contents(_ -> result.peerId(), _ -> {}));
    merge.record(
        List.of(
            new ItemResult(
                number,
                result.changes(outputs, trees.blocks()),
                files.rules(sent, List.of()),
                Set.of(),
                result.gitChanged())));
    if (result.gitChanged() || !merge.summary().contested().isEmpty()) {
      ResultFolder.create(project.here().resolve(name), user);
    }
    Map<String, IOException> failures;
    try (var _ = FolderLock.acquire(project.root())) {
      failures = merge.settle().failures();
    }
    List<String> lines = describe(merge.summary(), failures, result, project);
    if (!failures.isEmpty()) {
      throw new CommandException(String.join("\n", lines));
    }
    return lines;
  }

  private List<String> describe(
      SweepMerge.Summary summary,
      Map<String, IOException> failures,
      RunResult result,
      Project project) {
    List<String> lines = new ArrayList<>(new MergeReport(summary.outcome(), project).warnings());
    lines.add(
        new MergeReport(new Outcome(List.of(), Map.of(), List.of(), failures, List.of()), project)
            .failures());
    lines.add(
        named(
            "written by several workers and not merged; the versions are in " + name + "/",
            summary.contested()));
    lines.add(named("not deleted here, since workers delete nothing", summary.spared()));
    if (result.gitChanged()) {
      lines.add("a call changed HEAD or refs of git, so its worker's files are in " + name + "/");
    }
    lines.removeIf(String::isEmpty);
    return lines;
  }

  private String named(String heading, List<String> paths) {
    Stream<String> shown = paths.stream().map(files.project()::fromHere).map(FileNames::printable);
    return paths.isEmpty() ? "" : heading + ": " + Words.some(shown.toList());
  }
}
