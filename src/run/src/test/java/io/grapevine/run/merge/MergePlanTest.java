package io.grapevine.run.merge;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.files.FileNames;
import io.grapevine.files.Tree;
import io.grapevine.files.Tree.Entry;
import io.grapevine.job.data.BlobId;
import io.grapevine.job.data.Digest;
import io.grapevine.os.OperatingSystem;
import io.grapevine.run.merge.Conflict.Reason;
import io.grapevine.run.merge.MergePlan.Local;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Plans for a disk that ignores case and has no modes, as few test machines have one. */
class MergePlanTest {
  @Test
  void renameThatChangesOnlyTheCaseDeletesAndThenWrites() {
    Tree sent = tree("docs/readme=1");

    MergePlan plan = plan(sent, tree("Docs/README=1"), sent);

    assertThat(plan.conflicts()).isEmpty();
    assertThat(steps(plan)).containsExactly("+Docs", "+Docs/README", "-docs", "-docs/readme");
  }

  @Test
  void renameThatChangesOnlyTheCaseKeepsAnEditHere() {
    MergePlan plan = plan(tree("readme=1"), tree("README=2"), tree("readme=mine"));

    assertThat(steps(plan)).containsExactly("+README.run-7");
  }

  @Test
  void newNameThatCollidesWithAnotherGoesBesideIt() {
    Tree sent = tree("makefile=1");

    MergePlan plan = plan(sent, tree("makefile=1", "Makefile=1", "A=2", "a=3"), sent);

    assertThat(plan.conflicts())
        .containsExactly(
            new Conflict("Makefile", Reason.CASE, "Makefile.run-7"),
            new Conflict("a", Reason.CASE, "a.run-7"));
    assertThat(steps(plan)).containsExactly("+A", "+Makefile.run-7", "+a.run-7");
  }

  @Test
  void copiesOfCollidingNamesDoNotCollideThemselves() {
    MergePlan plan = plan(Tree.EMPTY, tree("AB=1", "Ab=2", "ab=3"), Tree.EMPTY);

    assertThat(steps(plan)).containsExactly("+AB", "+Ab.run-7", "+ab.run-7.2");
  }

  @Test
  void copiesOfADatabaseKeepTheNamesThatSqliteLooksFor() {
    MergePlan plan = plan(tree("s.db=1"), tree("s.db=2", "s.db-wal=2"), tree("s.db=mine"));

    assertThat(steps(plan)).containsExactly("+s.db.run-7", "+s.db.run-7-wal");
  }

  @Test
  void namesThatDifferOnlyInNormalizationCollide() {
    MergePlan plan = plan(Tree.EMPTY, tree("e\u0301=1", "\u00e9=2"), Tree.EMPTY);

    assertThat(steps(plan)).containsExactly("+e\u0301", "+\u00e9.run-7");
  }

  @Test
  void nameThatWindowsCannotHaveIsChangedAndHoldsNothingBack() {
    Tree there = tree("12:30/a?=1", "12:30/a_=2", "..\\up=3", "ok=4");

    MergePlan plan = plan(OperatingSystem.WINDOWS, Tree.EMPTY, there, Tree.EMPTY);

    assertThat(steps(plan))
        .containsExactly(
            "+.._up.run-7", "+12_30.run-7", "+12_30.run-7/a_", "+12_30.run-7/a_.run-7", "+ok");
    assertThat(plan.conflicts())
        .containsExactly(
            new Conflict("..\\up", Reason.IMPOSSIBLE_NAME, ".._up.run-7"),
            new Conflict("12:30", Reason.IMPOSSIBLE_NAME, "12_30.run-7"));
  }

  @Test
  void newModeIsNoChangeOnADiskWithoutModes() {
    Tree sent = tree("tool=1");
    BlobId content = sent.entries().getFirst().content();
    Tree there = Tree.of(List.of(new Entry("tool", Tree.Type.FILE, 0755, 0, content, null)));

    assertThat(plan(sent, there, sent).accepted()).isEmpty();
  }

  @Test
  void copyOfAConflictLeavesADirectoryThatCannotBeEntered() {
    Tree sent = tree("locked/a=1");

    assertThat(steps(plan(sent, tree("locked/a=2"), sent))).containsExactly("+a.run-7");
  }

  private static List<String> steps(MergePlan plan) {
    return plan.steps().stream().map(it -> (it.after() == null ? "-" : "+") + it.path()).toList();
  }

  private static MergePlan plan(Tree sent, Tree there, Tree here) {
    return plan(OperatingSystem.MACOS, sent, there, here);
  }

  private static MergePlan plan(OperatingSystem system, Tree sent, Tree there, Tree here) {
    MergePlan.Here disk =
        new MergePlan.Here() {
          @Override
          public boolean isHidden(String path) {
            return path.startsWith("locked/");
          }

          @Override
          public Local at(String path) {
            if (isHidden(path)) {
              return new Local(true, false, null);
            }
            return here.entries().stream()
                .filter(entry -> entry.path().equalsIgnoreCase(path))
                .map(entry -> Local.of(entry.at(path)))
                .findAny()
                .orElse(Local.ABSENT);
          }

          @Override
          public Collection<String> names(String folder) {
            return here.children(folder).stream().map(it -> FileNames.name(it.path())).toList();
          }

          @Override
          public boolean foldsCase() {
            return true;
          }

          @Override
          public boolean hasModes() {
            return false;
          }

          @Override
          public OperatingSystem system() {
            return system;
          }
        };
    return new MergePlan(sent, Tree.diff(sent, there), Map.of(), disk, ".run-7");
  }

  /** Each file is written as "path=content". */
  private static Tree tree(String... files) {
    return Tree.of(Stream.of(files).map(file -> file.split("=")).map(MergePlanTest::file).toList());
  }

  private static Entry file(String[] pathAndContent) {
    byte[] content = pathAndContent[1].getBytes(UTF_8);
    return Entry.file(pathAndContent[0], new BlobId(Digest.of(content), content.length), 0);
  }
}
