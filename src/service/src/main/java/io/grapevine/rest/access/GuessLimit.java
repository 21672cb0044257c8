package io.grapevine.rest.access;

import io.grapevine.job.data.Digest;
import io.grapevine.limits.BoundedMap;
import io.grapevine.limits.RateLimit;
import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HexFormat;
import java.util.Optional;

/**
 * Throttles brute-force guessing of keys, per client address.
 *
 * <p>Delaying only the rejections would not help, since an attacker could treat any slow response
 * as a rejection. So a request waits for a permit whether its key is valid or not: after an initial
 * burst, each address gets ten permits per second. An attacker must not lock out other clients with
 * the same address, which all clients share on loopback or behind a proxy. Therefore a key needs no
 * permit once it has been accepted from an address, and {@link KeyFilter} also exempts valid keys
 * that are too long to guess. This class is thread-safe.
 */
final class GuessLimit {
  static final int BURST = 50;
  static final Duration INTERVAL = Duration.ofMillis(100);
  static final Duration MAX_WAIT = Duration.ofSeconds(10);

  private static final int MAX_REMEMBERED = 4_096;

  private final InstantSource clock;
  private final BoundedMap<String, RateLimit> permits = new BoundedMap<>(MAX_REMEMBERED);
  private final BoundedMap<Use, Boolean> accepted = new BoundedMap<>(MAX_REMEMBERED);

  private record Use(String source, Digest key) {}

  GuessLimit(InstantSource clock) {
    this.clock = clock;
  }

  /**
   * Reserves a permit to check a key, unless the key is exempt.
   *
   * @return how long to delay the response, or empty if the delay would exceed ten seconds
   */
  synchronized Optional<Duration> reserve(String address, Digest key) {
    String source = source(address);
    if (accepted.containsKey(new Use(source, key))) {
      return Optional.of(Duration.ZERO);
    }
    RateLimit limit = permits.computeIfAbsent(source, _ -> new RateLimit(INTERVAL, BURST));
    Instant now = clock.instant();
    Duration wait = limit.untilNext(now);
    return wait.compareTo(MAX_WAIT) <= 0 && limit.tryUse(now.plus(wait))
        ? Optional.of(wait)
        : Optional.empty();
  }

  /** Records that a key was accepted from an address, which exempts it from throttling there. */
  synchronized void accept(String address, Digest key) {
    accepted.putLast(new Use(source(address), key), true);
  }

  /**
   * Maps an address to its rate limit bucket. All loopback addresses share one, as does each IPv6
   * /64, since one client can use them all.
   */
  private static String source(String address) {
    try {
      InetAddress ip = InetAddress.ofLiteral(address);
      byte[] bytes = ip.getAddress();
      return ip.isLoopbackAddress()
          ? ""
          : HexFormat.of().formatHex(bytes, 0, Math.min(8, bytes.length));
    } catch (IllegalArgumentException writtenByAProxy) {
      return address;
    }
  }
}
