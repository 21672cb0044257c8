package io.grapevine.service.doctor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grapevine.coordination.directory.PeerNames;
import io.grapevine.coordination.monitoring.Finding;
import io.grapevine.coordination.monitoring.Finding.Severity;
import io.grapevine.doctor.FailedJoin;
import io.grapevine.job.Version;
import io.grapevine.libp2p.host.Host;
import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.resources.NetworkRange;
import io.grapevine.membership.Rights;
import io.grapevine.network.membership.JoinClient;
import io.grapevine.network.membership.Membership;
import io.grapevine.network.membership.MembershipFile;
import io.grapevine.testing.NoArchive;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Real hosts with real lists of members. src/test/system/nat has what needs firewalls and NATs. */
class NetworkCheckTest {
  private static final Duration PATIENCE = Duration.ofMinutes(1);

  @TempDir private Path folder;
  private final List<Machine> machines = new ArrayList<>();

  private final class Machine {
    private final KeyPair keys = KeyPair.generate(new SecureRandom());
    private final MembershipFile file = new MembershipFile(folder.resolve("" + keys.peerId()));
    private final Membership membership;
    private final PeerNames names;
    private final Host host;
    private volatile Duration clockError = Duration.ZERO;
    boolean hasCommand = true;
    private final InstantSource clock = () -> Instant.now().plus(clockError);
    private List<Multiaddr> bootstrap = List.of();

    /** Joins the first machine, if there is one. */
    Machine(String name) throws Exception {
      this(name, Version.AGENT);
    }

    Machine(String name, String agent, NetworkRange... denied) throws Exception {
      if (machines.isEmpty()) {
        Membership.found(keys, file);
      } else {
        JoinClient.join(machines.getFirst().membership.invite(Rights.FULL), keys, file);
      }
      membership = Membership.load(keys, file, clock);
      names = new PeerNames(keys.peerId(), name, new NoArchive());
      List<Multiaddr> listen = List.of(Multiaddr.parse("/ip4/127.0.0.1/tcp/0"));
      host =
          Host.builder()
              .keyPair(keys)
              .agentVersion(agent)
              .listenAddresses(listen)
              .network(membership)
              .deniedNetworks(List.of(denied))
              .build();
      host.start();
      membership.serve(host, names);
      DiagnosticProtocol.serve(host, clock, true);
      for (Machine other : machines) {
        names.heard(other.keys.peerId(), other.names.own(), Instant.EPOCH);
        other.names.heard(keys.peerId(), name, Instant.EPOCH);
        host.connect(other.keys.peerId(), other.host.addresses(), PATIENCE);
      }
      machines.add(this);
    }

    List<Finding> examine() {
      FailedJoin join = new FailedJoin(folder);
      return new NetworkCheck(host, membership, names, List::of, bootstrap, join, clock, hasCommand)
          .examine();
    }

    List<String> faults() {
      return examine().stream()
          .filter(NetworkCheckTest::isFault)
          .map(finding -> finding.message() + " " + finding.advice())
          .toList();
    }

    void finds(String pattern) {
      await()
          .atMost(PATIENCE)
          .untilAsserted(() -> assertThat(faults()).singleElement().asString().matches(pattern));
    }
  }

  @AfterEach
  void stop() {
    machines.forEach(machine -> machine.host.close());
    for (Machine machine : machines) {
      synchronized (machine.membership) {
        // It has stopped writing into the folder.
      }
    }
  }

  private static boolean isFault(Finding finding) {
    return finding.severity() == Severity.ERROR || finding.severity() == Severity.WARNING;
  }

  private static void until(Callable<Boolean> condition) {
    await().atMost(PATIENCE).until(condition);
  }

  @Test
  void machineOfAnotherVersionIsNamedByItsAgentAlone() throws Exception {
    Machine laptop = new Machine("laptop");
    new Machine("box", "grapevine/9.1.0");

    laptop.finds("box has Grapevine 9.1.0, and this machine has .* same version .*");
  }

