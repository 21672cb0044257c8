package io.grapevine.network.membership;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grapevine.coordination.directory.PeerNames;
import io.grapevine.job.data.Digest;
import io.grapevine.ledger.Payee;
import io.grapevine.libp2p.gossip.config.GossipConfig;
import io.grapevine.libp2p.host.DialException;
import io.grapevine.libp2p.host.Host;
import io.grapevine.libp2p.host.Stream;
import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.libp2p.pnet.PreSharedKey;
import io.grapevine.libp2p.pnet.PrivateNetwork;
import io.grapevine.libp2p.pubsub.PubSub;
import io.grapevine.libp2p.pubsub.PubSubObserver;
import io.grapevine.membership.Invitation;
import io.grapevine.membership.MemberList;
import io.grapevine.membership.Rights;
import io.grapevine.membership.Statement;
import io.grapevine.testing.NoArchive;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Hosts with private networks, over TCP. */
@Tag("slow")
class MembershipTest {
  private static final Duration SOON = Duration.ofSeconds(30);
  private static final Rights RENDER = Rights.parse(",render");
  private static final Rights GPUS = Rights.parse("gpus,embed");
  private static final String SECRET = "0123456789abcdefghijklmnopqrstuv";

  @TempDir private Path folder;

  private final SecureRandom random = new SecureRandom();
  private final List<Host> hosts = new ArrayList<>();
  private final List<Machine> machines = new ArrayList<>();
  private volatile Instant now = Instant.parse("2026-03-01T12:00:00Z");

  @AfterEach
  void stop() {
    hosts.parallelStream().forEach(Host::close);
    for (Machine machine : machines) {
      synchronized (machine.membership) {
        // It has stopped writing into the folder.
      }
    }
  }

  @Test
  void invitedMachineJoinsWithOnlyTheInvitationString() throws Exception {
    Machine anna = founder();
    Machine bert = joined("bert", Invitation.parse(anna.membership.invite(Rights.FULL).toLine()));

    bert.host.connect(bert.membership.addresses().getFirst(), SOON);

    assertThat(bert.membership.members()).containsExactly(anna.id(), bert.id());
    assertThat(Files.getPosixFilePermissions(bert.file.path()))
        .isEqualTo(PosixFilePermissions.fromString("rw-------"));
  }

  @Test
  void newcomerGetsAListThatIsLongerThanAMessageOfNoise() throws Exception {
    KeyPair keys = KeyPair.generate(random);
    MemberList list = MemberList.found(keys, Digest.of(new byte[0]));
    // Each admission names all removals before it, so few statements make a long list.
    PeerId restless = KeyPair.generate(random).peerId();
    while (list.statements().stream().mapToInt(Statement::size).sum() < 60_000) {
      list = list.remove(keys, restless, list.id()).admit(keys, restless, Rights.FULL, list.id());
    }
    KeyPair other = KeyPair.generate(random);
    list = list.appoint(keys, other.peerId(), list.id());
    for (int more = 0; more < 5; more++) {
      list = list.admit(other, restless, Rights.FULL, list.id());
    }
    file("anna").create(PreSharedKey.generate(random), list);
    Machine anna = start("anna", keys, file("anna"));

    assertThat(invited("bert", anna).membership.members()).contains(restless);
  }

  @Test
  void invitationWorksForOneIdentityUntilThatIsRemoved() throws Exception {
    Machine anna = founder();
    Invitation invitation = anna.membership.invite(Rights.FULL);
    Machine bert = joined("bert", invitation);

    JoinClient.join(invitation, bert.keys, bert.file);
    assertThatThrownBy(() -> joined("second", invitation))
        .hasMessageContaining("already been used");
    assertThat(file("second").path()).doesNotExist();

    anna.membership.remove(bert.id());
    assertThatThrownBy(() -> JoinClient.join(invitation, bert.keys, bert.file))
        .hasMessageContaining("already been used");
    assertThat(anna.membership.members()).containsExactly(anna.id());
  }

