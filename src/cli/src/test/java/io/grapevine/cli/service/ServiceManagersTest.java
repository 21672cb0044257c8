package io.grapevine.cli.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.grapevine.cli.client.FakeTerminal;
import io.grapevine.cli.client.Terminal;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.xpath.XPathFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The files and the calls of each manager. No real one is called. */
@Tag("slow")
class ServiceManagersTest {
  private final Path home;
  private final FakeTerminal user;
  private final Terminal terminal;
  private final Launch launch;
  private final List<String> calls = new ArrayList<>();

  /** By a part of the command line. Every other call succeeds. */
  private final Map<String, Programs.Result> answers = new HashMap<>();

  private Consumer<List<String>> duringCall = _ -> {};

  ServiceManagersTest(@TempDir Path home) throws IOException {
    this.home = home;
    user = new FakeTerminal(home);
    terminal = user.in(home);
    Path folder = home.resolve("100% R&D");
    Files.createDirectories(folder.resolve("data"));
    launch =
        new Launch(
            "grapevine",
            folder,
            List.of("/bin/sh", "/opt/$my tools/grapevine"),
            Map.of("GRAPEVINE_NAME", "a \"b\" \\ <5%>"));
    answers.put("show-environment", new Programs.Result(true, "LANG=C\nHOME=" + home));
    answers.put("id -u", new Programs.Result(true, "501"));
  }

  private Programs.Result answer(List<String> words) {
    String line = String.join(" ", words);
    calls.add(line);
    duringCall.accept(words);
    return answers.entrySet().stream()
        .filter(one -> line.contains(one.getKey()))
        .map(Map.Entry::getValue)
        .findFirst()
        .orElse(new Programs.Result(true, ""));
  }

  private Systemd systemd() {
    return new Systemd(launch, terminal, this::answer);
  }

  private Path unit() {
    return home.resolve(".config/systemd/user/grapevine.service");
  }

  @Test
  void unitEscapesWhatSystemdWouldExpandAndKeepsRunsAlive() throws IOException {
    systemd().start();

    assertThat(Files.readAllLines(unit()))
        .contains(
            "ExecStart=\"/bin/sh\" \"/opt/$$my tools/grapevine\" \"start\" \"--foreground\"",
            "WorkingDirectory=" + home + "/100%% R&D",
            "Environment=\"GRAPEVINE_NAME=a \\\"b\\\" \\\\ <5%%>\"",
            "KillMode=process");
    assertThat(calls)
        .containsSubsequence(
            "systemctl --user daemon-reload", "systemctl --user enable --now grapevine.service");
  }

  @Test
  void unitPassesTheCheckOfSystemd() throws IOException {
    assumeTrue(Programs.execute(List.of("systemd-analyze", "--version")).isOk(), "no systemd");
    systemd().start();

    Programs.Result check =
        Programs.execute(List.of("systemd-analyze", "verify", "--man=no", unit().toString()));

    assertThat(check.output().lines().filter(line -> line.contains("grapevine.service")))
        .allMatch(line -> line.contains("DelegateSubgroup"));
  }

  @Test
  void systemdTurnsLingeringOnAndThenPromisesARestart() throws IOException {
    duringCall =
        words -> {
          if (words.contains("enable-linger")) {
            answers.put("show-user", new Programs.Result(true, "Linger=yes"));
          }
        };

    assertThat(systemd().isAvailable()).isTrue();
    assertThat(systemd().start()).contains("also after a restart").doesNotContain("loginctl");
  }

  @Test
  void systemdSaysWhenLingeringIsRefused() throws IOException {
    assertThat(systemd().isAvailable()).isTrue();
    assertThat(systemd().start()).contains("while you are logged in", "loginctl enable-linger");
  }

  @Test
  void systemdIsNotUsedOverSshWithoutLingering() {
    user.environment.put("SSH_CONNECTION", "10.0.0.2 50000 10.0.0.3 22");

    assertThat(systemd().isAvailable()).isFalse();
  }

  @Test
  void systemdOfAnotherHomeIsLeftAlone() {
    answers.put("show-environment", new Programs.Result(true, "HOME=/home/real"));

    assertThat(systemd().isAvailable()).isFalse();
    assertThat(calls).hasSize(1);
  }