  @Test
  void machinesThatAreOffOrRemovedAreNoFault() throws Exception {
    Machine nas = new Machine("nas");
    assertThat(nas.faults()).isEmpty();
    Machine laptop = new Machine("laptop");
    Machine stolen = new Machine("stolen");

    nas.membership.remove(stolen.keys.peerId());
    stolen.finds("This machine was removed.*invite.*");
    until(() -> !laptop.membership.isMember(stolen.keys.peerId()));
    nas.host.close();
    until(() -> laptop.host.connectedPeers().isEmpty());

    assertThat(laptop.examine())
        .noneMatch(finding -> finding.subject().contains("stolen"))
        .anyMatch(finding -> finding.message().contains("nas was last seen on 19"))
        // Another process may have been given the port.
        .allMatch(one -> !isFault(one) || one.message().contains("Something else"));
  }

  @Test
  void clockSkewIsAttributedToTheSameMachineByBothPeers() throws Exception {
    Machine nas = new Machine("nas");
    Machine pc = new Machine("pc");
    new Machine("laptop");

    pc.clockError = Duration.ofHours(-1);

    pc.finds("The clock of this machine is 3... s behind.*NTP. here.");
    nas.finds("The clock of pc is 3... s behind.*NTP. there.");
    pc.clockError = Duration.ZERO;
    await().atMost(PATIENCE).until(() -> nas.faults().isEmpty());
  }

  @Test
  void twoMachinesOfOneNameAreFoundUntilOneIsRemoved() throws Exception {
    Machine first = new Machine("debian");
    Machine second = new Machine("debian");
    first.finds("2 machines have the name debian.*grapevine.name.");

    second.host.close();
    first.finds(".*grapevine remove " + second.keys.peerId());
    first.hasCommand = false;
    first.finds(".*remove the member " + second.keys.peerId());
    assertThat(first.examine().toString()).doesNotContainPattern("grapevine [a-z]");

    first.membership.remove(second.keys.peerId());
    assertThat(first.faults()).isEmpty();
  }

  @Test
  void failedJoinIsExplainedWhileTheMachineIsAlone() throws Exception {
    Machine nas = new Machine("nas");

    new FailedJoin(folder)
        .record("The invitation has already been used. Run grapevine invite again.", List.of());
    nas.finds(
        "This machine could not join. The invitation has already been used. Run grapevine invite"
            + " again.");

    new Machine("pc");
    await().atMost(PATIENCE).until(() -> nas.faults().isEmpty());
  }

  @Test
  void bootstrapAddressIsAFaultWhileNoPeerWasEverMet() throws Exception {
    Machine nas = new Machine("nas");

    nas.bootstrap = List.of(Multiaddr.parse("/ip4/127.0.0.1/tcp/1"));

    nas.finds(".*127.0.0.1:1.*Start the peer there.*");
  }

  @ParameterizedTest
  @ValueSource(strings = {"/ip4/127.0.0.1", "/dns4/localhost"})
  void addressInADeniedNetworkIsNotProbed(String address) throws Exception {
    Machine nas = new Machine("nas", Version.AGENT, NetworkRange.of("127.0.0.0/8"));
    try (ServerSocketChannel denied = ServerSocketChannel.open()) {
      denied
          .bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
          .configureBlocking(false);
      nas.bootstrap = List.of(Multiaddr.parse(address + "/tcp/" + denied.socket().getLocalPort()));

      nas.finds(".*is in a denied network.*denied-networks.*");

      assertThat(denied.accept()).isNull();
    }
  }

  @Test
  void missingMemberIsNamedWhileAnotherIsConnectedAndOnlyAnAdministratorIsToldToInvite()
      throws Exception {
    Machine laptop = new Machine("laptop");
    Machine nas = new Machine("nas");
    Machine box = new Machine("box");
    until(
        () -> laptop.membership.addresses().size() == 2 && nas.membership.addresses().size() == 2);
    box.host.close();
    until(() -> laptop.host.connectedPeers().size() == 1 && nas.host.connectedPeers().size() == 1);

    assertThat(adviceOnBox(laptop))
        .endsWith(
            "invite with work types or --member on laptop, and grapevine serve --join on box.");
    assertThat(adviceOnBox(nas))
        .endsWith(
            "invite with work types or --member on laptop, and grapevine serve --join on nas and"
                + " box.");
  }

  private static String adviceOnBox(Machine machine) {
    Finding finding =
        machine.examine().stream()
            .filter(one -> one.subject().equals("peer box"))
            .findAny()
            .orElseThrow();
    assertThat(finding.severity()).isNotEqualTo(Severity.OK);
    return String.valueOf(finding.advice());
  }
}