  @Test
  void removalEndsTheOpenInvitations() throws Exception {
    Machine anna = founder();
    Machine bert = invited("bert", anna);
    Invitation spare = anna.membership.invite(Rights.FULL);

    anna.membership.remove(bert.id());

    assertThatThrownBy(() -> joined("second", spare)).hasMessageContaining("no longer valid");
  }

  @Test
  void invitationSurvivesARestartAndEndsAfterADay() throws Exception {
    Machine anna = founder();
    Invitation early = anna.membership.invite(Rights.FULL);
    now = now.plus(Duration.ofHours(1));
    Invitation late = anna.membership.invite(Rights.FULL);
    anna.host.close();
    assertThatThrownBy(() -> joined("bert", late)).isInstanceOf(DialException.class);

    Machine back = restart(anna);
    now = now.plus(Duration.ofHours(23));

    assertThatThrownBy(() -> joined("bert", at(back, early)))
        .hasMessageContaining("expire after a day");
    assertThat(joined("bert", at(back, late)).membership.members()).hasSize(2);
  }

  @Test
  void invitationStaysUsedAfterTheInviterIsRestored() throws Exception {
    Machine anna = founder();
    Invitation invitation = anna.membership.invite(Rights.FULL);
    byte[] backup = Files.readAllBytes(anna.file.path());
    Machine bert = joined("bert", invitation);
    anna.host.close();
    Files.write(anna.file.path(), backup);

    Machine restored = restart(anna);
    bert.connect(restored);

    assertThatThrownBy(() -> joined("carl", at(restored, invitation)))
        .hasMessageContaining("already been used");
  }

  @Test
  void memberThatWasOffAdmitsANewcomerWithoutAnAdministrator() throws Exception {
    Machine anna = founder();
    Machine bert = invited("bert", anna);
    Machine carl = invited("carl", anna);
    Machine dora = invited("dora", anna);
    anna.host.close();

    bert.connect(carl);
    dora.connect(bert);

    await().atMost(SOON).until(() -> carl.membership.members().contains(dora.id()));
  }

  @Test
  void removedMachineLosesItsConnectionsEverywhereAndLearnsWhy() throws Exception {
    Machine anna = founder();
    Machine bert = invited("bert", anna);
    Machine carl = invited("carl", anna);
    Machine dora = invited("dora", anna);
    bert.connect(anna);
    carl.connect(bert);

    anna.membership.remove(carl.id());
    anna.membership.remove(dora.id());

    await().atMost(SOON).until(() -> carl.host.connectedPeers().isEmpty());
    assertThat(bert.host.isConnected(anna.id())).isTrue();
    assertThatThrownBy(() -> dora.connect(anna)).hasMessageContaining("needs an invitation");
    assertThat(dora.membership.isRemoved()).isTrue();
    assertThatThrownBy(() -> anna.connect(carl)).hasMessageContaining("not a member");
  }

  @Test
  void removedMachineComesBackByANewInvitation() throws Exception {
    Machine anna = founder();
    Machine bert = invited("bert", anna);
    anna.membership.remove(bert.id());
    Machine carl = invited("carl", anna);
    bert.host.close();

    JoinClient.join(anna.membership.invite(Rights.FULL), bert.keys, bert.file);

    carl.connect(restart(bert));
  }

  @Test
  void nonMemberWithTheNetworkKeyIsRefused() throws Exception {
    Machine anna = founder();
    Machine bert = invited("bert", anna);
    MembershipFile own = file("second");
    KeyPair keys = KeyPair.generate(random);
    MemberList invented = MemberList.found(keys, Digest.of(new byte[0]));
    own.create(bert.membership.keys().getFirst(), invented);
    Machine second = start("second", keys, own);
    Host silent = host(KeyPair.generate(random), keyOnly(bert));

    assertThatThrownBy(() -> second.connect(anna)).hasMessageContaining("needs an invitation");
    assertThatThrownBy(() -> anna.connect(second)).isInstanceOf(IOException.class);
    assertThatThrownBy(() -> anna.host.connect(address(silent), SOON))
        .hasMessageContaining("not a member");
    assertThatThrownBy(
            () -> {
              silent.connect(anna.address(), SOON);
              try (Stream stream = silent.open(anna.id(), List.of("/ipfs/id/1.0.0"), SOON)) {
                var _ = stream.input().read();
              }
            })
        .isInstanceOf(IOException.class);

    assertThat(anna.membership.members()).containsExactly(anna.id(), bert.id());
    assertThat(silent.peerStore().protocols(anna.id())).isEmpty();
  }

