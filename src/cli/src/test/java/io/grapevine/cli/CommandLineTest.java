package io.grapevine.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.cli.client.Json;
import io.grapevine.cli.client.Terminal;
import io.grapevine.cli.commands.Command;
import io.grapevine.cli.commands.ServiceCommand;
import io.grapevine.coordination.machine.LocalHostName;
import io.grapevine.job.data.Digest;
import io.grapevine.libp2p.identity.KeyFile;
import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.pnet.PreSharedKey;
import io.grapevine.membership.Invitation;
import io.grapevine.network.membership.Membership;
import io.grapevine.network.membership.MembershipFile;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;

class CommandLineTest {
  private final ByteArrayOutputStream out = new ByteArrayOutputStream();
  private final ByteArrayOutputStream errors = new ByteArrayOutputStream();
  private final CommandLine commands = commands("");

  private CommandLine commands(String input) {
    return new CommandLine(
        new Terminal(
            Map.of("HOME", "/nowhere"),
            Path.of("/nowhere"),
            new ByteArrayInputStream(input.getBytes(UTF_8)),
            new PrintStream(out, true, UTF_8),
            new PrintStream(errors, true, UTF_8),
            false));
  }

  @Test
  void settingsAloneStartAPeer() {
    assertThat(commands.run("--server.port=9090", "--debug")).isEqualTo(Command.START_PEER);
    assertThat(commands.run("start", "--server.port=9090")).isEqualTo(Command.START_PEER);
    assertThat(commands.run()).isEqualTo(Command.START_PEER);
    assertThat(commands.run("--server.port=9090", "help")).isEqualTo(Command.DONE);
  }

  @Test
  void helpBeginsWithTheFirstStep() {
    assertThat(commands.run("--help")).isEqualTo(Command.DONE);

    assertThat(out.toString(UTF_8).lines().findFirst().orElseThrow())
        .endsWith("grapevine invite --mine");
  }

  @Test
  void inviteWithoutATerminalStartsNoPeerAndNamesTheFirstStep() {
    assertThat(commands.run("invite")).isEqualTo(Command.FAILED);

    assertThat(errors.toString(UTF_8)).contains("is not running", "grapevine join");
  }

  @Test
  void statusFailsWithoutAPeerAndStopDoesNot() {
    assertThat(commands.run("status", "--json")).isEqualTo(Command.FAILED);
    assertThat(commands.run("stop", "--json")).isEqualTo(Command.DONE);

    assertThat(out.toString(UTF_8))
        .containsSubsequence("\"running\":false", "\"unavailable\"", "\"wasRunning\":false");
  }

  @Test
  void joinSaysThatTheInviterHasAnotherVersion(@TempDir Path folder) {
    Invitation any = invitation();
    String line = new Invitation(any.key(), any.inviter(), List.of(), null, "9.1.0").toLine();

    commands("\n" + line).run("join", "--grapevine.identity.key-file=" + folder.resolve("key"));

    assertThat(errors.toString(UTF_8)).contains("the inviting machine has Grapevine 9.1.0");
    assertThat(out.toString(UTF_8)).contains("has joined", "grapevine lend");
  }

  @Test
  void unknownCommandPointsToTheHelp() {
    assertThat(commands.run("invit")).isEqualTo(Command.WRONG_USAGE);

    assertThat(errors.toString(UTF_8)).contains("There is no command invit.", "grapevine help");
  }

  @ParameterizedTest
  @CsvSource({"stauts, status", "Doctor, doctor", "uninst, uninstall", "invite --mien, --mine"})
  void mistypedWordLeadsToTheRightOne(String words, String right) {
    assertThat(commands.run(words.split(" "))).isEqualTo(Command.WRONG_USAGE);
    assertThat(errors.toString(UTF_8)).contains("Did you mean " + right + "?");
  }

  @Test
  void helpGroupsTheCommandsAndListsEachOnce() {
    commands.run("help");

    assertThat(out.toString(UTF_8))
        .containsSubsequence(
            "Getting started:", "  invite ", "  doctor ", "Your network:", "  leave ")
        .containsOnlyOnce("  invite ");
  }

