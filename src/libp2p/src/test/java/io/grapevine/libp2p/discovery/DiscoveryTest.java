package io.grapevine.libp2p.discovery;

import static io.grapevine.libp2p.discovery.Peers.address;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grapevine.libp2p.host.Host;
import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.identity.PeerRecord;
import io.grapevine.libp2p.multiformats.Multiaddr;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Real hosts on loopback find each other. */
@Tag("nightly")
@Execution(ExecutionMode.CONCURRENT)
class DiscoveryTest {

  private final List<AutoCloseable> opened = new ArrayList<>();

  private Host host(KeyPair key, Multiaddr listen) throws IOException {
    Host host = Host.builder().keyPair(key).listenAddresses(List.of(listen)).build();
    host.start();
    opened.add(host);
    return host;
  }

  private Host host() throws IOException {
    return host(KeyPair.generate(new SecureRandom()), address("/ip4/127.0.0.1/tcp/0"));
  }

  private Discovery discover(Host host, Multiaddr... bootstrap) {
    Discovery discovery =
        new Discovery(host, _ -> Set.of(), new DiscoveryConfig(List.of(bootstrap), false, 20));
    opened.add(discovery);
    discovery.start(_ -> {});
    return discovery;
  }

  @AfterEach
  void closeAll() throws Exception {
    for (AutoCloseable one : opened.reversed()) {
      one.close();
    }
  }

  @Test
  void discoveryDialsAPeerThatOnlyTheAddressBookKnows() throws IOException {
    Host here = host();
    Host there = host();
    Multiaddr entry = there.addresses().getFirst().withPeer(there.peerId().toMultihash());

    discover(here).useAddressBook(() -> List.of(entry));

    await().until(() -> here.isConnected(there.peerId()));
  }

  @Test
  void addressBookIsDialledFromTheStartAlsoByNameAndOutsideOfTheScope() throws IOException {
    // A host with a public address dials no loopback address that a stranger states.
    // The address is UDP, so no host can dial it.
    Host here = host();
    here.announceAddresses(List.of(address("/ip4/203.0.113.7/udp/1")));
    Host there = host();
    int port = there.addresses().getFirst().tcpPort().orElseThrow();
    Multiaddr entry = address("/dns4/localhost/tcp/" + port + "/p2p/" + there.peerId());
    Discovery discovery =
        new Discovery(here, _ -> Set.of(), new DiscoveryConfig(List.of(), false, 20));
    opened.add(discovery);

    discovery.useAddressBook(() -> List.of(entry));
    discovery.start(_ -> {});

    await().until(() -> here.isConnected(there.peerId()));
  }

  @Test
  void discoveryReconnectsToARestartedPeer() throws IOException {
    Host here = host();
    KeyPair key = KeyPair.generate(new SecureRandom());
    Host there = host(key, address("/ip4/127.0.0.1/tcp/0"));
    Multiaddr place = there.addresses().getFirst();
    discover(here, place);
    await().until(() -> here.isConnected(there.peerId()));

    there.close();
    await().until(() -> !here.isConnected(there.peerId()));
    Host again = host(key, place);
    await().until(() -> here.isConnected(again.peerId()));
  }

  @Test
  void discoveryReconnectsToAPeerThatItOnlyKnowsFromIdentify() throws IOException {
    Host here = host();
    KeyPair key = KeyPair.generate(new SecureRandom());
    Host there = host(key, address("/ip4/127.0.0.1/tcp/0"));
    Multiaddr place = there.addresses().getFirst();
    // The other side dials, so that nothing but Identify tells where it listens.
    there.connect(here.addresses().getFirst(), Duration.ofSeconds(5));
    discover(here);
    await().until(() -> here.peerStore().addresses(there.peerId()).contains(place));

    there.close();
    await().until(() -> !here.isConnected(there.peerId()));
    Host again = host(key, place);
    await().until(() -> here.isConnected(again.peerId()));
  }

  @Test
  void discoveryDoesNotDialItselfBehindANameThatAllPeersShare() throws IOException {
    Host here = host();
    Host there = host();
    int port = here.addresses().getFirst().tcpPort().orElseThrow();
    // The name is resolved first, so a dial of it would begin no later than that of the other peer.
    List<Multiaddr> bootstrap =
        List.of(address("/dns4/localhost/tcp/" + port), there.addresses().getFirst());
    Discovery discovery =
        new Discovery(here, _ -> Set.of(), new DiscoveryConfig(bootstrap, false, 20));
    opened.add(discovery);
    // A host refuses a connection with itself anyway, so only the number of dials shows an attempt.
    AtomicInteger dials = new AtomicInteger();

    discovery.start(_ -> dials.incrementAndGet());

    await().until(() -> here.isConnected(there.peerId()));
    await().during(Duration.ofMillis(300)).untilAsserted(() -> assertThat(dials).hasValue(1));
  }

  @Test
  void discoveryKeepsOneConnectionWhereBothEndsAreConfigured() throws IOException {
    Host one = host();
    Host two = host();
    discover(one, two.addresses().getFirst());
    discover(two, one.addresses().getFirst());
    await().until(() -> one.isConnected(two.peerId()) && two.isConnected(one.peerId()));
    await()
        .atMost(Duration.ofSeconds(45))
        .until(() -> one.connections().size() == 1 && two.connections().size() == 1);
  }

  @Test
  void discoveryKnowsTheAddressesOfThisPeerAndOfItsDialers() throws IOException {
    Host here = host();
    Host there = host();
    there.connect(here.addresses().getFirst(), Duration.ofSeconds(5));
    Discovery discovery = discover(here);
    await()
        .until(() -> discovery.connected(Map.of()).knownAddresses().containsAll(there.addresses()));
    assertThat(discovery.connected(Map.of()).knownAddresses()).containsAll(here.addresses());
    assertThat(discovery.connected(Map.of()).peers()).containsOnlyKeys(there.peerId());
  }

  @Test
  void discoveryFindsAPeerBehindAName() throws IOException {
    Host here = host();
    Host there = host();

    discover(
        here,
        address("/dns4/localhost/tcp/" + there.addresses().getFirst().tcpPort().orElseThrow()));

    await().until(() -> here.isConnected(there.peerId()));
  }

  @Test
  void closedDiscoveryDialsNoPeerThoughTheHostKnowsItsAddress() throws IOException {
    Host here = host();
    Host there = host();
    Discovery discovery = discover(here);
    discovery.close();

    discovery.announced(PeerRecord.open(there.signedRecord().encoded()), Set.of());

    await().during(Duration.ofMillis(300)).until(() -> here.connections().isEmpty());
    assertThat(here.peerStore().addresses(there.peerId())).isEqualTo(there.addresses());
  }
}
