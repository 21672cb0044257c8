package io.grapevine.cli.launcher;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.grapevine.cli.client.FakeTerminal;
import io.grapevine.cli.client.PeerFolders;
import io.grapevine.coordination.machine.AddressFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class InstallerTest {
  private static final ThinClient CLIENT = new ThinClient(List.of("run", "jobs"), "fake_client.py");

  @TempDir private Path folder;

  @Test
  void scriptFindsItsJarInAHomeWithOddLetters() throws Exception {
    Path home = Files.createDirectory(folder.resolve("sam's $home"));
    FakeTerminal user = new FakeTerminal(home);
    Installer.install(
        Files.writeString(folder.resolve("download.jar"), "no jar"),
        user.in(home),
        Optional.empty());

    assertThat(jarOfCommand(home)).hasContent("no jar");
    assertThat(user.out()).contains("Your PATH lacks that folder");
  }

  @Test
  void folderWithALineBreakDoesNotMakeAnotherOneKnown() throws IOException {
    Files.createFile(Files.createDirectories(folder.resolve("clone/data")).resolve("peer.key"));
    PeerFolders folders = new PeerFolders(new FakeTerminal(folder).in(folder.resolve("clone\nb")));

    folders.remember();

    assertThat(folders.known()).isEmpty();
  }

  @Test
  void scriptRunsFromACopyThatANewJarDoesNotChange() throws Exception {
    FakeTerminal user = new FakeTerminal(folder);
    Installer.install(
        Files.writeString(folder.resolve("download.jar"), "old"),
        user.in(folder),
        Optional.empty());
    Path running = jarOfCommand(folder);

    Files.writeString(folder.resolve(".local/share/grapevine/grapevine.jar"), "newer");

    assertThat(running).hasContent("old");
    assertThat(jarOfCommand(folder)).hasContent("newer");
    assertThat(running).doesNotExist();
  }

  @Test
  void scriptGivesJavaUtf8AndAnOpenInputWhateverTheUserHas() throws Exception {
    assertThat(withJava("cat && echo $LC_ALL \"$@\"", "LC_ALL=C grapevine run <&-"))
        .matches("(?s)(C|en_US)\\.UTF-8 .*")
        .contains(" -Dgrapevine.locale=C ");
  }

  @Test
  void scriptFillsClosedOutputsSoThatJavaCannotReuseThem() throws Exception {
    String java = "true 4>&1 && echo >&2 && ! echo lost && echo filled >&5";

    assertThat(withJava(java, "grapevine run 5>&1 >&- 2>&-")).isEqualTo("filled\n");
  }

  @Test
  void scriptPrefersPythonForItsCommandsAndLetsItComeBackToJava() throws Exception {
    assumeTrue(io.grapevine.testing.Programs.onPath("python3").isPresent(), "needs Python");
    // A module in the current directory must not replace the installed one.
    Files.writeString(folder.resolve("_client.py"), "print('planted')");
    String line =
        "export PYTHONPATH=.; grapevine jobs 'a b'; grapevine members; grapevine --in-java run";

    assertThat(withJava("for last; do :; done; echo java $last", line, System.getenv("PATH")))
        .isEqualTo("python ['jobs', 'a b']\njava members\njava run\n");
  }

  @Test
  void scriptKeepsTheVariablesOfTheUser() throws Exception {
    assertThat(withJava("echo $version $cache", "version=1 cache=2 grapevine run"))
        .isEqualTo("1 2\n");
  }

  @Test
  void peerLearnsThePathOfTheScriptForItsService() throws Exception {
    assertThat(withJava("case $* in *folder) echo . ;; *) echo \"$1\" ;; esac", "grapevine start"))
        .isEqualTo("-Dio.grapevine.launcher=" + folder.resolve(".local/bin/grapevine") + "\n");
  }

  @Test
  void uninstallLeavesOnlyTheDataOfThePeer() throws IOException {
    Path home = Files.createDirectory(folder.resolve("home"));
    FakeTerminal user = new FakeTerminal(home);
    Installer.install(
        Files.writeString(folder.resolve("download.jar"), "jar"),
        user.in(home),
        Optional.of(CLIENT));
    Path data = Files.createDirectory(user.in(home).installation().resolve("data"));
    Path key = Files.createFile(data.resolve("peer.key"));

    Installer.uninstall(user.in(home));

    try (var files = Files.walk(home)) {
      assertThat(files.filter(Files::isRegularFile)).containsExactly(key);
    }
  }

  @Test
  void uninstallLeavesTheCommandThatPipHasWritten() throws IOException {
    Path bin = Files.createDirectories(folder.resolve(".local/bin"));
    Path command = Files.writeString(bin.resolve("grapevine"), "from grapevine_run import main");

    Installer.uninstall(new FakeTerminal(folder).in(folder));

    assertThat(command).exists();
  }

  /** Runs a line of shell, in which the command starts a script in place of Java. */
  private String withJava(String code, String line) throws IOException {
    return withJava(code, line, "");
  }

  /** The same for a user with this PATH, on which the installer looks for Python. */
  private String withJava(String code, String line, String path) throws IOException {
    FakeTerminal user = new FakeTerminal(folder);
    user.environment.put("PATH", path);
    Installer.install(
        Files.writeString(folder.resolve("download.jar"), "no jar"),
        user.in(folder),
        Optional.of(CLIENT));
    assertThat(Files.writeString(folder.resolve("java"), code).toFile().setExecutable(true))
        .isTrue();
    Path script = folder.resolve(".local/bin/grapevine");
    Files.writeString(
        script, Files.readString(script).replaceFirst("(?m)^_java=.*", "_java=./java"));
    return new ProcessBuilder("sh", "-c", "PATH=.local/bin:$PATH; " + line)
        .directory(folder.toFile())
        .start()
        .inputReader()
        .readAllAsString();
  }

  /** Java names the file that it was given, since that is no jar. */
  private static Path jarOfCommand(Path home) throws IOException {
    Process command = new ProcessBuilder(home.resolve(".local/bin/grapevine").toString()).start();
    String errors = command.errorReader().readAllAsString();
    return Path.of(errors.replaceAll("(?s).*jarfile ([^\n]*).*", "$1"));
  }

  @Test
  void peerIsFoundFromAnyFolder() throws IOException {
    FakeTerminal user = new FakeTerminal(folder);
    PeerFolders elsewhere = new PeerFolders(user.in(folder));
    assertThat(elsewhere.find()).isEqualTo(folder.resolve(".local/share/grapevine"));

    Path first = peer(user, "first");
    Path second = peer(user, "second");

    assertThat(elsewhere.find()).isEqualTo(first);
    try (var _ =
        AddressFile.publish(second.resolve("data/access.key"), "http://127.0.0.1:1", null)) {
      assertThat(elsewhere.find()).isEqualTo(second);
      assertThat(new PeerFolders(user.in(first)).find()).isEqualTo(first);
    }
  }

  @Test
  void unpackedArchiveWithDataDoesNotBecomeTheUsersPeer() throws IOException {
    FakeTerminal user = new FakeTerminal(folder);
    Path archive = folder.resolve("archive");
    Path planted = Files.createDirectories(archive.resolve("data"));
    Files.createFile(planted.resolve("peer.key"));
    PeerFolders inArchive = new PeerFolders(user.in(archive));

    inArchive.remember();
    assertThat(inArchive.find()).isEqualTo(folder.resolve(".local/share/grapevine"));

    Path own = peer(user, "own");
    Files.createSymbolicLink(planted.resolve("address"), own.resolve("data/address"));
    try (var _ = AddressFile.publish(own.resolve("data/access.key"), "http://127.0.0.1:1", null)) {
      assertThat(inArchive.find()).isEqualTo(own);
    }
  }

  private Path peer(FakeTerminal user, String name) throws IOException {
    Path peer = folder.resolve(name);
    new PeerFolders(user.in(peer)).remember();
    Files.createFile(Files.createDirectories(peer.resolve("data")).resolve("peer.key"));
    return peer;
  }
}
