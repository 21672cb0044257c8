package io.grapevine.run.git;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TrackedFilesTest {
  @TempDir Path base;
  private Shell shell;
  private Path project;

  @BeforeEach
  void createUser() throws Exception {
    shell = Shell.withGitConfig(base.resolve("home"));
    project = base.resolve("project");
  }

  private TrackedFiles tracked() {
    return new TrackedFiles(project, base.resolve("cache"), shell.environment());
  }

  @ParameterizedTest
  @ValueSource(strings = {"sha1", "sha256"})
  void fileIsUnchangedOnlyWithTheContentOfHead(String format) throws Exception {
    shell.run(
        project,
        "git init -q --object-format="
            + format
            + "\n"
            + """
            for name in same edited restaged crlf deleted; do echo x >$name; done; ln -s same link
            git add .; git commit -qm one
            echo y >edited; echo y >restaged; echo x >staged; git add restaged staged
            printf 'x\\r\\n' >crlf; rm deleted; echo x >untracked
            """);

    assertThat(
            List.of("same", "edited", "restaged", "staged", "crlf", "deleted", "untracked", "link"))
        .filteredOn(tracked()::isUnchanged)
        .containsExactly("same", "crlf", "link");
  }

  @Test
  void directoryIsTrackedIfHeadHasAFileBelowIt() throws Exception {
    shell.run(
        project,
        """
        git init -q; mkdir -p a/b a.b a0 ab z; touch a/b/c a.b/c a-c a0/c 'a b' z/z
        git add .; git commit -qm one; touch ab/c
        """);
    List<String> inHead = List.of("a", "a/b", "a/b/c", "a.b", "a-c", "a0", "a b", "z", "z/z");

    assertThat(inHead).allMatch(tracked()::isTracked);
    assertThat(List.of("0", "ab", "ab/c", "a/c", "a-", "z/z/z", "zz"))
        .noneMatch(tracked()::isTracked);
  }

  @Test
  void submoduleAndLinkedWorktreeAnswerForTheirOwnFiles() throws Exception {
    shell.run(
        base,
        """
        git init -q lib; cd lib; echo x >test.pem; git add .; git commit -qm one; cd ..
        git init -q main; cd main; echo x >.npmrc; git add .; git submodule -q add ../lib deps/lib
        git commit -qm one; git worktree add -q ../project; cd ../project; git submodule -q update --init
        """);

    assertThat(List.of(".npmrc", "deps/lib/test.pem")).allMatch(tracked()::isUnchanged);
  }

  @Test
  void gitIsNeededOnlyAfterHeadHasChanged() throws Exception {
    shell.run(project, "git init -q; touch a b; git add a");
    assertThat(tracked().isTracked("a")).isFalse();
    shell.run(project, "git commit -qm one");
    assertThat(tracked().isTracked("a")).isTrue();

    assertThat(new TrackedFiles(project, base.resolve("cache"), Map.of()).isTracked("a")).isTrue();

    shell.run(project, "git add b; git commit -qm two");
    assertThat(new TrackedFiles(project, base.resolve("cache"), Map.of()).isTracked("a")).isFalse();
    assertThat(tracked().isTracked("b")).isTrue();
  }
}
