package io.grapevine.work.http;

import io.grapevine.libp2p.resources.NetworkRange;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Decides which addresses a peer dials on behalf of its clients: public ones, and those that its
 * configuration allows. It refuses:
 *
 * <ul>
 *   <li>blocks that are not globally reachable according to the IANA special-purpose address
 *       registries (RFC 6890), and multicast
 *   <li>IPv6 addresses that map to such an IPv4 address through 6to4 (RFC 3056), NAT64 (RFC 6052)
 *       or ISATAP (RFC 5214)
 *   <li>the one public address where a cloud provider serves metadata to its machines
 *   <li>the machine's own addresses, even public ones: services that are intended for local use
 *       often listen there
 *   <li>the machine's own IPv6 networks, which have public addresses but are usually firewalled
 *   <li>ports of mail and other services, which browsers block too (Fetch Standard, section 2.8)
 * </ul>
 */
public final class TargetPolicy {
  private static final Map<NetworkRange, String> REFUSED =
      Stream.of(
              "non-routable: 0.0.0.0/8",
              "private: 10.0.0.0/8 172.16.0.0/12 192.168.0.0/16",
              "carrier-grade NAT: 100.64.0.0/10",
              "loopback: 127.0.0.0/8 ::1/128",
              "link-local: 169.254.0.0/16 fe80::/10",
              "special-purpose: 192.0.0.0/24 192.88.99.0/24 2001::/23",
              "documentation: 192.0.2.0/24 198.51.100.0/24 203.0.113.0/24 2001:db8::/32 3fff::/20",
              "benchmark: 198.18.0.0/15",
              "multicast: 224.0.0.0/4 ff00::/8",
              "reserved: 240.0.0.0/4",
              // Azure serves VM metadata and credentials at this address.
              "cloud metadata: 168.63.129.16/32",
              "private: fc00::/7 fec0::/10")
          .flatMap(TargetPolicy::refusals)
          .collect(Collectors.toUnmodifiableMap(Map.Entry::getKey, Map.Entry::getValue));

  private static final Set<Integer> OTHER_SERVICES =
      Stream.of(
              "1 7 9 11 13 15 17 19 20 21 22 23 25 37 42 43 53 69 77 79 87 95 101 102 103 104 109",
              "110 111 113 115 117 119 123 135 137 139 143 161 179 389 427 465 512 513 514 515 526",
              "530 531 532 540 548 554 556 563 587 601 636 989 990 993 995 1719 1720 1723 2049",
              "3659 4045 4190 5060 5061 6000 6566 6665 6666 6667 6668 6669 6679 6697 10080")
          .flatMap(line -> Arrays.stream(line.split(" ")))
          .map(Integer::valueOf)
          .collect(Collectors.toUnmodifiableSet());

  private static final NetworkRange GLOBAL_IPV6 = NetworkRange.of("2000::/3");
  private static final NetworkRange SIX_TO_FOUR = NetworkRange.of("2002::/16");
  private static final NetworkRange NAT64 = NetworkRange.of("64:ff9b::/96");

  private final List<AllowedTarget> allowed;
  private final Supplier<Set<InetAddress>> own;

  /**
   * @param allowed non-public targets that may be dialled
   * @param own supplies this machine's current addresses
   */
  public TargetPolicy(List<AllowedTarget> allowed, Supplier<Set<InetAddress>> own) {
    this.allowed = List.copyOf(allowed);
    this.own = own;
  }

  private static Stream<Map.Entry<NetworkRange, String>> refusals(String line) {
    String[] parts = line.split(": ", 2);
    return Arrays.stream(parts[1].split(" "))
        .map(range -> Map.entry(NetworkRange.of(range), parts[0]));
  }

  /**
   * Returns the reason why the address is refused, such as "loopback", or empty if it is allowed.
   */
  Optional<String> refusal(InetAddress address, int port) {
    if (allowed.stream().anyMatch(target -> target.contains(address, port))) {
      return Optional.empty();
    }
    if (OTHER_SERVICES.contains(port)) {
      return Optional.of("blocked port's");
    }
    Optional<String> mine =
        own.get().stream().anyMatch(each -> isSameNetwork(each, address))
            ? Optional.of("machine's own")
            : Optional.empty();
    byte[] bytes = address.getAddress();
    if (SIX_TO_FOUR.contains(address)) {
      return mine.or(() -> refusal(ip4(bytes, 2), port));
    }
    if (NAT64.contains(address)) {
      return mine.or(() -> refusal(ip4(bytes, 12), port));
    }
    Optional<String> refusal =
        REFUSED.entrySet().stream()
            .filter(refused -> refused.getKey().contains(address))
            .map(Map.Entry::getValue)
            .findFirst();
    if (refusal.isEmpty() && bytes.length == 16 && !GLOBAL_IPV6.contains(address)) {
      return Optional.of("reserved");
    }
    return refusal
        .or(() -> mine)
        .or(() -> isIsatap(bytes) ? refusal(ip4(bytes, 12), port) : Optional.empty());
  }

  /** Whether two addresses are equal, or are in the same IPv6 /64 network. */
  private static boolean isSameNetwork(InetAddress mine, InetAddress other) {
    return mine.equals(other)
        || (mine.getAddress().length == 16
            && other.getAddress().length == 16
            && Arrays.equals(mine.getAddress(), 0, 8, other.getAddress(), 0, 8));
  }

  /** Whether the interface identifier is 0:5efe or 200:5efe followed by an IPv4 address. */
  private static boolean isIsatap(byte[] address) {
    return address.length == 16
        && (address[8] & ~2) == 0
        && address[9] == 0
        && address[10] == 0x5E
        && address[11] == (byte) 0xFE;
  }

  /** Extracts the IPv4 address that is embedded in an IPv6 address at this offset. */
  private static InetAddress ip4(byte[] address, int from) {
    try {
      return InetAddress.getByAddress(Arrays.copyOfRange(address, from, from + 4));
    } catch (UnknownHostException impossible) {
      throw new IllegalStateException(impossible);
    }
  }
}
