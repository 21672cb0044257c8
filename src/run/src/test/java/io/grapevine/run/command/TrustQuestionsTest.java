package io.grapevine.run.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.grapevine.cli.client.FakeTerminal;
import io.grapevine.cli.client.PeerClient;
import io.grapevine.cli.client.Terminal;
import io.grapevine.cli.commands.Arguments;
import io.grapevine.coordination.KnownPeer;
import io.grapevine.job.message.Announcement;
import io.grapevine.job.selection.Attributes;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.rest.FakeMembers;
import io.grapevine.rest.RestTest;
import io.grapevine.run.FakeRuns;
import io.grapevine.run.api.RunSlice;
import io.grapevine.run.consent.Consent;
import io.grapevine.run.job.Machines;
import io.grapevine.run.sandbox.Lending;
import io.grapevine.run.store.Run;
import io.grapevine.testing.FakeCoordinationService.Peers;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.annotation.Import;

/** The question before the first run, against the real controllers. The box says that it lends. */
@Import(RunSlice.class)
@Tag("slow")
class TrustQuestionsTest extends RestTest {
  private static final PeerId BOX = Peers.numbered(77);

  @Autowired private FakeMembers members;
  @Autowired private Consent consent;
  @Autowired private Machines machines;
  @TempDir private Path home;

  private final List<String> questions = new ArrayList<>();
  private Terminal terminal;

  @BeforeEach
  void addTheBox() {
    members.reset(false);
    members.add(BOX);
    service.names().heard(BOX, "box", null);
    var types = new TreeSet<>(Set.of(Lending.TYPE));
    var said = new Announcement(BOX, "box", types, null, "1.0", List.of(), Attributes.NONE);
    service.know(new KnownPeer(said, Instant.EPOCH, false));
    FakeTerminal user = new FakeTerminal(home);
    user.environment.put(PeerClient.URL, "http://127.0.0.1:" + port);
    terminal = user.in(home);
  }

  /** The peer then forgets what the user has decided. */
  @AfterEach
  void removeTheBox() throws Exception {
    members.remove(BOX);
  }

  @Test
  void questionComesOnceAndAYesTrustsTheMachine() throws IOException {
    askBefore(true, "run", "true");
    askBefore(true, "run", "true");
    askBefore(true, "run", "--on", "box", "true");

    assertThat(questions)
        .singleElement()
        .asString()
        .contains(BOX.toString())
        .contains("every project", "can change these files", "can run code here")
        .endsWith("Trust box?");
    assertThat(consent.trusted()).contains(BOX);
  }

  @Test
  void questionDoesNotComeAgainAfterANoUnlessTheRunNamesTheMachine() throws IOException {
    askBefore(false, "run", "true");
    askBefore(true, "run", "true");
    assertThat(questions).hasSize(1);
    assertThat(consent.trusted()).doesNotContain(BOX);

    askBefore(true, "run", "--on", "box", "true");
    assertThat(consent.trusted()).contains(BOX);
  }

  @Test
  void runWithoutATerminalDecidesNothingAndFailsIfItNamesTheMachine() throws IOException {
    askBefore(null, "run", "true");

    assertThatIOException()
        .isThrownBy(() -> askBefore(null, "run", "--yes", "--on", "box", "true"))
        .withMessageEndingWith("grapevine trust box");
    assertThat(consent.isUndecided(BOX)).isTrue();
  }

  @Test
  void trustAndLendStillKnowTheNameOfARemovedMachine() throws Exception {
    members.remove(BOX);

    for (String line : List.of("trust --off ", "lend --off --to ")) {
      assertThat(run(line + "box")).isZero();
      assertThatIOException()
          .isThrownBy(() -> run(line + "bxo"))
          .withMessageContaining("no member");
    }
  }

  @Test
  void onAllLeavesThisMachineOutWhileItLendsOnlyToOthers() throws Exception {
    try (FakeRuns peer = new FakeRuns(home)) {
      var types = new TreeSet<>(Set.of(Lending.TYPE));
      var own = new Announcement(Peers.SELF, "", types, null, "1.0", List.of(), Attributes.NONE);
      peer.service.know(new KnownPeer(own, Instant.EPOCH, true));

      assertThat(peer.grapevine("run", "--on", "all", "true")).isEqualTo(Run.FAILED);
      assertThat(peer.user.errors()).contains("No machine that you trust lends to you");
    }
  }

  private int run(String line) throws IOException {
    Arguments arguments = Arguments.parse(List.of(line.split(" ")));
    return arguments.command().run(arguments, terminal);
  }

  private void askBefore(@Nullable Boolean answer, String... words) throws IOException {
    new TrustQuestions(
            machines,
            terminal,
            question -> {
              questions.add(question);
              return Optional.ofNullable(answer);
            })
        .askBefore(Arguments.parse(List.of(words)));
  }
}
