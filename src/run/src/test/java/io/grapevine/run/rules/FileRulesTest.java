package io.grapevine.run.rules;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.files.Tree;
import io.grapevine.job.data.BlobId;
import io.grapevine.job.data.Digest;
import io.grapevine.run.rules.FileRules.Admission;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class FileRulesTest {
  private static final BlobId CONTENT = new BlobId(Digest.of("x".getBytes(UTF_8)), 1);

  @TempDir Path root;

  private void create(String... paths) throws IOException {
    for (String path : paths) {
      Files.createDirectories(root.resolve(path).getParent());
      Files.createFile(root.resolve(path));
    }
  }

  private FileRules rules(List<String> out, String... sent) {
    Tree tree = Tree.of(Stream.of(sent).map(path -> Tree.Entry.file(path, CONTENT, 0)).toList());
    return FileRules.atRequester(root, tree, out, List.of("peer/data"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        ".git",
        ".git/hooks/pre-commit",
        "a/b/.git/config",
        ".GIT/config",
        ".g\u200cit/config",
        ".g\u0131t/config",
        ".git. /config",
        ".git::$INDEX_ALLOCATION/config",
        "GIT~1/config",
        "a\\.git\\config",
        "peer/data/peer.key",
        "Peer/DATA/settings"
      })
  void pathOfGitOrOfThePeerIsForbiddenWhateverTheRulesSay(String path) throws IOException {
    Files.writeString(root.resolve(FileRules.IGNORE_FILE), "!*\n!.git\n");

    assertThat(rules(List.of("*"), ".git/config").admission(path, false))
        .isEqualTo(Admission.FORBIDDEN);
  }

  @ParameterizedTest
  @CsvSource({
    "src/a.py, ALLOWED",
    ".gitignore, ALLOWED",
    "peer/database, ALLOWED",
    ".env.example, ALLOWED",
    ".npmrc, ALLOWED",
    "a/.npmrc, SECRET",
    ".ENV, SECRET",
    ".ssh/authorized_keys, SECRET",
    "a/.GrapevineIgnore, BESIDE",
    "data/access.key, BESIDE",
    "node_modules/.bin/tsc, CACHE",
    "Node_Modules/x, CACHE",
    "env/bin/activate, CACHE",
    "a.log, CACHE",
    "target/classes/A.class, CACHE",
    "target/a.jar, ALLOWED"
  })
  void admissionFollowsTheKindOfTheFile(String path, Admission admission) throws IOException {
    create("env/pyvenv.cfg");
    Files.writeString(root.resolve(FileRules.IGNORE_FILE), "*.log");

    assertThat(rules(List.of("target/*.jar"), ".npmrc", "pom.xml").admission(path, false))
        .isEqualTo(admission);
  }

  @Test
  void markerMakesNoCacheOfTheRootOrOfAFolderWithSentFiles() throws IOException {
    create("CMakeCache.txt", "lib/CACHEDIR.TAG", "build/CMakeCache.txt");
    FileRules rules = rules(List.of(), "lib/deep/a.c");

    assertThat(rules.isCache("a.o", false)).isFalse();
    assertThat(rules.isCache("lib/a.o", false)).isFalse();
    assertThat(rules.isCache("build", true)).isTrue();
    assertThat(rules.isCache("build/deep/a.o", false)).isTrue();
  }

  @Test
  void cacheWithASentFileKeepsItsOtherEntriesAsCaches() throws IOException {
    FileRules rules = rules(List.of(), "node_modules/patched/index.js");

    assertThat(rules.isCache("node_modules", true)).isFalse();
    assertThat(rules.isCache("node_modules/patched/index.js", false)).isFalse();
    assertThat(rules.isCache("node_modules/other", true)).isTrue();
  }

  @Test
  void outReachesIntoInstalledPackagesOnlyIfItNamesThem() throws IOException {
    FileRules rules = rules(List.of("*.json", "node_modules/a/**", "/target"), "pom.xml");

    assertThat(rules.requestedBy("target/x/b.json", false)).containsExactly("*.json", "/target");
    assertThat(rules.requestedBy("node_modules/b/package.json", false)).isEmpty();
    assertThat(rules.requestedBy("node_modules/a/b.json", false))
        .containsExactly("node_modules/a/**");
    assertThat(rules.mayHoldRequested("node_modules")).isTrue();
    assertThat(rules.mayHoldRequested("node_modules/b")).isFalse();
  }
}
