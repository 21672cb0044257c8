package io.grapevine.libp2p.host;

import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.identity.PeerRecord;
import io.grapevine.libp2p.identity.SignedEnvelope;
import io.grapevine.libp2p.multiformats.Multiaddr;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The addresses that this host announces, together with their signed peer record. These are the
 * configured addresses if there are any, and otherwise the listen addresses. The record also
 * includes relay addresses.
 */
final class OwnAddresses {
  private static final Logger LOG = LoggerFactory.getLogger(OwnAddresses.class);

  /** Maximum number of announced addresses, chosen so that they fit in one Identify message. */
  private static final int MAX_ADDRESSES = 24;

  /** How often the listen addresses are read again, since a machine can change its network. */
  static final Duration READ_INTERVAL = Duration.ofSeconds(10);

  private final KeyPair keyPair;
  private final InstantSource clock;
  private Interfaces interfaces = List::of;
  private long readAt;
  private List<Multiaddr> listening = List.of();
  private List<Multiaddr> configured = List.of();
  private List<Multiaddr> relayed = List.of();
  private volatile Published published;

  /** Supplies the host's current listen addresses. */
  @FunctionalInterface
  interface Interfaces {
    List<Multiaddr> read() throws IOException;
  }

  /**
   * The currently announced addresses and their signed record.
   *
   * @param addresses the addresses for direct dials
   * @param withRelayed the direct addresses and the circuit addresses, as listed in the record
   */
  record Published(
      List<Multiaddr> addresses,
      List<Multiaddr> withRelayed,
      long sequence,
      SignedEnvelope envelope) {}

  /**
   * @param clock the clock from which sequence numbers are derived, so that they increase across
   *     restarts
   */
  OwnAddresses(KeyPair keyPair, InstantSource clock) {
    this.keyPair = keyPair;
    this.clock = clock;
    this.published = sign(List.of(), List.of(), 0);
  }

  Published published() {
    return published;
  }

  /** Sets the source of the listen addresses, and announces them. */
  synchronized void listening(Interfaces source) throws IOException {
    interfaces = source;
    read(System.nanoTime());
    publish();
  }

  private void read(long now) throws IOException {
    readAt = now;
    listening = interfaces.read();
  }

  synchronized void announce(List<Multiaddr> addresses) {
    configured = addresses;
    publish();
  }

  /** Sets the circuit addresses; the next tick announces them. */
  synchronized void relayed(List<Multiaddr> addresses) {
    relayed = addresses;
  }

  /** Forces the next tick to reload the machine's addresses. */
  synchronized void expire() {
    readAt -= READ_INTERVAL.toNanos();
  }

  /**
   * Reloads the machine's addresses if the interval has elapsed. Returns true if the announced
   * addresses have changed.
   */
  synchronized boolean tick(long now) {
    if (now - readAt >= READ_INTERVAL.toNanos()) {
      try {
        read(now);
      } catch (IOException unknown) {
        LOG.debug("Cannot read this machine's addresses; keeping the previous ones", unknown);
      }
    }
    return publish();
  }

  private boolean publish() {
    List<Multiaddr> all = configured.isEmpty() ? listening : configured;
    List<Multiaddr> kept = List.copyOf(all.subList(0, Math.min(all.size(), MAX_ADDRESSES)));
    List<Multiaddr> withRelayed = new ArrayList<>(kept);
    withRelayed.addAll(relayed);
    if (withRelayed.equals(published.withRelayed())) {
      return false;
    }
    published = sign(kept, List.copyOf(withRelayed), published.sequence());
    return true;
  }

  private Published sign(List<Multiaddr> addresses, List<Multiaddr> withRelayed, long previous) {
    long sequence = Math.max(previous + 1, TimeUnit.MILLISECONDS.toNanos(clock.millis()));
    PeerRecord content = new PeerRecord(keyPair.peerId(), sequence, withRelayed);
    return new Published(addresses, withRelayed, sequence, content.seal(keyPair));
  }
}
