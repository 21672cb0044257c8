package io.grapevine.run.git;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.params.provider.Arguments.argumentSet;

import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Git is the judge: it gets the same questions in a repository and in the copy of it. */
@Tag("slow")
class GitCopiesTest {
  private static final String HISTORY =
      """
      mkdir src docs; echo first version >src/a; echo b >src/b; echo c >docs/c; ln -s src/a link
      git add .; git commit -qm one; git tag -a v1.0 -m release
      echo second version >src/a; git commit -qam two; git tag light
      echo third version >src/a; git commit -qam three
      """;
  private static final String INIT = "git init -q project; cd project\n" + HISTORY;
  private static final String ORIGIN = "git init -q origin; cd origin\n" + HISTORY + "cd ..\n";
  private static final String EDITS =
      "echo staged >>src/a; git add src/a; echo more >>src/a; rm src/b; echo new >new\n";
  private static final String QUESTIONS =
      """
      set +e
      git describe --tags --dirty; git describe --always --long; git status; git diff; git diff --cached
      git rev-parse HEAD --abbrev-ref HEAD; git rev-parse --short HEAD; git rev-parse --is-shallow-repository
      git log -1; git rev-list --count HEAD; git ls-files --stage; git submodule status; git config user.name
      true
      """;
  private static final String ALL_OBJECTS = "git cat-file --batch-all-objects --batch";

  @TempDir Path base;
  private Shell here;
  private Shell there;
  private Path project;
  private Path workspace;

  @BeforeEach
  void createUsers() throws Exception {
    here = Shell.withGitConfig(base.resolve("home"));
    there = new Shell(base.resolve("other-home"));
    project = base.resolve("project");
    workspace = base.resolve("workspace");
  }

  private Map<String, Path> update(
      Map<String, String> environment, boolean withHistory, String... leftOut) throws Exception {
    return new GitCopies(base.resolve("cache"), environment, withHistory)
        .update(project, new UnsentPaths(Set.of(leftOut), path -> path.endsWith(".env")));
  }

  /** Fills the workspace as a worker does: the files keep mode and mtime, and get new inodes. */
  private void send(boolean withHistory, String... leftOut) throws Exception {
    StringBuilder script =
        new StringBuilder(
            """
            rm -rf workspace; cp -pPR project workspace; cd workspace
            find . -name .git -prune -exec rm -rf {} +
            """);
    for (String path : leftOut) {
      script.append("rm -r %s\n".formatted(path));
    }
    update(here.environment(), withHistory, leftOut)
        .forEach((path, copy) -> script.append("cp -pR '%s' %s\n".formatted(copy, path)));
    there.run(base, script.toString());
  }

  private void assertSameAnswers(String questions) throws Exception {
    assertThat(there.run(workspace, questions)).isEqualTo(here.run(project, questions));
  }

  static Stream<Arguments> repositories() {
    return Stream.of(
        argumentSet("clean", INIT),
        argumentSet(
            "edited", INIT + EDITS + "echo x >intended; git add -N intended; chmod +x docs/c"),
        argumentSet("empty", "git init -q project"),
        argumentSet("unborn", "git init -q project; cd project; echo a >a; git add a"),
        argumentSet("detached", INIT + "git checkout -q v1.0\n" + EDITS),
        argumentSet("packed", INIT + "git gc -q; git config core.abbrev 11\n" + EDITS),
        argumentSet("SHA-256", "export GIT_DEFAULT_HASH=sha256\n" + INIT + EDITS),
        argumentSet(
            "split index",
            INIT + "git config core.splitIndex true; git update-index --split-index\n" + EDITS),
        argumentSet(
            "sparse index", INIT + "git sparse-checkout set --cone --sparse-index src\n" + EDITS),
        argumentSet(
            "worktree",
            ORIGIN + "git -C origin worktree add -qb a/b ../project light; cd project\n" + EDITS),
        argumentSet(
            "behind its upstream",
            ORIGIN + "git clone -q origin project; cd project; git reset -q --hard light"),
        argumentSet(
            "shallow",
            ORIGIN + "git clone -q --depth 2 file://$PWD/origin project; cd project\n" + EDITS),
        argumentSet(
            "partial",
            ORIGIN
                + "git -C origin config uploadpack.allowFilter true\n"
                + "git clone -q --filter=blob:none --sparse file://$PWD/origin project"),
        argumentSet(
            "submodule",
            ORIGIN
                + INIT
                + "git submodule -q add ../origin deps/lib; git commit -qm lib; cd deps/lib\n"
                + EDITS),
        argumentSet(
            "conflict",
            INIT
                + "git checkout -qb side light; echo side >src/a; git commit -qam side; git merge"
                + " main || true"),
        argumentSet(
            "settings",
            INIT
                + """
                git config --global core.autocrlf true; git config core.filemode false
                mkdir -p ~/.config/git; echo '*.log' >~/.config/git/ignore; echo '!b.log' >.git/info/exclude
                echo 'b -diff' >~/.config/git/attributes; git config user.name 'A "B" \\ C'
                touch a.log b.log; chmod +x src/a; printf 'c\\r\\nd\\r\\n' >docs/c; echo x >>src/b
                """));
  }

