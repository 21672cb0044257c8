package io.grapevine.libp2p.resources;

import io.grapevine.libp2p.multiformats.Multiaddr;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Decides which addresses from an untrusted peer's signed record may be dialled. A peer can put any
 * address in its record, and could thus make this peer probe hosts that the attacker cannot reach
 * directly (SSRF). Therefore only literal IP addresses with a TCP port are admitted. Public
 * addresses are always admitted, private ones unless this peer announces only public addresses, and
 * loopback ones only if this peer announces nothing but loopback addresses.
 */
public final class AddressScope {
  /**
   * Maximum number of IPv4 addresses admitted per peer. IPv6 and relay addresses are each limited
   * to half of this.
   */
  public static final int MAX_ADDRESSES = 4;

  private static final List<NetworkRange> LOOPBACK = ranges("127.0.0.0/8", "::1/128");

  /** The private address ranges (RFC 1918, RFC 6598 and RFC 4193). */
  private static final List<NetworkRange> PRIVATE =
      ranges("10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "100.64.0.0/10", "fc00::/7");

  /**
   * Unspecified, link-local, multicast and reserved addresses (RFC 6890), and IPv6 addresses
   * outside 2000::/3, the only range assigned for global unicast (RFC 4291).
   */
  private static final List<NetworkRange> SPECIAL =
      ranges("0.0.0.0/8", "169.254.0.0/16", "224.0.0.0/3", "::/3", "4000::/2", "8000::/1");

  private final Set<Multiaddr> own;
  private final boolean admitsLoopback;
  private final boolean admitsPrivate;

  private AddressScope(Set<Multiaddr> own, boolean admitsLoopback, boolean admitsPrivate) {
    this.own = own;
    this.admitsLoopback = admitsLoopback;
    this.admitsPrivate = admitsPrivate;
  }

  /** The scope of a peer that announces these addresses. */
  public static AddressScope of(List<Multiaddr> own) {
    List<InetAddress> ips = own.stream().flatMap(address -> address.ip().stream()).toList();
    boolean onlyLoopback =
        !own.isEmpty()
            && ips.size() == own.size()
            && ips.stream().allMatch(ip -> isIn(LOOPBACK, ip));
    boolean onlyPublic =
        ips.stream().anyMatch(AddressScope::isPublic)
            && ips.stream().noneMatch(ip -> isIn(PRIVATE, ip));
    return new AddressScope(Set.copyOf(own), onlyLoopback, !onlyPublic);
  }

  /** Whether this peer would dial an address. */
  public boolean admits(Multiaddr address) {
    Optional<InetAddress> ip = address.ip();
    return ip.isPresent()
        && isNear(ip.get())
        && address.isPlainTcp()
        && address.tcpPort().orElse(0) > 0
        && !own.contains(address.withoutPeer());
  }

  private boolean isNear(InetAddress ip) {
    return isPublic(ip)
        || (admitsPrivate && isIn(PRIVATE, ip))
        || (admitsLoopback && isIn(LOOPBACK, ip));
  }

  /** The first few addresses that this peer would dial, without a peer id. */
  public List<Multiaddr> admitted(List<Multiaddr> claimed) {
    Predicate<Multiaddr> isIpv4 = address -> address.ip().orElse(null) instanceof Inet4Address;
    return Stream.of(
            first(claimed, isIpv4.and(this::admits), MAX_ADDRESSES),
            first(claimed, isIpv4.negate().and(this::admits), MAX_ADDRESSES / 2),
            first(
                claimed,
                address -> address.relay().filter(this::admits).isPresent(),
                MAX_ADDRESSES / 2))
        .flatMap(some -> some)
        .toList();
  }

  private static Stream<Multiaddr> first(
      List<Multiaddr> all, Predicate<Multiaddr> wanted, int most) {
    return all.stream().filter(wanted).map(Multiaddr::withoutPeer).distinct().limit(most);
  }

  /** Whether the address is publicly routable. */
  public static boolean isPublic(InetAddress ip) {
    return !isIn(LOOPBACK, ip) && !isIn(PRIVATE, ip) && !isIn(SPECIAL, ip);
  }

  private static boolean isIn(List<NetworkRange> ranges, InetAddress ip) {
    return ranges.stream().anyMatch(range -> range.contains(ip));
  }

  private static List<NetworkRange> ranges(String... texts) {
    return Stream.of(texts).map(NetworkRange::of).toList();
  }
}