  @Test
  void gossipOfARemovedMachineIsDroppedWhenAMemberPassesItOn() throws Exception {
    Machine anna = founder();
    Machine bert = invited("bert", anna);
    Machine carl = invited("carl", anna);
    anna.membership.remove(carl.id());
    // Bert never learns of the removal, since it does not speak of members.
    Host relay = host(bert.keys, keyOnly(bert));
    List<String> heard = new CopyOnWriteArrayList<>();
    List<String> relayed = new CopyOnWriteArrayList<>();
    try (PubSub atAnna = subscribe(anna.host, heard);
        PubSub atRelay = subscribe(relay, relayed);
        PubSub atCarl = subscribe(carl.host, new ArrayList<>())) {
      relay.connect(anna.address(), SOON);
      relay.connect(carl.address(), SOON);
      await().atMost(SOON).until(() -> atRelay.mesh("news").size() == 2);
      await().atMost(SOON).until(() -> atCarl.publish("news", "removed".getBytes(UTF_8)) == 1);
      await().atMost(SOON).until(() -> !relayed.isEmpty());

      await()
          .atMost(SOON)
          .until(() -> atRelay.publish("news", new byte[0]) > 0 && heard.size() > 2);

      assertThat(heard).doesNotContain("removed");
      assertThat(atAnna.mesh("news")).containsExactly(bert.id());
    }
  }

  @Test
  void removedAdministratorCannotSplitTheNetworkThroughAMemberThatWasOffline() throws Exception {
    Machine anna = founder();
    Machine evil = invited("evil", anna);
    anna.membership.appoint(evil.id());
    Machine off = invited("off", anna);
    Machine carl = invited("carl", anna);
    evil.connect(carl);
    await().atMost(SOON).until(() -> evil.membership.administrators().contains(evil.id()));
    carl.host.close();
    anna.membership.remove(evil.id());
    evil.membership.remove(carl.id());
    evil.connect(off);
    await().atMost(SOON).until(() -> evil.membership.members().equals(off.membership.members()));
    Machine back = restart(carl);
    back.connect(anna);
    await().atMost(SOON).until(() -> !back.membership.members().contains(evil.id()));

    back.connect(off);

    await().atMost(SOON).until(() -> !off.host.isConnected(evil.id()));
    assertThat(off.membership.members()).containsExactlyInAnyOrder(anna.id(), off.id(), carl.id());
  }

  @Test
  void refusedMembershipChangeNamesTheAdministratorsThatCanMakeIt() throws Exception {
    Machine anna = founder();
    Machine bert = invited("bert", anna);
    anna.membership.appoint(bert.id());
    Machine carl = invited("carl", anna);
    bert.connect(carl);
    await().atMost(SOON).until(() -> bert.membership.administrators().size() == 2);

    assertThatThrownBy(() -> carl.membership.invite(Rights.FULL))
        .hasMessageEndingWith("on anna or bert.");
    assertThatThrownBy(() -> carl.membership.remove(bert.id())).hasMessageEndingWith("on anna.");
    assertThatThrownBy(() -> bert.membership.appoint(carl.id())).hasMessageEndingWith("on anna.");
    assertThatThrownBy(() -> bert.membership.remove(anna.id())).hasMessageContaining("new network");
    assertThat(invited("dora", bert).membership.members()).hasSize(4);
  }

  @Test
  void machineThatMovesDoesNotDisplaceTheAddressesOfOthers() throws Exception {
    Machine anna = founder();
    Machine carl = invited("carl", anna);
    carl.connect(anna);
    await().atMost(SOON).until(() -> anna.membership.addresses().contains(carl.address()));
    Machine bert = invited("bert", anna);

    for (int move = 0; move < 16; move++) {
      bert = restart(bert);
      bert.connect(anna);
      Multiaddr latest = bert.address();
      await().atMost(SOON).until(() -> anna.membership.addresses().contains(latest));
    }

    assertThat(anna.membership.addresses()).contains(carl.address());
  }