  @ParameterizedTest
  @MethodSource("repositories")
  void copyAnswersAsTheRepositoryDoes(String script) throws Exception {
    here.run(base, script);

    send(false);

    assertSameAnswers(QUESTIONS);
  }

  @Test
  void copyKnowsTheOldContentOfAFileThatTheCommandEdits() throws Exception {
    here.run(base, INIT + "ln -s /etc/passwd outside; git add .; git commit -qm link");

    send(false, "outside");

    assertSameAnswers(
        """
        git describe --dirty; echo formatted >src/b; git diff; git stash -q; cat src/b
        git stash pop -q; git commit -qam format; git show --format=%s; git status
        """);
  }

  @Test
  void historyGoesOnlyOnRequest() throws Exception {
    here.run(base, INIT + "git branch side light; echo stashed >src/b; git stash -q");

    send(false);
    assertThat(there.run(workspace, ALL_OBJECTS)).doesNotContain("first version");
    assertThat(there.run(workspace, "git show v1.0:src/a || true")).contains("--git-history");

    send(true);
    assertThat(there.run(workspace, ALL_OBJECTS)).doesNotContain("stashed");
    assertSameAnswers(
        "git log -p main side; git blame src/a; git branch; git fsck --no-dangling; git clone -q ."
            + " $(mktemp -d -p ..)");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void contentOfLeftOutFilesNeverGoes(boolean withHistory) throws Exception {
    here.run(
        base,
        INIT
            + """
            echo hush 0 >old.env; git add .; git commit -qm old; git rm -q old.env
            mkdir data; echo hush 1 >data/x; echo hush 2 >key; git add .; git commit -qm key
            echo hush 3 >key; echo hush 4 >.env; echo hush 5 >gone.env; git add .env gone.env
            rm gone.env; echo visible >>src/a
            """);

    send(withHistory, "key", ".env", "data");

    assertThat(there.run(workspace, ALL_OBJECTS)).doesNotContain("hush");
    assertThat(there.run(workspace, "git diff; git diff --cached")).contains("+visible");
    assertThat(there.run(workspace, "git status --short"))
        .isEqualTo(here.run(project, "git status --short").replace(" M key", " D key"));
  }

  @Test
  void blobLeavesASealedPackWhenItsFileIsLeftOut() throws Exception {
    here.run(
        base,
        INIT + "head -c 300000 /dev/urandom >big; echo hush >key; git add .; git commit -qm big");
    send(false);

    send(false, "key");

    assertThat(there.run(workspace, ALL_OBJECTS)).doesNotContain("hush");
    assertSameAnswers("git describe --dirty");
    here.run(project, "echo changed >key");
    send(false, "key");
    assertSameAnswers("git describe --dirty");
  }

  @Test
  void credentialsAndHooksStayHere() throws Exception {
    here.run(
        base,
        INIT
            + """
            git remote add a https://ada:hush@example.org/a; git remote add b 'https://example.org/b?t=hush'
            git remote add c git@example.org:c.git; git config branch.main.remote https://hush@example.org/a
            git config http.extraHeader hush; git config --global credential.helper hush
            git config alias.st '!hush'; mkdir -p .git/hooks; echo hush >.git/hooks/pre-commit
            echo hush >~/id_rsa; git config core.excludesFile '~/id_rsa'
            """);

    send(false);

    assertThat(there.run(workspace, "grep -r hush .git || git remote get-url c"))
        .isEqualTo("git@example.org:c.git\n");
  }

  @Test
  void programsThatARepositoryNamesDoNotRun() throws Exception {
    here.run(
        base,
        ORIGIN
            + """
            git -C origin config uploadpack.allowFilter true
            git clone -q --filter=blob:none file://$PWD/origin project; cd project
            printf '#!/bin/sh\\ntouch %s/ran\\n' "$HOME" >../evil; chmod +x ../evil; evil=$PWD/../evil
            echo '* filter=evil' >.gitattributes; touch src/a src/b; mkdir -p .git/hooks
            for key in core.fsmonitor filter.evil.clean remote.origin.uploadpack; do git config $key $evil; done
            for key in core.pager pager.config filter.evil.process diff.external; do git config $key $evil; done
            cp $evil .git/hooks/post-index-change; cp $evil git
            """);

    update(
        Map.of("HOME", here.home().toString(), "PATH", ".:" + System.getenv("PATH")),
        true,
        "src/b");
    new TrackedFiles(project, base.resolve("cache"), here.environment()).isUnchanged("src/a");

    assertThat(here.home().resolve("ran")).doesNotExist();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "echo gitdir: ../origin/.git >.git",
        "ln -s ../origin/.git .git",
        "git init -q; ln -s $PWD/../origin/.git/refs/heads/main .git/refs/heads/main",
        "git init -q; echo ../../origin/.git >.git/commondir",
        "git init -q; echo ../../origin/.git >pointer; ln -s ../pointer .git/commondir",
        "git init -q; ln -s ../../origin/.git/index .git/index"
      })
  void repositoryOfAnotherWorkTreeIsRefused(String script) throws Exception {
    here.run(base, ORIGIN + "mkdir project; cd project; " + script);

    assertThatThrownBy(() -> update(here.environment(), false))
        .hasMessageContaining("does not name this work tree");
  }

