package io.grapevine.run.rules;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.grapevine.run.system.Linux;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ProjectTest {
  @TempDir Path home;

  @ParameterizedTest
  @CsvSource({
    "a/.git/HEAD a/b/.grapevineignore, a/b/c, a, b/c",
    "a/.git/HEAD a/b/.git, a/b/c, a/b, c",
    "a/.grapevineignore a/b/.grapevineignore, a/b/c, a/b, c",
    "a/.git/nothing, a/b, a/b, ''",
    ".git/HEAD .grapevineignore, a/b, a/b, ''",
    ".git/HEAD, '', '', ''"
  })
  void rootIsTheWorkTreeOrHasTheNearestRulesAndIsNotTheHome(
      String files, String here, String root, String directory) throws IOException {
    for (String file : files.split(" ", -1)) {
      Files.createDirectories(home.resolve(file).getParent());
      Files.createFile(home.resolve(file));
    }

    assertThat(Project.around(Files.createDirectories(home.resolve(here)), home))
        .isEqualTo(new Project(home.toRealPath().resolve(root), directory));
  }

  @ParameterizedTest
  @CsvSource({"'', a/b, a/b", "a, a/b, b", "a, a, .", "a/b, a/c, ../c", "a, ab, ../ab"})
  void pathIsShownFromWhereTheUserStands(String directory, String path, String shown) {
    assertThat(new Project(home, directory).fromHere(path)).isEqualTo(shown);
  }

  @Test
  void folderThatIsMadeAnewIsAnotherOne() throws IOException {
    Project project = new Project(Files.createDirectory(home.resolve("trial")), "");
    assumeTrue(Linux.generation(project.root()) != 0, "the file system has no generations");
    Long first = project.inode();

    Files.delete(project.root());
    Files.createDirectory(project.root());

    assertThat(project.inode()).isNotEqualTo(first);
  }
}
