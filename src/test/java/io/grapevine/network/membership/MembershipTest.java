package io.grapevine.network.membership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grapevine.coordination.PeerNames;
import io.grapevine.libp2p.host.Host;
import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.pnet.PreSharedKey;
import io.grapevine.membership.KeyHistory;
import io.grapevine.network.membership.MembershipFile.Content;
import io.grapevine.testing.NoArchive;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Hosts with private networks, over TCP. */
@Tag("slow")
class MembershipTest {
  private static final Duration SOON = Duration.ofSeconds(10);

  @TempDir private Path folder;
  private final SecureRandom random = new SecureRandom();
  private final List<Machine> running = new ArrayList<>();

  @AfterEach
  void stop() {
    running.forEach(machine -> machine.host.close());
  }

  @Test
  void invitedMachineJoinsWithTheLineAlone() throws Exception {
    Machine first = founder();
    KeyPair keys = KeyPair.generate(random);
    MembershipFile file = new MembershipFile(folder.resolve("invited"));
    file.join(first.membership.invite());

    Machine second = start(keys, file);
    second.host.connect(second.membership.addresses().getFirst(), SOON);

    await().atMost(SOON).until(() -> !second.membership.keys().isEmpty() && second.isComplete());
    assertThat(Files.getPosixFilePermissions(file.path()))
        .isEqualTo(PosixFilePermissions.fromString("rw-------"));
  }

  @Test
  void removedMachineLosesItsConnectionsEverywhereAndStaysOut() throws Exception {
    Machine anna = founder();
    Machine bert = invited(anna);
    Machine carl = invited(anna);
    carl.host.connect(bert.address(), SOON);
    await().atMost(SOON).until(() -> anna.host.connectedPeers().size() == 2);

    anna.membership.remove(carl.host.peerId());

    await().atMost(SOON).until(() -> carl.host.connectedPeers().isEmpty());
    await().atMost(SOON).until(() -> bert.membership.keys().size() == 2);
    assertThat(bert.host.isConnected(anna.host.peerId())).isTrue();
    assertThat(bert.membership.removed()).containsExactly(carl.host.peerId());
    assertThat(carl.membership.keys()).hasSize(1);
    carl.host.close();
    Machine renamed = start(KeyPair.generate(random), carl.file);
    for (Machine member : List.of(anna, bert)) {
      try {
        renamed.host.connect(member.address(), SOON);
      } catch (IOException refused) {
        continue; // Or the connection ends right after the handshake.
      }
      await().atMost(SOON).until(() -> !renamed.host.isConnected(member.host.peerId()));
    }
    assertThat(renamed.membership.keys()).hasSize(1);
  }

  @Test
  void machineThatWasOffGetsTheNewKeyFromAnyMember() throws Exception {
    Machine anna = founder();
    Machine bert = invited(anna);
    Machine carl = invited(anna);
    bert.host.connect(carl.address(), SOON);
    bert.host.close();
    await().atMost(SOON).until(() -> anna.host.connectedPeers().size() == 1);

    anna.membership.remove(carl.host.peerId());
    Machine back = start(bert.keys, bert.file);
    anna.host.connect(back.address(), SOON);

    await().atMost(SOON).until(() -> back.membership.keys().size() == 2);
    assertThat(back.host.isConnected(anna.host.peerId())).isTrue();
  }

  @Test
  void machineThatMovesDoesNotDisplaceTheAddressesOfOthers() throws Exception {
    Machine anna = founder();
    Machine carl = invited(anna);
    await().atMost(SOON).until(() -> anna.membership.addresses().contains(carl.address()));
    Machine bert = invited(anna);
    for (int move = 0; move < 16; move++) {
      bert.host.close();
      bert = start(bert.keys, bert.file);
      bert.host.connect(anna.address(), SOON);
      Multiaddr latest = bert.address();
      await().atMost(SOON).until(() -> anna.membership.addresses().contains(latest));
    }

    assertThat(anna.membership.addresses()).contains(carl.address());
  }

  @Test
  void peersOfTheSameProcessAreNotDialledAtTheNextStart() throws Exception {
    Machine anna = founder();
    Machine worker = start(KeyPair.generate(random), anna.file, anna.membership);
    worker.host.connect(anna.address(), SOON);
    Machine bert = invited(anna);
    await().atMost(SOON).until(() -> anna.membership.addresses().contains(bert.address()));

    assertThat(anna.membership.addresses()).containsExactly(bert.address());
  }

  @Test
  void fileThatCannotBeReadIsNamed() {
    MembershipFile directory = new MembershipFile(folder);

    assertThatThrownBy(directory::load).hasMessageContaining(folder + " cannot be read");
  }

  @Test
  void networkWithAGivenKeyInvitesAndCannotRemove() throws Exception {
    PreSharedKey key = PreSharedKey.generate(random);
    Machine given =
        start(
            KeyPair.generate(random),
            new MembershipFile(folder.resolve("unused")),
            Membership.given(key, "the file swarm.key"));

    assertThat(given.membership.invite().key()).isEqualTo(key);
    assertThatThrownBy(() -> given.membership.remove(KeyPair.generate(random).peerId()))
        .hasMessageContaining("the file swarm.key");
  }

  @Test
  void networkWithAGivenKeyInvitesWithThatKey() throws Exception {
    PreSharedKey key = PreSharedKey.generate(random);

    Machine machine =
        start(
            KeyPair.generate(random),
            new MembershipFile(folder.resolve("none")),
            Membership.given(key, "the file swarm.key"));

    assertThat(machine.membership.invite().key()).isEqualTo(key);
  }

  private Machine founder() throws Exception {
    MembershipFile file = new MembershipFile(folder.resolve("founder"));
    file.save(new Content(KeyHistory.founded(PreSharedKey.generate(random)), List.of()));
    return start(KeyPair.generate(random), file);
  }

  private Machine invited(Machine by) throws Exception {
    MembershipFile file = new MembershipFile(folder.resolve("machine-" + running.size()));
    file.join(by.membership.invite());
    Machine machine = start(KeyPair.generate(random), file);
    machine.host.connect(by.address(), SOON);
    await().atMost(SOON).until(machine::isComplete);
    return machine;
  }

  private Machine start(KeyPair keys, MembershipFile file) throws Exception {
    return start(keys, file, Membership.kept(file, file.load().orElseThrow()));
  }

  private Machine start(KeyPair keys, MembershipFile file, Membership membership) throws Exception {
    Host host =
        Host.builder()
            .keyPair(keys)
            .listenAddresses(List.of(Multiaddr.parse("/ip4/127.0.0.1/tcp/0")))
            .network(membership)
            .build();
    host.start();
    PeerNames names = new PeerNames(host.peerId(), "machine-" + running.size(), new NoArchive());
    for (Machine other : running) {
      names.heard(other.host.peerId(), other.names.own());
      other.names.heard(host.peerId(), names.own());
    }
    membership.serve(host, names);
    Machine machine = new Machine(host, keys, membership, file, names);
    running.add(machine);
    return machine;
  }

  private record Machine(
      Host host, KeyPair keys, Membership membership, MembershipFile file, PeerNames names) {
    Multiaddr address() {
      return host.addresses().getFirst().withPeer(host.peerId().toMultihash());
    }

    boolean isComplete() {
      try {
        return file.load().orElseThrow().history().isComplete();
      } catch (IOException unreadable) {
        throw new AssertionError(unreadable);
      }
    }
  }
}
