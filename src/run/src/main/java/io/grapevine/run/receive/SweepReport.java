package io.grapevine.run.receive;

import io.grapevine.cli.client.Words;
import io.grapevine.files.FileNames;
import io.grapevine.run.merge.SweepMerge.Summary;
import io.grapevine.run.request.Items;
import io.grapevine.run.result.Remark;
import io.grapevine.run.result.Remarks;
import io.grapevine.run.store.ItemRow;
import io.grapevine.run.store.Run;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/** Puts the end of a sweep into words. */
record SweepReport(Run run, Collection<ItemRow> rows, Summary files) {

  /**
   * The first line is like "1000 items on 4 machines; 996 done, 4 failed; see run-10/table.csv".
   */
  String text() {
    int notLent =
        (int) rows.stream().filter(row -> row.status() == ItemRow.Status.NOT_LENT).count();
    int count = run.items().count() - notLent;
    List<ItemRow.Result> done = results(rows.stream().filter(ItemRow::hasSucceeded));
    List<ItemRow> failed = rows.stream().filter(ItemRow::hasFailed).toList();
    int left = count - done.size() - failed.size();
    long machines = results(rows.stream()).stream().map(ItemRow.Result::machine).distinct().count();
    List<String> lines = new ArrayList<>();
    lines.add(
        run.countOfItems(run.items().count())
            + (machines == 0 || run.isOnAll() ? "" : " on " + Words.count(machines, "machine"))
            + ("; " + done.size() + " done")
            + (failed.isEmpty() ? "" : ", " + failed.size() + " failed")
            + (left == 0 ? "" : ", " + left + " not run")
            + (notLent == 0 ? "" : ", " + notLent + " not lent")
            + ("; see " + run.name() + "/" + Items.TABLE));
    lines.addAll(aboutFiles());
    lines.addAll(remarks());
    if (!failed.isEmpty() && !run.isOnAll()) {
      ItemRow first = failed.getFirst();
      lines.add("item " + run.items().label(first.item()) + " " + failure(first));
    }
    lines.addAll(unmatched(done));
    lines.add(done.size() == count ? "" : "To run the rest again: grapevine retry " + run.number());
    lines.removeIf(String::isEmpty);
    return String.join("\n", lines);
  }

  private static List<ItemRow.Result> results(Stream<ItemRow> some) {
    return some.flatMap(row -> Stream.ofNullable(row.result())).toList();
  }

  /** Such as "failed with exit code 2: no such file". */
  private static String failure(ItemRow row) {
    return (row.status() == ItemRow.Status.OUT_OF_MEMORY ? "ran out of memory" : "failed")
        + (row.result() == null ? "" : " with exit code " + row.result().exitCode())
        + (row.lastLine().isEmpty() ? "" : ": " + row.lastLine());
  }

  /** What has landed, and each difference from a loop on this machine. */
  private List<String> aboutFiles() {
    MergeReport merge = new MergeReport(files.outcome(), run.project());
    List<String> lines = new ArrayList<>(List.of(merge.summary().replaceFirst("^; ", "")));
    if (!files.contested().isEmpty()) {
      lines.add(
          "written by several items, so the versions are in %s/ITEM/ and any original is restored: %s"
              .formatted(run.name(), shown(files.contested())));
    }
    if (!files.spared().isEmpty()) {
      lines.add("not deleted, since an item deletes only its own file: " + shown(files.spared()));
    }
    long changedGit = results(rows.stream()).stream().filter(ItemRow.Result::changedGit).count();
    if (changedGit > 0) {
      lines.add(
          "%s changed HEAD or refs of git, which never come back; the files are in %s/ITEM/"
              .formatted(Words.count(changedGit, "item"), run.name()));
    }
    lines.addAll(merge.warnings());
    List<String> active = ActiveFiles.among(files.apart());
    if (!active.isEmpty()) {
      lines.add(ActiveFiles.warning(active.stream().map(run.project()::fromHere).toList()));
    }
    return lines;
  }

  private String shown(List<String> paths) {
    return Words.some(
        paths.stream().map(run.project()::fromHere).map(FileNames::printable).toList());
  }

  /** Items that run at the same time never share caches, which matters only if one fails. */
  private List<String> remarks() {
    Remarks all = new Remarks();
    Set<String> machines = new TreeSet<>();
    for (ItemRow row : rows) {
      ItemRow.Result result = row.result();
      for (Map.Entry<Remark, Set<String>> one :
          (result == null ? new Remarks() : result.remarks()).byKind().entrySet()) {
        if (result != null && (one.getKey() != Remark.CACHE_MISSING || row.hasFailed())) {
          all.add(one.getKey(), one.getValue());
          machines.add(result.machine());
        }
      }
    }
    return Landing.describe(all, Words.some(machines), run.project());
  }

  /** A line for each pattern of {@code --out} that matched nothing in a successful item. */
  private static List<String> unmatched(List<ItemRow.Result> done) {
    Map<String, Integer> counts = new TreeMap<>();
    done.forEach(row -> row.unmatched().forEach(pattern -> counts.merge(pattern, 1, Integer::sum)));
    List<String> lines = new ArrayList<>();
    counts.forEach(
        (pattern, count) ->
            lines.add(
                "--out %s matched nothing in %s".formatted(pattern, Words.count(count, "item"))));
    return lines;
  }
}
