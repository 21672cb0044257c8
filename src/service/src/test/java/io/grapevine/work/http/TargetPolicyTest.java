package io.grapevine.work.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.InetAddress;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class TargetPolicyTest {
  private final TargetPolicy strict = new TargetPolicy(List.of(), Set::of);

  private static InetAddress address(String literal) {
    return InetAddress.ofLiteral(literal);
  }

  @ParameterizedTest
  @CsvSource({
    "0.0.0.0,non-routable",
    "0.255.255.255,non-routable",
    "10.0.0.0,private",
    "10.255.255.255,private",
    "100.64.0.0,carrier-grade NAT",
    "100.127.255.255,carrier-grade NAT",
    "127.0.0.1,loopback",
    "127.255.255.255,loopback",
    "169.254.169.254,link-local",
    "100.100.100.200,carrier-grade NAT",
    "169.254.170.2,link-local",
    "192.0.0.192,special-purpose",
    "fd00:ec2::254,private",
    "fd20:ce::254,private",
    "fe80::a9fe:a9fe,link-local",
    "168.63.129.16,cloud metadata",
    "::ffff:168.63.129.16,cloud metadata",
    "2002:a83f:8110::,cloud metadata",
    "64:ff9b::a83f:8110,cloud metadata",
    "172.16.0.0,private",
    "172.31.255.255,private",
    "192.0.0.0,special-purpose",
    "192.0.0.255,special-purpose",
    "192.0.2.1,documentation",
    "192.168.0.0,private",
    "192.168.255.255,private",
    "198.18.0.0,benchmark",
    "198.19.255.255,benchmark",
    "198.51.100.7,documentation",
    "203.0.113.7,documentation",
    "224.0.0.1,multicast",
    "239.255.255.255,multicast",
    "240.0.0.1,reserved",
    "255.255.255.255,reserved",
    "::,reserved",
    "::1,loopback",
    "::7f00:1,reserved",
    "fe80::1,link-local",
    "febf::1,link-local",
    "fec0::1,private",
    "fc00::1,private",
    "fdff::1,private",
    "ff02::1,multicast",
    "2001::1,special-purpose",
    "2001:db8::1,documentation",
    "3fff::1,documentation",
    "5f00::1,reserved",
    "100::1,reserved",
    "64:ff9b:1::1,reserved",
    "::ffff:10.0.0.1,private",
    "2002:7f00:1::,loopback",
    "2002:c0a8:101::1,private",
    "64:ff9b::a9fe:a9fe,link-local",
    "64:ff9b:1::808:808,reserved",
    "2600::5efe:7f00:1,loopback",
    "2600::200:5efe:c0a8:101,private",
    "::ffff:0:7f00:1,reserved"
  })
  void specialAddressIsRefused(String literal, String reason) throws Exception {
    assertThat(strict.refusal(address(literal), 80)).contains(reason);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "1.0.0.0",
        "9.255.255.255",
        "11.0.0.0",
        "100.63.255.255",
        "100.128.0.0",
        "126.255.255.255",
        "128.0.0.0",
        "169.253.255.255",
        "172.15.255.255",
        "172.32.0.0",
        "192.0.1.0",
        "192.167.255.255",
        "192.169.0.0",
        "198.17.255.255",
        "198.20.0.0",
        "223.255.255.255",
        "2606:4700::1",
        "2400::1",
        "2002:808:808::1",
        "64:ff9b::808:808",
        "2600::5efe:808:808"
      })
  void publicAddressIsAllowed(String literal) throws Exception {
    assertThat(strict.refusal(address(literal), 80)).isEmpty();
  }

  @Test
  void mappedAddressCountsAsIpv4() throws Exception {
    byte[] mapped = new byte[16];
    mapped[10] = mapped[11] = (byte) 0xFF;
    mapped[12] = 127;
    mapped[15] = 1;
    // The JDK makes an IPv4 address of it; the policy does not rely on that.
    assertThat(strict.refusal(InetAddress.getByAddress(mapped), 80)).contains("loopback");
  }

  @Test
  void configuredRangesAreAllowed() throws Exception {
    TargetPolicy local =
        new TargetPolicy(
            List.of(AllowedTarget.parse("127.0.0.0/8"), AllowedTarget.parse("::1/128")), Set::of);
    assertThat(local.refusal(address("127.9.9.9"), 80)).isEmpty();
    assertThat(local.refusal(address("::1"), 80)).isEmpty();
    assertThat(local.refusal(address("2002:7f00:1::"), 80)).isEmpty();
    assertThat(local.refusal(address("10.0.0.1"), 80)).contains("private");
    assertThat(local.refusal(address("::2"), 80)).contains("reserved");
  }

  @Test
  void ownAddressIsRefusedThoughItIsPublicUnlessAllowed() {
    Set<InetAddress> own = Set.of(address("8.8.1.1"), address("2606:4700::9"));
    TargetPolicy strict = new TargetPolicy(List.of(), () -> own);
    assertThat(strict.refusal(address("8.8.1.1"), 80)).contains("machine's own");
    assertThat(strict.refusal(address("2606:4700::9"), 80)).contains("machine's own");
    assertThat(strict.refusal(address("2002:808:101::"), 80)).contains("machine's own");
    assertThat(strict.refusal(address("8.8.1.2"), 80)).isEmpty();

    TargetPolicy open = new TargetPolicy(List.of(AllowedTarget.parse("8.8.1.1/32:80")), () -> own);
    assertThat(open.refusal(address("8.8.1.1"), 80)).isEmpty();
    assertThat(open.refusal(address("8.8.1.1"), 81)).contains("machine's own");
  }

  @Test
  void networkOfAnOwnIpv6AddressIsRefused() {
    Set<InetAddress> own = Set.of(address("2600:1:2:3::9"), address("2002:808:808::7"));
    TargetPolicy strict = new TargetPolicy(List.of(), () -> own);
    assertThat(strict.refusal(address("2600:1:2:3:ffff::1"), 80)).contains("machine's own");
    assertThat(strict.refusal(address("2002:808:808::7"), 80)).contains("machine's own");
    assertThat(strict.refusal(address("2600:1:2:4::9"), 80)).isEmpty();
  }

  @Test
  void portOfAnotherServiceIsRefusedUnlessAllowed() {
    assertThat(strict.refusal(address("8.8.1.1"), 25)).contains("blocked port's");
    assertThat(strict.refusal(address("8.8.1.1"), 8080)).isEmpty();
    TargetPolicy open = new TargetPolicy(List.of(AllowedTarget.parse("8.8.1.1/32:25")), Set::of);
    assertThat(open.refusal(address("8.8.1.1"), 25)).isEmpty();
  }

  @Test
  void portOfARangeIsTheOnlyOneThatIsAllowed() {
    TargetPolicy local =
        new TargetPolicy(
            List.of(AllowedTarget.parse("127.0.0.1/32:8080"), AllowedTarget.parse("::1/128:8080")),
            Set::of);
    assertThat(local.refusal(address("127.0.0.1"), 8080)).isEmpty();
    assertThat(local.refusal(address("::1"), 8080)).isEmpty();
    assertThat(local.refusal(address("127.0.0.1"), 9000)).contains("loopback");
    assertThat(local.refusal(address("127.0.0.2"), 8080)).contains("loopback");
  }

  @ParameterizedTest
  @CsvSource({
    "10.0.0.0/8,10.255.0.1,11.0.0.0",
    "10.1.2.3/32,10.1.2.3,10.1.2.2",
    "10.1.2.128/25,10.1.2.255,10.1.2.127",
    "0.0.0.0/0,255.1.1.1,::1",
    "fd00::/8,fdab::1,fc00::1",
    "::1/128,::1,::2"
  })
  void rangeContainsItsAddresses(String range, String inside, String outside) throws Exception {
    assertThat(AllowedTarget.parse(range).contains(address(inside), 80)).isTrue();
    assertThat(AllowedTarget.parse(range).contains(address(outside), 80)).isFalse();
  }

  /** A peer whose port is chosen at its start has 0 in this setting. */
  @Test
  void portZeroAllowsEveryPort() throws Exception {
    assertThat(AllowedTarget.parse("127.0.0.1/32:0").contains(address("127.0.0.1"), 8080)).isTrue();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "10.0.0.0",
        "10.0.0.0/33",
        "::1/129",
        "10/8",
        "localhost/8",
        "a.b.c.d/8",
        "1.2.3.4/-1",
        "999.1.1.1/8",
        ":::/8",
        "10.0.0.0/8/8",
        "10.0.0.0/8:",
        "10.0.0.0/8:65536"
      })
  void invalidRangeIsRefused(String text) {
    assertThatThrownBy(() -> AllowedTarget.parse(text))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("an address range looks like");
  }
}