  @Test
  void addressThatAConnectedMemberGetsIsStored() throws Exception {
    Machine anna = founder();
    Machine bert = invited("bert", anna);
    bert.connect(anna);
    await().atMost(SOON).until(() -> anna.membership.addresses().contains(bert.address()));

    bert.host.announceAddresses(List.of(Multiaddr.parse("/ip4/127.0.0.2/tcp/1")));

    await().atMost(SOON).until(() -> anna.file.load().addresses().contains(bert.address()));
  }

  @Test
  void memberThatJoinsAgainLearnsTheNewAddressAndForgetsNothing() throws Exception {
    Machine anna = founder();
    Machine bert = invited("bert", anna);
    Machine carl = invited("carl", anna);
    carl.connect(bert);
    await().atMost(SOON).until(() -> bert.membership.addresses().contains(carl.address()));
    bert.host.close();
    Machine moved = restart(anna);

    JoinClient.join(moved.membership.invite(Rights.FULL), bert.keys, bert.file);

    Membership again = restart(bert).membership;
    assertThat(again.addresses()).startsWith(moved.address()).contains(carl.address());
  }

  @Test
  void newcomerKnowsWhichInvitationItHasRedeemed() throws Exception {
    Machine anna = founder();
    Invitation used = anna.membership.invite(Rights.FULL);
    Machine bert = joined("bert", used);

    assertThat(JoinClient.rejoin(used, bert.id(), bert.file)).isTrue();
    assertThat(JoinClient.rejoin(anna.membership.invite(Rights.FULL), bert.id(), bert.file))
        .isFalse();
    assertThat(JoinClient.hasJoined(bert.id(), bert.file)).isTrue();
    assertThat(JoinClient.hasJoined(anna.id(), anna.file)).isFalse();
  }

  @Test
  void invitationWithTheSameKeyAndAnotherListIsNotForTheSameNetwork() throws Exception {
    Machine anna = founder();
    Invitation real = anna.membership.invite(Rights.FULL);
    var ticket = new Invitation.Ticket(Digest.of(new byte[0]), real.ticket().secret(), false);
    Invitation forged = new Invitation(real.key(), real.inviter(), real.addresses(), ticket);

    assertThat(JoinClient.isMember(real, anna.id(), anna.file)).isTrue();
    assertThat(JoinClient.isMember(forged, anna.id(), anna.file)).isFalse();
  }

  @Test
  void peersOfTheSameProcessAreAdmittedAndNotDialledAtTheNextStart() throws Exception {
    Machine anna = founder();
    start("worker", KeyPair.generate(random), anna.file, anna.membership).connect(anna);
    Machine bert = invited("bert", anna);
    bert.connect(anna);

    await().atMost(SOON).until(() -> anna.membership.addresses().contains(bert.address()));

    assertThat(anna.membership.addresses()).containsExactly(bert.address());
  }

  @Test
  void fileThatCannotBeReadIsNamed() {
    MembershipFile directory = new MembershipFile(folder);

    assertThatThrownBy(directory::load).hasMessageContaining(folder + " cannot be read");
  }

  @Test
  void networkWithAGivenKeyCanNeitherInviteNorRemove() throws Exception {
    PreSharedKey key = PreSharedKey.generate(random);
    Machine anna = given("anna", key);
    Machine bert = given("bert", key);

    bert.connect(anna);

    assertThatThrownBy(() -> anna.membership.invite(Rights.FULL))
        .hasMessageContaining("secret-file");
    assertThatThrownBy(() -> anna.membership.remove(bert.id())).hasMessageContaining("key-file");
  }

