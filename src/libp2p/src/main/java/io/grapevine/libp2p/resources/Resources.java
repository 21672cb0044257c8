package io.grapevine.libp2p.resources;

import io.grapevine.libp2p.peer.PeerId;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import org.jspecify.annotations.Nullable;

/** Tracks a host's resource usage and enforces its limits. Thread-safe and non-blocking. */
public final class Resources {
  private final ResourceLimits limits;

  /**
   * The current usage by scope. Entries are removed when they reach zero, which keeps the map
   * bounded.
   */
  private final ConcurrentMap<Scope, Integer> used = new ConcurrentHashMap<>();

  private final ByteBudget buffers;
  private final ByteBudget gossip;

  /**
   * Identifies a counter.
   *
   * @param of the peer, source or protocol; null for the whole host
   */
  private record Scope(Limit limit, @Nullable Object of) {}

  /** A counter that a permit increments, together with its maximum. */
  private record Share(Scope scope, int max) {
    Share(Limit limit, int max) {
      this(new Scope(limit, null), max);
    }

    Share(Limit limit, Object of, int max) {
      this(new Scope(limit, of), max);
    }
  }

  private record PeerProtocol(PeerId peer, String protocol) {
    @Override
    public String toString() {
      return protocol + " from " + peer;
    }
  }

  public Resources(ResourceLimits limits) {
    this.limits = limits;
    ResourceLimits.Memory memory = limits.memory();
    buffers = new ByteBudget(memory.buffered(), memory.bufferedPerPeer());
    gossip = new ByteBudget(memory.gossip(), memory.gossip());
  }

  public ResourceLimits limits() {
    return limits;
  }

  /** Returns the budget for stream buffers, covering both unread and unsent bytes. */
  public ByteBudget buffers() {
    return buffers;
  }

  /**
   * Returns the budget for RPCs that are being received and messages that are queued for sending.
   */
  public ByteBudget gossip() {
    return gossip;
  }

  /** Reserves an inbound handshake, as soon as its socket is accepted. */
  public Permit handshake(InetAddress from) throws LimitReached {
    SourceAddress source = SourceAddress.of(from);
    int max = limits.connections().handshakes();
    int held = used(new Scope(Limit.HANDSHAKES_PER_SOURCE, source));
    long remaining =
        FairShare.remaining(
            held,
            limits.connections().handshakesPerSource(),
            Math.max(0, max - used(Limit.HANDSHAKES)));
    return reserve(
        List.of(
            new Share(Limit.HANDSHAKES_PER_SOURCE, source, Math.toIntExact(held + remaining)),
            new Share(Limit.HANDSHAKES, max)));
  }

  /** Checks that a connection slot is free, so that no work is wasted on a handshake. */
  public void requireConnection(boolean outbound) throws LimitReached {
    reserve(connectionShares(outbound)).close();
  }

  /**
   * Reserves a connection whose handshake is finished.
   *
   * @param source the address of the other end; empty if this host dialled it
   */
  public Permit connection(PeerId peer, Optional<InetAddress> source) throws LimitReached {
    ResourceLimits.Connections counts = limits.connections();
    List<Share> shares = connectionShares(source.isEmpty());
    shares.add(new Share(Limit.CONNECTIONS_PER_PEER, peer, counts.perPeer()));
    source
        .map(SourceAddress::of)
        .ifPresent(
            from -> shares.add(new Share(Limit.CONNECTIONS_PER_SOURCE, from, counts.perSource())));
    return reserve(shares);
  }

  private List<Share> connectionShares(boolean outbound) {
    ResourceLimits.Connections counts = limits.connections();
    List<Share> shares = new ArrayList<>();
    shares.add(
        outbound
            ? new Share(Limit.OUTBOUND_CONNECTIONS, counts.outbound())
            : new Share(Limit.INBOUND_CONNECTIONS, counts.inbound()));
    shares.add(new Share(Limit.CONNECTIONS, counts.total()));
    return shares;
  }

  /** Reserves a dial. The permit also covers the time that the dial spends waiting to start. */
  public Permit dial() throws LimitReached {
    ResourceLimits.Connections counts = limits.connections();
    return reserve(List.of(new Share(Limit.DIALS, counts.dials() + counts.waitingDials())));
  }

  /** Reserves a stream that a peer has opened. */
  public Permit inboundStream(PeerId peer) throws LimitReached {
    ResourceLimits.Streams counts = limits.streams();
    return reserve(
        List.of(
            new Share(Limit.INBOUND_STREAMS, counts.inbound()),
            new Share(Limit.INBOUND_STREAMS_PER_PEER, peer, counts.inboundPerPeer())));
  }

  /**
   * Counts an inbound stream against its protocol's limits, once the protocol has been negotiated.
   *
   * @param maxPeer how many streams of the protocol the peer may have open
   */
  public Permit inboundProtocol(PeerId peer, String protocol, int maxPeer) throws LimitReached {
    PeerProtocol both = new PeerProtocol(peer, protocol);
    return reserve(
        List.of(
            new Share(Limit.STREAMS_PER_PROTOCOL_AND_PEER, both, maxPeer),
            new Share(Limit.STREAMS_PER_PROTOCOL, protocol, limits.streams().perProtocol())));
  }

  /** Reserves a stream that this host opens to a peer. */
  public Permit outboundStream(PeerId peer) throws LimitReached {
    ResourceLimits.Streams counts = limits.streams();
    return reserve(
        List.of(
            new Share(Limit.OUTBOUND_STREAMS, counts.outbound()),
            new Share(Limit.OUTBOUND_STREAMS_PER_PEER, peer, counts.outboundPerPeer())));
  }

  /** Increments all counters, or none if any of them is at its limit. */
  private Permit reserve(List<Share> shares) throws LimitReached {
    for (int i = 0; i < shares.size(); i++) {
      Share share = shares.get(i);
      int[] before = new int[1];
      used.compute(
          share.scope(),
          (_, count) -> {
            before[0] = count == null ? 0 : count;
            return before[0] < share.max() ? Integer.valueOf(before[0] + 1) : count;
          });
      if (before[0] >= share.max()) {
        release(shares.subList(0, i));
        throw new LimitReached(share.scope().limit(), before[0], share.scope().of());
      }
    }
    return new Permit(() -> release(shares));
  }

  private void release(List<Share> shares) {
    for (Share share : shares.reversed()) {
      used.computeIfPresent(
          share.scope(), (_, count) -> count == 1 ? null : Integer.valueOf(count - 1));
    }
  }

  private int used(Scope scope) {
    return used.getOrDefault(scope, 0);
  }

  private int used(Limit limit) {
    return used(new Scope(limit, null));
  }

  /** Returns the current resource usage. */
  public ResourceSnapshot snapshot() {
    return new ResourceSnapshot(
        used(Limit.INBOUND_CONNECTIONS),
        used(Limit.OUTBOUND_CONNECTIONS),
        used(Limit.HANDSHAKES),
        used(Limit.DIALS),
        used(Limit.INBOUND_STREAMS),
        used(Limit.OUTBOUND_STREAMS),
        buffers.used(),
        gossip.used());
  }
}
