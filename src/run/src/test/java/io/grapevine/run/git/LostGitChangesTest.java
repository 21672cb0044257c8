package io.grapevine.run.git;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.files.BlockStore;
import io.grapevine.run.folder.ChangeWatch;
import io.grapevine.run.folder.FolderTrees;
import io.grapevine.run.result.Remark;
import io.grapevine.run.workspace.SharedFiles;
import io.grapevine.run.workspace.WorkingCopy;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A command uses git in a workspace, whose index has one of git's two layouts. */
@ParameterizedClass
@ValueSource(ints = {2, 4})
@Tag("nightly")
class LostGitChangesTest {
  @Parameter int indexVersion;
  @TempDir Path top;

  @ParameterizedTest
  @CsvSource({
    "touch -d @9 a src/*; git status; git diff, ''",
    "git add src/two; git reset -q src/two, ''",
    "git config user.name \"$(git config user.name)\", ''",
    "git add src/two, .git/index",
    "git update-index --chmod=+x src/two, .git/index",
    "git rm -q --cached a, .git/index",
    "git config alias.st status, .git/config",
    "mkdir -p .git/hooks; touch .git/hooks/pre-commit, .git/hooks"
  })
  void changeInGitIsNamedOnlyIfTheUserWouldMissIt(String command, String lost) throws Exception {
    Shell shell = Shell.withGitConfig(top.resolve("home"));
    Path project = top.resolve("project");
    shell.run(
        project,
        """
        git init -q; mkdir src; echo a >a; echo 1 >src/one; echo 1 >src/one-more; echo 2 >src/two
        git add .; git commit -qm one; echo edited >src/two
        """);
    Path generated =
        new GitCopies(top.resolve("cache"), shell.environment(), false)
            .update(project, new UnsentPaths(Set.of(), _ -> false))
            .get(".git");
    shell.run(
        project,
        "rm -rf .git; cp -R '%s' .git; git update-index --index-version %d"
            .formatted(generated, indexVersion));
    BlockStore store = new BlockStore(top.resolve("blocks"));
    WorkingCopy.Inputs inputs = WorkingCopy.Inputs.of(FolderTrees.of(project, store), store);
    SharedFiles shared = new SharedFiles(top.resolve("shared"));
    WorkingCopy copy =
        new WorkingCopy(
            top.resolve("there"), top.resolve("index"), shared, ChangeWatch.Source.NONE);
    copy.sync(inputs, true, _ -> {});

    shell.run(top.resolve("there"), command);

    assertThat(copy.collect(inputs, true, store).remarks().byKind())
        .isEqualTo(lost.isEmpty() ? Map.of() : Map.of(Remark.GIT_CHANGE_LOST, Set.of(lost)));
  }
}
