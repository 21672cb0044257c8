package io.grapevine.run.send;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.cli.client.FakeTerminal;
import io.grapevine.files.Tree;
import io.grapevine.run.git.Shell;
import io.grapevine.run.git.TrackedFiles;
import io.grapevine.run.rules.Project;
import io.grapevine.run.rules.SendMemory;
import io.grapevine.run.store.User;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class RunSourcesTest {
  /** The scripts create files with {@code put}, and private keys with {@code key}. */
  private static final String FUNCTIONS =
      """
      put() { for f; do mkdir -p "$(dirname "$f")"; echo x >"$f"; done; }
      key() { put "$1"; printf -- '-----BEGIN EC %s KEY-----\\nx\\n' PRIVATE >"$1"; }
      """;

  private Path home;
  private final List<String> words = new ArrayList<>();
  private Path root;
  private Shell shell;

  @BeforeEach
  void createHome(@TempDir Path folder) throws IOException {
    home = folder.toRealPath();
    root = Files.createDirectory(home.resolve("project"));
    shell = Shell.withGitConfig(home);
  }

  @Test
  void resultsOfASweepStayUnlessTheRunNamesThem() throws Exception {
    sh("put run-1/table.csv run-10/table.csv run-2/mine .grapevine-run-3-draft");
    User user = new User(Map.of(), "");
    ResultFolder.mark(root.resolve("run-1"), user);
    ResultFolder.mark(root.resolve("run-10"), user);

    assertThat(scanIn("").project().listing().sizes()).containsOnlyKeys("run-2/mine");
    assertThat(scanIn("").project().selection().leftOut()).containsOnlyKeys("run-1", "run-10");
    assertThat(scanIn("run-1").project().selection().leftOut()).containsOnlyKeys("run-10");
    words.add("cat ./run-10/table.csv");
    assertThat(scanIn("").project().selection().leftOut()).containsOnlyKeys("run-1");
    words.add("run-*/table.csv");
    assertThat(scanIn("").project().selection().leftOut()).isEmpty();
  }

  private void sh(String script) throws Exception {
    shell.run(root, FUNCTIONS + script);
  }

  private RunSources scanIn(String directory, String... with) throws IOException {
    Project project = new Project(root, directory);
    return new RunSources(
        project,
        RunSources.with(project, List.of(with)),
        List.of(home.resolve("peer/data"), root.resolve("state")),
        List.of(),
        words,
        real -> new TrackedFiles(real, home.resolve("cache"), shell.environment()),
        SendMemory.load(home.resolve("memory")));
  }

  private Set<String> sent(String... with) throws IOException {
    return scanIn("", with).sizes().keySet();
  }

  /** What the first line of a run says is left out, which the next run then remembers. */
  private String firstLine() throws IOException {
    RunSources sources = scanIn("");
    String line = sources.describeLeftOut();
    sources.memory().save(home.resolve("memory"));
    return line;
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        ".env",
        ".env.local",
        "api/.ENV.production",
        "prod.env",
        ".envrc",
        "id_rsa",
        "deploy/id_ed25519_work",
        ".aws/credentials",
        ".ssh/config",
        ".npmrc",
        ".pypirc",
        ".netrc",
        ".docker/config.json",
        "infra/terraform.tfstate.backup",
        "tls/server.key",
        "tls/server.pem"
      })
  void secretStaysEvenIfARuleIncludesIt(String path) throws Exception {
    sh("put a.py %s; printf '%%s\\n' '!*' '!%<s' >.grapevineignore".formatted(path));

    assertThat(sent()).containsExactly(".grapevineignore", "a.py");
    assertThat(sent(path)).contains(path);
  }

  @Test
  void examplesAndPublicKeysGo() throws Exception {
    sh(
        """
        put .env.example .env.local.sample id_rsa.pub .docker/Dockerfile env/a.py key/a.py
        echo '-----BEGIN CERTIFICATE-----' >ca.pem
        """);

    assertThat(scanIn("").project().selection().leftOut()).isEmpty();
  }

  @Test
  void privateKeyIsRecognisedByItsFirstBytesAlsoAfterAnEdit() throws Exception {
    sh("key deploy; key notes.txt; chmod 600 notes.txt; seq 99 >later");
    assertThat(firstLine()).endsWith("left out deploy, notes.txt");

    sh("key later");

    assertThat(sent()).isEmpty();
  }

  @Test
  void allowListOfGitSendsNoSecretNoRepositoryAndNoCache() throws Exception {
    sh(
        """
        put .env .git/config .git/hook.py src/a.py notes.txt .venv/lib/b.py
        printf '%s\\n' '*' '!*/' '!*.py' >.grapevineignore
        """);

    assertThat(sent()).containsExactly(".grapevineignore", "src/a.py");
  }

  @Test
  void cachesStayUnlessALineIncludesThemByName() throws Exception {
    sh(
        """
        put node_modules/a a/__pycache__/b t/CACHEDIR.TAG env/pyvenv.cfg out/CMakeCache.txt
        put java/pom.xml java/target/a kt/build.gradle.kts kt/build/a target/a build/a
        put lib/CMakeCache.txt lib/CMakeLists.txt kept/CACHEDIR.TAG CACHEDIR.TAG
        echo '!kept/' >.grapevineignore
        """);

    assertThat(scanIn("").project().selection().leftOut())
        .containsOnlyKeys(
            "node_modules", "a/__pycache__", "t", "env", "out", "java/target", "kt/build");
  }

  @Test
  void folderWithFilesThatWereSentDoesNotBecomeACache() throws Exception {
    sh("put tool/main.py");
    firstLine();

    sh("put tool/pyvenv.cfg");

    assertThat(sent()).contains("tool/main.py");
  }

  @Test
  void trackedFileGoesButATrackedSecretOnlyWhileItIsUnchanged() throws Exception {
    sh(
        """
        put .npmrc .env node_modules/fixture; key test/tls.key
        git init -q; git add .; git commit -qm first
        echo token >.env; put .pypirc node_modules/other; git add .pypirc
        """);

    assertThat(sent()).containsExactly(".npmrc", "node_modules/fixture", "test/tls.key");
  }

  @Test
  void lineOfTheUserExcludesWhatGitTracks() throws Exception {
    sh(
        """
        put a.py a.mp4 assets/a node_modules/fixture node_modules/b.mp4
        git init -q; git add .; git commit -qm first
        printf '%s\\n' assets/ '*.mp4' >.grapevineignore
        """);

    assertThat(sent()).containsExactly(".grapevineignore", "a.py", "node_modules/fixture");
    assertThat(firstLine()).endsWith("left out a.mp4, assets, node_modules/b.mp4");
  }

  @Test
  void symlinkOfACloneThatLeadsOutIsNamedAndNotFollowed() throws Exception {
    sh(
        """
        put ../.ssh/id_rsa ../peer/data/peer.key a; mkfifo pipe
        ln -s ~/.ssh docs; ln -s ../peer/data p; ln -s docs/../.ssh/id_rsa trick
        git init -q; git add a docs p trick; git commit -qm first
        """);

    RunSources sources = scanIn("");

    assertThat(sources.sizes()).containsOnlyKeys("a");
    assertThat(sources.project().listing().others()).isEmpty();
    assertThat(sources.describeLeftOut())
        .startsWith(
            "left out docs (is a link to an absolute path), p (is a link that leads outside)");
  }

  @Test
  void absoluteSymlinkIsNamedAndNotSentEvenIfItStaysInside() throws Exception {
    sh("put d/a; ln -s $PWD/d/a one; ln -s ./d/ two");

    RunSources sources = scanIn("");

    assertThat(sources.project().listing().others())
        .extracting(Tree.Entry::path)
        .containsOnly("d", "two");
    assertThat(sources.describeLeftOut()).isEqualTo("left out one (is a link to an absolute path)");
  }

  @Test
  void withFollowsItsOwnLinkAndAppliesTheRulesInside() throws Exception {
    sh(
        """
        put ../peer/a.csv ../peer/.env ../peer/data/jobs.db ../peer/node_modules/x ../other/b
        ln -s ../other ../peer/out; ln -s ../peer input; put state/record
        """);

    assertThat(sent("input")).containsExactly("input/a.csv");
  }

  @Test
  void withKeepsItsPlaceInTheProjectAndElseArrivesWhereTheCommandStarts() throws Exception {
    sh("put .env api/main.py ../data/a.csv ../one.txt");

    assertThat(scanIn("api", "../.env", "../../data", "../../one.txt", "..").sizes())
        .containsOnlyKeys(".env", "api/main.py", "api/data/a.csv", "api/one.txt");
  }

  @ParameterizedTest
  @CsvSource({
    "data.csv, is a link to the secret",
    "keys, is a folder of secrets",
    "keys/config, is a link to the secret",
    "../.ssh, is a folder of secrets",
    "peer/peer.key, has the keys or the records of Grapevine",
    ".git/config, is part of a .git",
    "../a, would hide another a",
    "missing, does not exist"
  })
  void withIsRefusedWithTheReason(String path, String reason) throws Exception {
    sh(
        """
        put ../.ssh/id_rsa ../.ssh/config ../peer/data/peer.key .git/config a ../a
        ln -s ../.ssh/id_rsa data.csv; ln -s ../.ssh keys; ln -s ../peer/data peer
        """);

    assertThatThrownBy(() -> sent(path)).hasMessageContaining(reason);
  }

  @ParameterizedTest
  @ValueSource(strings = {"echo 'gitdir: ./.bare' >.git", "ln -s .bare .git"})
  void repositoryUnderAnotherNameNeitherGoesNorIsWrittenTo(String pointer) throws Exception {
    sh("put a .bare/HEAD .bare/config; " + pointer);

    assertThat(scanIn("").sizes()).containsOnlyKeys("a");
    assertThat(RunSources.ownPaths(root, List.of())).containsOnlyKeys(".bare");
  }

  @Test
  void firstLineNamesTheCacheInWhichTheUserStands() throws Exception {
    sh("put a.c build/CMakeCache.txt");

    assertThat(scanIn("build").describeLeftOut()).isEqualTo("left out ../build");
  }

  @Test
  void firstLineTellsOnlyWhatHasChangedSinceTheLastRun() throws Exception {
    sh("put a b .env node_modules/x");
    assertThat(firstLine()).isEqualTo("left out .env, node_modules");
    assertThat(firstLine()).isEmpty();

    sh("echo more >>a; put .env.local");

    assertThat(firstLine()).isEqualTo("left out .env.local");
  }

  @Test
  void dryRunListsWhatWouldGoAndWhyTheRestWouldNot() throws Exception {
    sh("put api/a.py api/.env a.log; echo '*.log' >.grapevineignore");
    FakeTerminal user = new FakeTerminal(home);

    scanIn("api").print(user.in(root.resolve("api")));

    assertThat(user.out())
        .isEqualTo(
            """
            Would send from %s: 2 files, 8 B
                 6 B  ../.grapevineignore
                 2 B  a.py
            Would leave out:
              ../a.log (in .grapevineignore)
              .env (a secret)
            """
                .formatted(root));
  }
}