  @Test
  void peerWithTwoKeysConnectsWithPeersOfEither() throws Exception {
    PreSharedKey old = PreSharedKey.generate(random);
    PreSharedKey next = PreSharedKey.generate(random);
    Machine before = given("before", old);
    Machine between = given("between", old, next);
    Machine after = given("after", next);

    before.connect(between);
    between.connect(after);

    assertThatThrownBy(() -> after.connect(before))
        .hasMessageContaining("network key " + next.fingerprint());
  }

  @Test
  void proofOfAnInvitationIsOfNoUseToAnotherPeer() throws Exception {
    Machine anna = founder();
    Digest secret = anna.membership.invite(Rights.FULL).ticket().secret();
    PeerId bert = KeyPair.generate(random).peerId();
    Digest proof = Invitations.proof(Digest.of(secret.toBytes()), bert);

    anna.listed().redeem(KeyPair.generate(random).peerId(), proof);
    anna.listed().redeem(bert, proof);

    assertThat(anna.membership.members()).containsExactly(anna.id(), bert);
  }

  @Test
  void typesOfAnInvitationSurviveARestartAndAChangeReachesOtherWorkers() throws Exception {
    Machine first = founder();
    Invitation invitation = first.membership.invite(RENDER);
    Machine anna = restart(first);
    Machine carl = joined("carl", anna.membership.invite(GPUS));
    Machine bert = joined("bert", at(anna, invitation));
    bert.connect(carl);
    assertThat(carl.membership.rightsOf(bert.id())).contains(RENDER);
    assertThat(bert.membership.rightsOf(carl.id())).contains(GPUS);
    assertThatThrownBy(() -> bert.membership.setTypes(bert.id(), List.of(), true))
        .hasMessageContaining("Only an administrator");
    assertThatThrownBy(() -> anna.membership.appoint(bert.id()))
        .hasMessageContaining("cannot be an administrator");
    carl.connect(anna);

    anna.membership.setTypes(bert.id(), GPUS.types(), false);

    await()
        .atMost(SOON)
        .untilAsserted(
            () -> assertThat(carl.membership.rightsOf(bert.id())).contains(Rights.parse(",embed")));
  }

  @Test
  void removalOfAPoolDisconnectsItsMachinesAndSparesOtherPools() throws Exception {
    Machine anna = founder();
    Invitation gpus = Invitation.parse(anna.membership.invite(GPUS).toLine());
    Invitation other = anna.membership.invite(Rights.parse("cpus,render"));
    Machine bert = joined("bert", gpus);
    Machine carl = joined("carl", gpus);
    bert.connect(anna);
    carl.connect(anna);
    assertThatThrownBy(() -> anna.membership.remove(bert.id())).hasMessageContaining("whole pool");

    anna.membership.remove(gpus.ticket().poolKey().peerId());

    await()
        .atMost(SOON)
        .until(() -> bert.host.connectedPeers().isEmpty() && carl.host.connectedPeers().isEmpty());
    assertThat(anna.membership.members()).containsExactly(anna.id());
    assertThatThrownBy(() -> bert.connect(anna)).isInstanceOf(IOException.class);
    assertThat(bert.membership.isRemoved()).isTrue();
    assertThatThrownBy(() -> joined("dora", gpus)).hasMessageContaining("was removed");
    joined("emil", other).connect(anna);
  }

  @Test
  void keyOfAPoolIsNoMemberAndCannotRedeemAnInvitation() throws Exception {
    Machine anna = founder();
    KeyPair pool = anna.membership.invite(GPUS).ticket().poolKey();
    Invitation single = anna.membership.invite(RENDER);

    assertThatThrownBy(() -> JoinClient.join(single, pool, file("evil")))
        .hasMessageContaining("no longer valid");
    assertThat(anna.membership.isMember(pool.peerId())).isFalse();
    assertThat(anna.membership.rightsOf(pool.peerId())).contains(GPUS);
  }

  @Test
  void repeatedRemovalIsRecordedOnlyOnce() throws Exception {
    Machine anna = founder();
    Machine bert = invited("bert", anna);

    anna.membership.remove(bert.id());
    anna.membership.remove(bert.id());

    assertThat(anna.membership.removalCounts()).containsEntry(bert.id(), 1);
  }

