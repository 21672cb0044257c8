package io.grapevine.run.consent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.grapevine.coordination.PeerNames;
import io.grapevine.job.JobOptions;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.rest.FakeMembers;
import io.grapevine.run.sandbox.Lending;
import io.grapevine.run.sandbox.Lendings;
import io.grapevine.testing.FakeCoordinationService.Peers;
import io.grapevine.testing.NoArchive;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

class ConsentTest {
  private static final PeerId COLLEAGUE = FakeMembers.OTHER;
  private static final PeerId BOX = Peers.numbered(2);
  private static final PeerId NAS = Peers.numbered(3);

  @TempDir private Path data;

  private final FakeMembers members = new FakeMembers();
  private Lending lending;
  private Consent consent;

  @BeforeEach
  void start() throws IOException {
    members.forgetListeners();
    lending = Lendings.ofNormalUser(data.resolve("lending.json"));
    assumeTrue(Lendings.hasSandbox(), "this system has no sandbox");
    PeerNames names = new PeerNames(Peers.SELF, "laptop", new NoArchive());
    consent = Consent.start(data, lending, members, names, Runnable::run);
  }

  @Test
  void memberIsNotTrustedUntilTheUserSaysSo() throws IOException {
    assertThat(consent.workers()).containsOnly(Peers.SELF);
    assertThat(consent.isUndecided(COLLEAGUE)).isTrue();

    consent.trust(COLLEAGUE);
    start();
    assertThat(consent.workers()).containsOnly(Peers.SELF, COLLEAGUE);

    consent.distrust(COLLEAGUE);
    start();
    assertThat(consent.workers()).containsOnly(Peers.SELF);
    assertThat(consent.isUndecided(COLLEAGUE)).isFalse();
  }

  @Test
  void trustedMachinesFitIntoAJob() throws IOException {
    for (int i = 0; i < Consent.TRUSTED_MAX; i++) {
      members.addOwn(Peers.numbered(10 + i));
    }

    assertThat(consent.trust(BOX)).isFalse();
    assertThat(consent.workers()).hasSize(JobOptions.WORKERS_MAX).doesNotContain(BOX);
  }

  @Test
  void machineThatIsInvitedAsAnOwnOneIsTrustedAndMayRunCommands() throws Exception {
    members.inviteOwn();
    start();
    members.addOwn(BOX);

    assertThat(consent.trusted()).containsOnly(BOX);
    assertThat(lending.terms().to()).containsOnly(BOX);
  }

  @Test
  void yesAtJoinAlsoCoversOwnMachinesThatJoinLater() throws IOException {
    join(true);
    members.addOwn(NAS);

    assertThat(consent.trusted()).containsOnly(BOX, NAS);
    assertThat(lending.terms().to()).containsOnly(BOX, NAS);
  }

  @Test
  void noAtJoinLendsNothingAndOverrulesAnEarlierYes() throws IOException {
    join(true);
    join(false);
    members.addOwn(NAS);

    assertThat(consent.trusted()).containsOnly(BOX, NAS);
    assertThat(lending.terms().to()).isEmpty();
  }

  @Test
  void consentThatTheUserTookBackStaysOff() throws IOException {
    join(true);
    consent.distrust(BOX);
    consent.lend(Lending.Terms.NONE);

    start();
    members.addOwn(NAS);

    assertThat(consent.trusted()).containsOnly(NAS);
    assertThat(lending.terms().to()).isEmpty();
  }

  @Test
  void removalEndsLendingAndTrustAndANewInvitationRestoresNeither() throws Exception {
    allow(COLLEAGUE, BOX);

    members.remove(COLLEAGUE);
    assertThat(lending.terms().to()).containsOnly(BOX);
    allow(COLLEAGUE, BOX);
    members.add(COLLEAGUE);
    start();

    assertThat(lending.terms().to()).containsOnly(BOX);
    assertThat(consent.trusted()).containsOnly(BOX);
  }

  @Test
  void removalCountsEvenIfTheMachineWasInvitedAgainWhileThisOneWasOff() throws Exception {
    allow(COLLEAGUE);
    members.forgetListeners();
    members.remove(COLLEAGUE);
    members.add(COLLEAGUE);

    start();
    assertThat(lending.terms().to()).isEmpty();
    assertThat(consent.trusted()).isEmpty();

    allow(COLLEAGUE);
    start();
    assertThat(lending.terms().to()).containsOnly(COLLEAGUE);
    assertThat(consent.trusted()).containsOnly(COLLEAGUE);
  }

  @Test
  void removalEndsLendingThatASettingFixes() throws Exception {
    lending.fix(List.of(COLLEAGUE, BOX));

    members.remove(COLLEAGUE);

    assertThat(lending.terms().to()).containsOnly(BOX);
  }

  @Test
  void removalEndsLendingAndTrustEvenIfNoFileCanBeWritten() throws Exception {
    allow(COLLEAGUE, BOX);
    for (String name : List.of("lending.json", "consent.json")) {
      Files.delete(data.resolve(name));
      Files.createDirectories(data.resolve(name).resolve("obstacle"));
    }

    members.remove(COLLEAGUE);

    assertThat(lending.terms().to()).containsOnly(BOX);
    assertThat(consent.trusted()).containsOnly(BOX);
  }

  @Test
  void removalOfThisMachineEndsItsLendingAndTrust() throws Exception {
    allow(COLLEAGUE, Peers.SELF);

    members.remove(Peers.SELF);

    assertThat(lending.terms().to()).containsOnly(Peers.SELF);
    assertThat(consent.trusted()).isEmpty();
  }

  @Test
  @ExtendWith(OutputCaptureExtension.class)
  void startLogsToWhomTheMachineIsLent(CapturedOutput log) throws IOException {
    allow(COLLEAGUE);

    start();

    assertThat(log).contains(COLLEAGUE + " may run commands here");
  }

  @Test
  void answerAtJoinLendsWithoutASandboxUntilTheMachineIsTakenBack() throws Exception {
    members.forgetListeners();
    members.addOwn(BOX);
    ConsentFile.recordJoin(data, true, true);
    start();
    members.addOwn(Peers.numbered(10));

    assertThat(lending.terms().to()).containsOnly(BOX, Peers.numbered(10));
    assertThat(lending.terms().noSandbox()).isTrue();

    consent.lend(Lending.Terms.NONE);
    members.inviteOwn();
    members.addOwn(Peers.numbered(11));

    assertThat(lending.terms().to()).containsOnly(Peers.numbered(11));
    assertThat(lending.terms().noSandbox()).isFalse();
  }

  @Test
  void damagedFileStopsTheStart() throws IOException {
    Files.writeString(data.resolve("consent.json"), "{}");

    assertThatIOException().isThrownBy(this::start).withMessageContaining("damaged");
  }

  /** Joins the network of the box by a line of {@code invite --mine}. */
  private void join(boolean mayRunHere) throws IOException {
    members.forgetListeners();
    members.addOwn(BOX);
    ConsentFile.recordJoin(data, mayRunHere, false);
    start();
  }

  private void allow(PeerId... peers) throws IOException {
    assertThat(consent.lend(new Lending.Terms(List.of(peers), List.of()))).isEmpty();
    for (PeerId peer : peers) {
      consent.trust(peer);
    }
  }
}
