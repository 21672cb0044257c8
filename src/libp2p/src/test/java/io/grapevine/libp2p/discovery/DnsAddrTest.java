package io.grapevine.libp2p.discovery;

import static io.grapevine.libp2p.discovery.Peers.address;
import static io.grapevine.libp2p.discovery.Peers.peer;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.testing.Programs;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DnsAddrTest {
  private static final String PEERS = "_dnsaddr.peers.example";

  private record Records(Map<String, List<String>> texts) implements DnsResolver {
    @Override
    public List<InetAddress> resolve(String name) throws UnknownHostException {
      throw new UnknownHostException(name);
    }

    @Override
    public List<String> texts(String name) throws UnknownHostException {
      List<String> known = texts.get(name);
      if (known == null) {
        throw new UnknownHostException(name);
      }
      return known;
    }
  }

  static final class Configure {
    public static void main(String[] arguments) {
      try {
        var _ = new DiscoveryConfig(List.of(address(arguments[0])), false, 20);
      } catch (IllegalArgumentException refused) {
        System.out.println(refused.getMessage());
      }
    }
  }

  @Test
  void nameIsRefusedByAJavaWithoutTheModuleForDns(@TempDir Path folder) throws Exception {
    List<String> java =
        Programs.java(
            "--limit-modules=java.se",
            "-cp",
            System.getProperty("java.class.path"),
            Configure.class.getName(),
            "/dnsaddr/peers.example");

    assertThat(Programs.run(folder, java))
        .contains("/dnsaddr/peers.example", "jdk.naming.dns", "Use /dns4");
  }

  @Test
  void dialableAddressesOfTheRecordsAreUsed() throws Exception {
    String named = "/ip4/192.0.2.2/tcp/4001/p2p/" + peer("a");
    Records records =
        new Records(
            Map.of(
                PEERS,
                List.of(
                    "dnsaddr=/ip4/192.0.2.1/tcp/4001",
                    "dnsaddr=" + named,
                    "dnsaddr=/ip4/192.0.2.3/udp/4001/quic-v1",
                    "dnsaddr=/made/up",
                    "v=spf1 -all",
                    "dnsaddr=/ip4/192.0.2.4/tcp/1/p2p/" + "x".repeat(2000))));

    assertThat(new BootstrapAddress(address("/dnsaddr/peers.example")).candidates(records))
        .containsExactly(
            DialCandidate.ofAddress(address("/ip4/192.0.2.1/tcp/4001"), Source.DNS),
            DialCandidate.ofAddress(address(named), Source.DNS));
  }

  @Test
  void onlyAddressesOfTheNamedPeerAreUsed() throws Exception {
    String wanted = "/ip4/192.0.2.2/tcp/4001/p2p/" + peer("b");
    Records records =
        new Records(
            Map.of(
                PEERS,
                List.of(
                    "dnsaddr=/ip4/192.0.2.1/tcp/4001",
                    "dnsaddr=/ip4/192.0.2.1/tcp/4001/p2p/" + peer("a"),
                    "dnsaddr=" + wanted)));

    assertThat(
            new BootstrapAddress(address("/dnsaddr/peers.example/p2p/" + peer("b")))
                .resolveTexts(records))
        .containsExactly(address(wanted));
  }

  @Test
  void referencesToOtherNamesAreFollowedUpToALimit() throws Exception {
    Multiaddr place = address("/ip4/192.0.2.1/tcp/4001");
    Records records =
        new Records(
            Map.of(
                PEERS,
                List.of("dnsaddr=/dnsaddr/a.example"),
                "_dnsaddr.a.example",
                List.of("dnsaddr=/dnsaddr/b.example"),
                "_dnsaddr.b.example",
                List.of("dnsaddr=/dnsaddr/b.example", "dnsaddr=" + place)));

    assertThat(new BootstrapAddress(address("/dnsaddr/peers.example")).resolveTexts(records))
        .containsExactly(place);
    assertThatThrownBy(
            () -> new BootstrapAddress(address("/dnsaddr/none.example")).resolveTexts(records))
        .isInstanceOf(UnknownHostException.class);
  }

  @Test
  void eachNameHasAShareOfTheLimit() throws Exception {
    List<String> many =
        IntStream.range(0, 1000)
            .mapToObj(i -> "dnsaddr=/ip4/10.0.%d.%d/tcp/4001".formatted(i / 250, i % 250))
            .toList();
    assertThat(
            new BootstrapAddress(address("/dnsaddr/peers.example"))
                .resolveTexts(new Records(Map.of(PEERS, many))))
        .hasSize(BootstrapAddress.MAX_RESOLVED);
  }

  @Test
  void addressOfMixedKindsIsRefused() throws Exception {
    Multiaddr half = address("/dnsaddr/peers.example/tcp/4001");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> new DiscoveryConfig(List.of(half), false, 20))
        .withMessageContaining("or /dnsaddr optionally");
    assertThat(
            new DiscoveryConfig(List.of(address("/dnsaddr/peers.example")), false, 20).bootstrap())
        .hasSize(1);
  }
}