  @ParameterizedTest
  @CsvSource({
    "'100% R&D', true, true",
    "'a\nExecStartPre=evil', false, false",
    "'a\rb', false, false",
    "'a\\', false, true",
    "'a ', false, true"
  })
  void managerIsNotUsedForAFolderThatItsFileCannotName(
      String name, boolean bySystemd, boolean byLaunchd) {
    Launch odd = new Launch("grapevine", home.resolve(name), launch.program(), Map.of());

    assertThat(new Systemd(odd, terminal, this::answer).isAvailable()).isEqualTo(bySystemd);
    assertThat(new Launchd(odd, terminal, this::answer).isAvailable()).isEqualTo(byLaunchd);
  }

  @Test
  void lineBreakInThePathOfTheProgramIsNamed() {
    Launch odd = new Launch("grapevine", home, List.of("/bin/sh", "/a\nb"), Map.of());

    assertThat(new Systemd(odd, terminal, this::answer).isAvailable()).isFalse();
    assertThat(user.errors()).contains("cannot be a service", "\"/a?b\"");
  }

  @Test
  void unitIsDeletedOnlyAfterThePeerHasStopped() throws IOException {
    systemd().start();
    List<Boolean> existsAtStop = new ArrayList<>();
    duringCall =
        words -> {
          if (words.contains("disable")) {
            existsAtStop.add(Files.exists(unit()));
          }
        };

    systemd().remove();

    assertThat(existsAtStop).containsExactly(true);
    assertThat(unit()).doesNotExist();
  }

  @Test
  void refusalOfAManagerIsQuoted() {
    answers.put("enable --now", new Programs.Result(false, "Unit is masked."));

    assertThatThrownBy(() -> systemd().start()).hasMessageContaining("Unit is masked.");
  }

  @Test
  void launchAgentIsWrittenLoadedAndRemoved() throws Exception {
    Launchd launchd = new Launchd(launch, terminal, this::answer);
    Path file = home.resolve("Library/LaunchAgents/io.grapevine.peer.plist");

    launchd.start();

    byte[] plist = Files.readAllBytes(file);
    assertThat(xpath(plist, "//array/string[2]")).isEqualTo("/opt/$my tools/grapevine");
    assertThat(xpath(plist, valueOf("GRAPEVINE_NAME"))).isEqualTo("a \"b\" \\ <5%>");
    assertThat(xpath(plist, valueOf("StandardErrorPath"))).isEqualTo(launch.log().toString());
    assertThat(xpath(plist, valueOf("ExitTimeOut"))).isEqualTo("100");
    assertThat(calls).contains("launchctl bootstrap gui/501 " + file);

    answers.put("print", new Programs.Result(true, "last exit code = (never exited)"));
    assertThat(launchd.hasEnded()).isFalse();
    answers.put("print", new Programs.Result(true, "last exit code = 1"));
    assertThat(launchd.hasEnded()).isTrue();

    answers.put("print", new Programs.Result(false, "Could not find service"));
    launchd.remove();
    assertThat(calls).contains("launchctl bootout gui/501/io.grapevine.peer");
    assertThat(file).doesNotExist();
  }

  @Test
  void serviceGetsThePathAndTheSettingsButNoOtherVariables() {
    user.environment.putAll(Map.of("PATH", "/a:.::/b:/a", "AWS_SECRET_ACCESS_KEY", "secret"));

    Launch usual =
        Launch.of(
            terminal,
            terminal.installation(),
            List.of(),
            new KeptSettings(List.of("SERVER_PORT=1")));

    assertThat(usual.variables()).containsOnlyKeys("HOME", "PATH", "SERVER_PORT");
    assertThat(usual.variables().get("PATH")).startsWith("/a:/b");
    assertThat(Launch.path("/bin", true)).isEqualTo("/bin:/usr/lib/wsl/lib");
    assertThat(usual.name()).isEqualTo("grapevine");
    assertThat(Launch.of(terminal, home, List.of(), new KeptSettings(List.of())).name())
        .matches("grapevine-\\p{XDigit}{8}");
  }

  private static String valueOf(String key) {
    return "//key[.='%s']/following-sibling::*[1]".formatted(key);
  }

  private static String xpath(byte[] xml, String path) throws Exception {
    var parser = DocumentBuilderFactory.newDefaultInstance().newDocumentBuilder();
    return XPathFactory.newDefaultInstance()
        .newXPath()
        .evaluate(path, parser.parse(new ByteArrayInputStream(xml)));
  }
}
