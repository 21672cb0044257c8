package io.grapevine.run.git;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.files.FileNames;
import io.grapevine.files.Tree;
import io.grapevine.job.data.BlobId;
import io.grapevine.job.data.Digest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class SentRefsTest {
  private Shell shell;
  private Path project;
  private SentRefs sent;

  @BeforeAll
  void replaceRepositoriesWithTheirCopies(@TempDir Path base) throws Exception {
    shell = Shell.withGitConfig(base.resolve("home"));
    project = base.resolve("project");
    shell.run(
        base,
        """
        git init -q lib; git -C lib commit -qm one --allow-empty
        git init -q project; cd project; git submodule -q add ../lib deps/lib; echo a >a
        git add .; git commit -qm one; git tag -am release v1; echo edited >a
        """);
    Map<String, Path> copies =
        new GitCopies(base.resolve("cache"), shell.environment(), false)
            .update(project, new UnsentPaths(Set.of(), _ -> false));
    for (Map.Entry<String, Path> copy : copies.entrySet()) {
      shell.run(project, "rm -rf %s; cp -R '%s' %1$s".formatted(copy.getKey(), copy.getValue()));
    }
    Map<Digest, byte[]> blocks = new HashMap<>();
    List<Tree.Entry> entries = new ArrayList<>();
    try (Stream<Path> paths = Files.walk(project)) {
      for (Path file : paths.filter(Files::isRegularFile).toList()) {
        byte[] content = Files.readAllBytes(file);
        blocks.put(Digest.of(content), content);
        BlobId id = new BlobId(Digest.of(content), content.length);
        entries.add(
            new Tree.Entry(
                FileNames.of(project.relativize(file)), Tree.Type.FILE, 0644, 0, id, null));
      }
    }
    sent = new SentRefs(Tree.of(entries), digest -> Objects.requireNonNull(blocks.get(digest)));
  }

  @ParameterizedTest
  @CsvSource({
    "git status; git add a, false",
    "git pack-refs --all, false",
    "git stash; git stash pop, false",
    "git stash, true",
    "git commit -am two, true",
    "git commit -am two; git pack-refs --all, true",
    "git checkout --detach, true",
    "git tag -d v1, true",
    "git -C deps/lib commit -m two --allow-empty, true",
    "rm .git/HEAD; mkfifo .git/HEAD, true",
    "rm -rf .git, true"
  })
  void refsDifferOnlyIfTheCommandHasMovedOne(
      String command, boolean differ, @TempDir Path workspace) throws Exception {
    shell.run(workspace, "cp -R '%s'/. .; %s".formatted(project, command));

    assertThat(sent.differIn(workspace)).isEqualTo(differ);
  }
}