  @Test
  void thousandMachinesOfAPoolLeaveNothingBehind() throws Exception {
    Machine anna = founder();
    Invitation gpus = anna.membership.invite(GPUS);
    byte[] stored = anna.file.read();
    Machine stays = joined("stays", gpus);
    stays.connect(anna);
    await().atMost(SOON).until(() -> anna.host.isConnected(stays.id()));
    for (int number = 0; number < 1_000; number++) {
      PeerId visitor = PeerId.ofPublicKey(("visitor-" + number).getBytes(UTF_8));
      anna.listed().learn(visitor, List.of(MemberList.poolProof(gpus.ticket(), visitor)));
      anna.names.heard(visitor, "visitor-" + number, now);
    }
    assertThat(anna.membership.members()).hasSize(1_002);

    now = now.plus(PoolMachines.MAX_ABSENCE).plusSeconds(1);

    assertThat(anna.membership.members()).containsExactly(anna.id(), stays.id());
    assertThat(anna.names.peers()).isSubsetOf(anna.id(), stays.id());
    assertThat(anna.file.read()).isEqualTo(stored);
  }

  @Test
  void addressOfAnAdministratorIsNotDisplacedByOtherMembers() throws Exception {
    PeerId anna = KeyPair.generate(random).peerId();
    Multiaddr place = Multiaddr.parse("/ip4/192.0.2.1/tcp/4001");
    List<Multiaddr> stored = List.of(place.withPeer(anna.toMultihash()));

    for (int visit = 0; visit < 50; visit++) {
      stored =
          MemberAddresses.with(
              stored, KeyPair.generate(random).peerId(), List.of(place), List.of(anna));
    }

    assertThat(stored).startsWith(place.withPeer(anna.toMultihash())).hasSize(33);
  }

  @Test
  void hostNameInAnInvitationStaysUnresolved() throws Exception {
    Machine anna = founder();
    Multiaddr named =
        Multiaddr.parse(anna.address().toString().replace("/ip4/127.0.0.1", "/dns4/localhost"));
    Invitation line = anna.membership.invite(RENDER);
    Machine bert =
        joined(
            "bert",
            new Invitation(line.key(), anna.id(), List.of(named.withoutPeer()), line.ticket()));

    bert.host.connect(named, SOON);
    await().atMost(SOON).until(() -> !bert.file.load().addresses().isEmpty());

    Membership again = restart(bert).membership;
    assertThat(again.addresses()).startsWith(named);
    assertThat(again.bootstrapAddresses()).containsExactly(named);
  }

  @Test
  void poolSurvivesANewAddressOfItsInviter() throws Exception {
    Machine anna = founder();
    Invitation old = anna.membership.invite(GPUS);
    Machine kept = joined("kept", old);
    Machine moved = restart(anna);

    Invitation renewed = moved.membership.invite(GPUS);

    assertThat(renewed).isEqualTo(at(moved, old));
    assertThat(list(moved).statements()).hasSize(2);
    assertThatThrownBy(() -> moved.membership.invite(Rights.parse("gpus,render")))
        .hasMessageContaining("grapevine allow");
    joined("fresh", renewed).connect(moved);
    assertThat(JoinClient.rejoin(renewed, kept.id(), kept.file)).isTrue();
    assertThat(restart(kept).membership.bootstrapAddresses()).containsExactly(moved.address());
  }

  @Test
  void invitationOfARemovedPoolStaysVoidWhenItsNameIsReused() throws Exception {
    Machine anna = founder();
    Invitation old = anna.membership.invite(GPUS);
    anna.membership.remove(old.ticket().poolKey().peerId());

    joined("bert", anna.membership.invite(GPUS)).connect(anna);

    assertThatThrownBy(() -> joined("evil", old)).hasMessageContaining("was removed");
  }

