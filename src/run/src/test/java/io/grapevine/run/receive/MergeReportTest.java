package io.grapevine.run.receive;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.files.Tree;
import io.grapevine.files.Tree.Change;
import io.grapevine.files.Tree.Entry;
import io.grapevine.job.data.BlobId;
import io.grapevine.job.data.Digest;
import io.grapevine.run.merge.Conflict;
import io.grapevine.run.merge.FolderMerge.Outcome;
import io.grapevine.run.rules.Project;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The last lines of a run whose user stands in the directory "api". */
class MergeReportTest {
  private static final Project PROJECT = new Project(Path.of("/shop"), "api");

  @Test
  void summaryNamesEachFolderOnceAndPathsAsTheUserWouldTypeThem() {
    Tree sent = tree("api/a=1", "api/old/x=2", "api/old/y=3", "lib/b=4", "lib/c=5", "top=6");
    Tree there = tree("api/a=7", "api/out/x=88", "api/out/y=9", "src/b=4", "src/c=5", "api/top=6");
    Map<String, String> renames = Map.of("src/b", "lib/b", "src/c", "lib/c", "api/top", "top");

    assertThat(report(Tree.diff(sent, there), renames, List.of()).summary())
        .isEqualTo(
            "; new here: out/ (3 B); changed: a; renamed: ../top -> top, ../lib/ -> ../src/;"
                + " deleted: old/");
  }

  @Test
  void jsonListsEachFileByTheKindOfItsChange() {
    List<Change> changes = Tree.diff(tree("api/a=1", "old/x=2"), tree("api/a=3", "api/out/y=4"));
    Conflict conflict = new Conflict("api/b", Conflict.Reason.CHANGED, "api/b.run-7");

    assertThat(report(changes, Map.of(), List.of(conflict)).toJson())
        .containsEntry("created", List.of("out/y"))
        .containsEntry("changed", List.of("a"))
        .containsEntry("deleted", List.of("../old/x"))
        .containsEntry("conflicts", List.of(Map.of("path", "b", "copy", "b.run-7")))
        .containsEntry("truncated", false);
  }

  @Test
  void summaryGivesNoSizeForASymlink() {
    Change link = new Change("api/lib.so", null, Entry.link("api/lib.so", "lib.so.1"));

    assertThat(report(List.of(link), Map.of(), List.of()).summary())
        .isEqualTo("; new here: lib.so (link)");
  }

  @Test
  void conflictSaysWhereTheOtherVersionIs() {
    Conflict conflict = new Conflict("api/a", Conflict.Reason.CHANGED, "api/a.run-7");

    assertThat(report(List.of(), Map.of(), List.of(conflict)).warnings())
        .containsExactly("changed here meanwhile, and not touched: a (see a.run-7)");
  }

  @ParameterizedTest
  @CsvSource({"700, 755, true", "700, 710, true", "700, 500, false", "750, 755, false"})
  void privateEntryThatARunOpensToOthersIsNamed(String before, String after, boolean isNamed) {
    int from = Integer.parseInt(before, 8);
    int to = Integer.parseInt(after, 8);
    BlobId content = new BlobId(Digest.of(new byte[0]), 0);
    List<Change> changes =
        List.of(
            new Change("api/d", Entry.folder("api/d", from), Entry.folder("api/d", to)),
            new Change(
                "api/f",
                new Entry("api/f", Tree.Type.FILE, from, 0, content, null),
                new Entry("api/f", Tree.Type.FILE, to, 0, content, null)));

    assertThat(String.join("\n", report(changes, Map.of(), List.of()).warnings()))
        .isEqualTo(
            isNamed ? "was private, and is now open to other users of this machine: d, f" : "");
  }

  @Test
  void filesThatActByThemselvesAreAllNamed() {
    Stream<String> hooks = IntStream.range(0, 9).mapToObj(i -> "api/new/.husky/h" + i + "=1");
    Stream<String> others = Stream.of("api/new/plain=1", ".VSCode/tasks.json=1", "api/.envrc=1");
    Tree there = tree(Stream.concat(hooks, others).toArray(String[]::new));

    assertThat(report(Tree.diff(Tree.EMPTY, there), Map.of(), List.of()).warnings())
        .singleElement()
        .asString()
        .contains("../.VSCode/tasks.json", " .envrc", "new/.husky/h0", "new/.husky/h8")
        .doesNotContain("plain", " more");
  }

  @Test
  void directoryThatGitWouldTakeForARepositoryIsNamed() {
    Tree there = tree("api/new/HEAD=1", "api/new/config=1", "api/head/plain=1");

    assertThat(report(Tree.diff(Tree.EMPTY, there), Map.of(), List.of()).warnings())
        .singleElement()
        .asString()
        .contains("new/HEAD")
        .doesNotContain("plain");
  }

  private static MergeReport report(
      List<Change> changes, Map<String, String> renames, List<Conflict> conflicts) {
    return new MergeReport(
        new Outcome(changes, new TreeMap<>(renames), conflicts, Map.of(), List.of()), PROJECT);
  }

  /** Each file is written as "path=content". */
  private static Tree tree(String... files) {
    return Tree.of(Stream.of(files).map(it -> it.split("=")).map(MergeReportTest::file).toList());
  }

  private static Entry file(String[] pathAndContent) {
    byte[] content = pathAndContent[1].getBytes(UTF_8);
    return Entry.file(pathAndContent[0], new BlobId(Digest.of(content), content.length), 0);
  }
}