  @Test
  void gitIsNeededOnlyAfterTheRepositoryHasChanged() throws Exception {
    here.run(base, INIT);
    Map<String, Path> copies = update(here.environment(), false);

    here.run(project, "echo edited >src/a");
    assertThat(update(Map.of(), false)).isEqualTo(copies);

    here.run(project, "git tag v2");
    assertThatThrownBy(() -> update(Map.of(), false))
        .isInstanceOf(GitException.class)
        .hasMessage("git is not installed here");
  }

  @Test
  void commitAddsLittleToTheCopy() throws Exception {
    here.run(
        base,
        INIT
            + "head -c 300000 /dev/urandom >big; git add .; git commit -qm big; git checkout -qb"
            + " a");
    Path copy = update(here.environment(), false).values().iterator().next();
    String largeFiles = "find . -type f -size +20 -exec ls -i {} +";
    String before = here.run(copy, largeFiles);

    here.run(project, "git branch -m a/b; echo four >src/a; git commit -qam four; git gc -q");
    send(false);

    assertThat(here.run(copy, largeFiles)).isEqualTo(before).contains(".pack");
    assertSameAnswers(QUESTIONS);
  }

  @Test
  void unusedCopyIsDeletedWhenANewOneIsMade() throws Exception {
    here.run(base, INIT);
    Path old = update(here.environment(), false).values().iterator().next();
    here.run(base, "touch -t 202001010000 cache/*");

    update(here.environment(), true);

    assertThat(old).doesNotExist();
  }

  @Test
  void sentIndexIsValidForTheFilesAtTheWorker() throws Exception {
    here.run(base, INIT + "git rm -q link; touch -t 202001010000 src/* docs/*; git status");

    send(false);

    // Unlike git status, this compares only the stat data, and names what would be hashed.
    assertThat(there.run(workspace, "git diff-files --name-only")).isEmpty();
  }
}