  @Test
  void payeeIsTheMachineItsPoolOrTheDeploymentDependingOnHowItJoined() throws Exception {
    Machine requester = pod("requester");
    Machine pod = pod("pod");
    Machine single = invited("gpus", requester);
    Machine pooled = joined("pooled", requester.membership.invite(GPUS));
    for (Machine worker : List.of(pod, single, pooled)) {
      worker.connect(requester);
      await().atMost(SOON).until(() -> requester.host.isConnected(worker.id()));
    }

    assertThat(List.of(requester, pod, single, pooled))
        .map(it -> requester.membership.payeeOf(it.id()))
        .containsExactly(
            Payee.DEPLOYMENT, Payee.DEPLOYMENT, Payee.machine(single.id()), Payee.pool("gpus"));
  }

  @Test
  void podsHaveFullRightsAddNoStatementAndCannotBeRemoved() throws Exception {
    Machine first = pod("first");
    for (String store : List.of("second", "second", "third")) {
      Machine other = pod(store);
      other.connect(first);

      assertThat(first.membership.rightsOf(other.id())).contains(Rights.FULL);
      assertThat(other.membership.rightsOf(first.id())).contains(Rights.FULL);
      assertThat(list(other).statements()).hasSize(1).isEqualTo(list(first).statements());
      assertThatThrownBy(() -> first.membership.remove(other.id())).hasMessageContaining("Stop it");
      other.host.close();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"/dns/localhost", "/dns/127.0.0.1"})
  void clusterInvitesOnlyWithAnOutsideAddress(String name) throws Exception {
    Machine pod = pod("pod");
    pod.membership.useOutsideAddresses(List.of());
    assertThatThrownBy(() -> pod.membership.invite(GPUS)).hasMessageContaining("outside-addresses");
    assertThat(pod.membership.pools()).isEmpty();
    Multiaddr outside = Multiaddr.parse(name + "/tcp/" + pod.address().tcpPort().orElseThrow());
    pod.membership.useOutsideAddresses(List.of(outside));

    Machine bert = joined("bert", Invitation.parse(pod.membership.invite(RENDER).toLine()));

    assertThat(bert.membership.bootstrapAddresses()).containsExactly(outside);
    assertThat(bert.host.connect(outside, SOON)).isEqualTo(pod.id());
  }

  @Test
  void clusterInvitationContainsNoKeyThatCanSignADelegation() throws Exception {
    Machine pod = pod("pod");
    Invitation invitation = pod.membership.invite(GPUS);
    Machine evil = joined("evil", invitation);
    byte[] line =
        Base64.getUrlDecoder().decode(invitation.toLine().substring(Invitation.PREFIX.length()));
    assertThat(new String(line, ISO_8859_1)).doesNotContain(SECRET);

    for (int start = 0; start + 32 <= line.length; start++) {
      KeyPair guess = KeyPair.fromSeed(Arrays.copyOfRange(line, start, start + 32));
      List<Statement> forged = List.of(list(evil).delegate(guess, evil.id()));
      assertThatThrownBy(() -> pod.listed().learn(evil.id(), forged))
          .isInstanceOf(MalformedException.class);
    }
    pod.listed().learn(evil.id(), pod.listed().delegations(false));

    assertThat(pod.membership.rightsOf(evil.id())).contains(GPUS);
  }

  @Test
  void removalInAClusterReachesPodsWithOtherStoresAndLaterOnes() throws Exception {
    Machine requester = pod("requester");
    Machine worker = pod("worker");
    Machine bert = invited("bert", requester);
    bert.connect(worker);
    worker.connect(requester);

    requester.membership.remove(bert.id());

    await().atMost(SOON).until(() -> bert.host.connectedPeers().isEmpty());
    Machine later = pod("later");
    later.connect(worker);
    await().atMost(SOON).until(() -> list(later).isRemoved(bert.id()));
  }

  @Test
  void connectedPodsAreNotDisplacedByAThousandFormerOnes() throws Exception {
    Machine pod = pod("pod");
    Machine stays = pod("stays");
    pod.connect(stays);
    KeyPair founder = new ClusterSecret(SECRET).founder();
    List<Statement> former =
        IntStream.range(0, 1_001)
            .mapToObj(number -> PeerId.ofPublicKey(("pod-" + number).getBytes(UTF_8)))
            .map(id -> list(pod).delegate(founder, id))
            .toList();

    // Any member can collect these statements, and replay them in one message.
    pod.listed().learn(stays.id(), former);

    assertThat(pod.membership.isMember(stays.id())).isTrue();
    assertThat(pod.listed().delegations(true)).hasSize(2);
  }

