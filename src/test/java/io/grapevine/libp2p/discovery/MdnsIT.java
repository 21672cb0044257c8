package io.grapevine.libp2p.discovery;

import static io.grapevine.libp2p.discovery.Peers.address;
import static io.grapevine.libp2p.discovery.Peers.peer;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.grapevine.libp2p.multiformats.Multiaddr;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.MulticastSocket;
import java.net.NetworkInterface;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Two mDNS responders on the loopback link. The protocol makes them wait for some seconds. */
@Tag("nightly")
class MdnsIT {
  private static final InetAddress LINK = InetAddress.getLoopbackAddress();

  @Test
  void twoPeersOnOneLinkFindEachOther() throws IOException {
    assumeTrue(multicastWorks(), "no multicast on the loopback link of this machine");
    List<DialCandidate> foundByOne = new CopyOnWriteArrayList<>();
    List<DialCandidate> foundByTwo = new CopyOnWriteArrayList<>();
    List<Multiaddr> one = List.of(address("/ip4/127.0.0.1/tcp/5001"));
    List<Multiaddr> two = List.of(address("/ip4/0.0.0.0/tcp/5002"));
    Random random = new Random(3);
    try (Mdns first =
            new Mdns(peer("one"), () -> one, () -> Set.of(LINK), foundByOne::add, random);
        Mdns second =
            new Mdns(peer("two"), () -> two, () -> Set.of(LINK), foundByTwo::add, random)) {
      first.refresh();
      second.refresh();
      await()
          .atMost(Duration.ofSeconds(30))
          .until(() -> foundByOne.contains(candidate("two", 5002)));
      await()
          .atMost(Duration.ofSeconds(30))
          .until(() -> foundByTwo.contains(candidate("one", 5001)));
    }
  }

  private static DialCandidate candidate(String name, int port) {
    return DialCandidate.ofPeer(
        peer(name), List.of(address("/ip4/127.0.0.1/tcp/" + port)), Source.MDNS);
  }

  private static boolean multicastWorks() throws IOException {
    NetworkInterface link = NetworkInterface.getByInetAddress(LINK);
    byte[] probe = "probe".getBytes(UTF_8);
    try (MulticastSocket socket = new MulticastSocket(new InetSocketAddress(0))) {
      InetSocketAddress group = new InetSocketAddress("224.0.0.251", socket.getLocalPort());
      socket.joinGroup(group, link);
      socket.setNetworkInterface(link);
      socket.setSoTimeout(1000);
      socket.send(new DatagramPacket(probe, probe.length, group));
      socket.receive(new DatagramPacket(new byte[16], 16));
      return true;
    } catch (IOException e) {
      return false;
    }
  }
}