  @Test
  void settingWithoutDashesIsRecognised() {
    assertThat(commands.run("server.port=9090")).isEqualTo(Command.WRONG_USAGE);

    assertThat(errors.toString(UTF_8)).contains("--server.port=").doesNotContain("9090");
  }

  @Test
  void invitationIsReadFromStandardInput(@TempDir Path folder) throws Exception {
    Path keyFile = folder.resolve("peer.key");
    Invitation invitation = invitation();

    int status =
        commands(invitation.toLine() + "\n")
            .run(
                "join",
                "--grapevine.identity.key-file=" + keyFile,
                "--server.port=0",
                "--grapevine.name=attic");

    assertThat(status).as("%s", errors).isEqualTo(Command.START_PEER);
    Membership joined =
        Membership.load(
            KeyFile.loadOrCreate(keyFile), MembershipFile.beside(keyFile), InstantSource.system());
    assertThat(joined.keys()).containsExactly(invitation.key());
    assertThat(LocalHostName.givenBeside(keyFile)).hasContent("attic");
  }

  @Test
  void lineForAnOwnMachineStaysUnusedWithoutATerminalOrAYes(@TempDir Path folder) {
    Invitation any = invitation();
    Digest secret = Digest.of(new byte[1]);
    var ticket = new Invitation.Ticket(secret, secret, any.inviter());
    String line = new Invitation(any.key(), any.inviter(), List.of(), ticket).toLine();

    int status =
        commands(line).run("join", "--grapevine.identity.key-file=" + folder.resolve("peer.key"));

    assertThat(status).isEqualTo(Command.FAILED);
    assertThat(errors.toString(UTF_8)).contains("grapevine join -y");
    assertThat(folder).isEmptyDirectory();
  }

  @Test
  void versionStartsNoPeer() {
    assertThat(CommandLine.startsPeer("--version")).isFalse();
    assertThat(commands.run("--version")).isEqualTo(Command.DONE);

    assertThat(out.toString(UTF_8)).startsWith("Grapevine ").hasLineCount(1);
  }

  @Test
  void unknownOptionLeadsToItsSetting() {
    assertThat(CommandLine.startsPeer("--host=0.0.0.0")).isFalse();
    assertThat(commands.run("members", "--port=9090")).isEqualTo(Command.WRONG_USAGE);

    assertThat(errors.toString(UTF_8))
        .contains("There is no option --port. Write --server.port=9090");
  }

  @Test
  void invitationIsRefusedAsAnArgument() {
    assertThat(commands.run("join", invitation().toLine())).isEqualTo(Command.FAILED);

    assertThat(errors.toString(UTF_8)).contains("echo LINE | grapevine join");
  }

  @ParameterizedTest
  @CsvSource({
    "members --json --nonsense, usage, 2",
    "--json members, usage, 2",
    "nonsense --json, usage, 2",
    "join --json LINE, failed, 1",
    "members --json, unavailable, 1"
  })
  void failureIsTheOnlyJsonLine(String words, String code, int exitCode) {
    assertThat(commands.run(words.split(" "))).isEqualTo(exitCode);

    assertThat(out.toString(UTF_8)).hasLineCount(1).startsWith("{\"type\":\"error\",");
    JsonNode error = Json.read(out.toByteArray());
    assertThat(error.path("code").asString()).isEqualTo(code);
    assertThat(error.path("exitCode").asInt()).isEqualTo(exitCode);
    assertThat(errors.toString(UTF_8)).contains(error.path("message").asString());
  }

  @Test
  void jsonReplacesTheTextAndIsAnOptionOfEveryCommand() {
    assertThat(commands.run("help", "--json")).isEqualTo(Command.DONE);

    assertThat(out.toString(UTF_8).lines())
        .hasSizeGreaterThanOrEqualTo(ServiceCommand.values().length)
        .allSatisfy(
            line -> assertThat(line).startsWith("{\"type\":\"command\",").contains("[\"--json\"]"));
  }

  private static Invitation invitation() {
    SecureRandom random = new SecureRandom();
    return new Invitation(
        PreSharedKey.generate(random), KeyPair.generate(random).peerId(), List.of(), null);
  }
}