  /** A peer of the cluster with a new identity. Those of the same name have the same store. */
  private Machine pod(String name) throws Exception {
    ClusterSecret secret = new ClusterSecret(SECRET);
    MembershipFile store = file(name);
    if (Files.notExists(store.path())) {
      store.write(secret.firstState());
    }
    Machine pod =
        start(
            name, KeyPair.generate(random), store, Membership.ofCluster(secret, store, () -> now));
    pod.membership.useOutsideAddresses(pod.host.addresses());
    return pod;
  }

  private static MemberList list(Machine machine) {
    return requireNonNull(machine.listed().state().list());
  }

  private Machine given(String name, PreSharedKey... keys) throws Exception {
    KeyPair identity = KeyPair.generate(random);
    return start(name, identity, file(name), Membership.unlisted(identity, List.of(keys)));
  }

  /** A peer that has the key, and neither greets nor exchanges lists. */
  private static PrivateNetwork keyOnly(Machine source) {
    List<PreSharedKey> keys = source.membership.keys();
    return () -> keys;
  }

  private static PubSub subscribe(Host host, List<String> heard) {
    PubSub gossip = PubSub.start(host, GossipConfig.DEFAULT, PubSubObserver.NOOP);
    gossip.subscribe("news", (_, message) -> () -> heard.add(new String(message, UTF_8)));
    return gossip;
  }

  private MembershipFile file(String name) {
    return new MembershipFile(folder.resolve(name));
  }

  private Machine founder() throws Exception {
    KeyPair keys = KeyPair.generate(random);
    Membership.found(keys, file("anna"));
    return start("anna", keys, file("anna"));
  }

  private Machine invited(String name, Machine by) throws Exception {
    return joined(name, by.membership.invite(Rights.FULL));
  }

  private Machine joined(String name, Invitation invitation) throws Exception {
    KeyPair keys = KeyPair.generate(random);
    JoinClient.join(invitation, keys, file(name));
    return start(name, keys, file(name));
  }

  /** A restarted machine has another port here. */
  private static Invitation at(Machine inviter, Invitation old) {
    return old.at(inviter.host.addresses());
  }

  private Machine restart(Machine machine) throws Exception {
    machine.host.close();
    return start(machine.names.own(), machine.keys, machine.file);
  }

  private Machine start(String name, KeyPair keys, MembershipFile file) throws Exception {
    return start(name, keys, file, Membership.load(keys, file, () -> now));
  }

  private Machine start(String name, KeyPair keys, MembershipFile file, Membership membership)
      throws Exception {
    Host host = host(keys, membership);
    PeerNames names = new PeerNames(host.peerId(), name, new NoArchive());
    for (Machine other : machines) {
      names.heard(other.id(), other.names.own(), null);
      other.names.heard(host.peerId(), name, null);
    }
    membership.serve(host, names);
    machines.add(new Machine(host, keys, membership, file, names));
    return machines.getLast();
  }

  private Host host(KeyPair keys, PrivateNetwork network) throws IOException {
    Host host =
        Host.builder()
            .keyPair(keys)
            .listenAddresses(List.of(Multiaddr.parse("/ip4/127.0.0.1/tcp/0")))
            .network(network)
            .build();
    hosts.add(host);
    host.start();
    return host;
  }

  private static Multiaddr address(Host host) {
    return host.addresses().getFirst().withPeer(host.peerId().toMultihash());
  }

  private record Machine(
      Host host, KeyPair keys, Membership membership, MembershipFile file, PeerNames names) {
    ListedMembership listed() {
      return (ListedMembership) membership;
    }

    PeerId id() {
      return host.peerId();
    }

    Multiaddr address() {
      return MembershipTest.address(host);
    }

    void connect(Machine other) throws IOException {
      host.connect(other.address(), SOON);
    }
  }
}
