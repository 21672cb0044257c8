package io.grapevine.observability;

import static io.grapevine.observability.GrapevineMeter.ANSWERS_DROPPED;
import static io.grapevine.observability.GrapevineMeter.CONNECTIONS_OPENED;
import static io.grapevine.observability.GrapevineMeter.DISCOVERY_DIALS;
import static io.grapevine.observability.GrapevineMeter.GOSSIP;
import static io.grapevine.observability.GrapevineMeter.GOSSIP_MESH_SIZE;
import static io.grapevine.observability.GrapevineMeter.NETWORK;
import static io.grapevine.observability.GrapevineMeter.NETWORK_REFUSALS;
import static io.grapevine.observability.GrapevineMeter.OUTCOMES_READ;
import static io.grapevine.observability.GrapevineMeter.STREAMS_MALFORMED;
import static io.grapevine.observability.GrapevineMeter.STREAMS_OPENED;
import static io.grapevine.observability.GrapevineMeter.tag;
import static io.grapevine.observability.GrapevineMeter.tagsOf;

import io.grapevine.libp2p.gossip.GossipCounter;
import io.grapevine.libp2p.host.HostRefusal;
import io.grapevine.network.NetworkObserver;
import io.grapevine.network.Topics;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;

/** Meters for connections, streams, gossip and messages. Thread-safe. */
public final class NetworkMeters implements NetworkObserver {
  static final String INBOUND = "inbound";
  static final String OUTBOUND = "outbound";

  private final MeterRegistry registry;

  /** The mesh size of each topic that this peer subscribes to. */
  private final Map<String, Integer> meshSizes = new ConcurrentHashMap<>();

  /** The protocols whose counters are declared. */
  private final Set<String> protocols = ConcurrentHashMap.newKeySet();

  // Updated on every read and write, so these avoid a registry lookup.
  private final LongAdder bytesIn = new LongAdder();
  private final LongAdder bytesOut = new LongAdder();

  public NetworkMeters(MeterRegistry registry) {
    this.registry = registry;
    NETWORK.counts(registry, bytesIn, LongAdder::doubleValue, INBOUND);
    NETWORK.counts(registry, bytesOut, LongAdder::doubleValue, OUTBOUND);
    for (String kind : List.of("offers", "outcomes", "peers")) {
      GOSSIP_MESH_SIZE.gauge(registry, () -> meshSizeOf(kind), kind);
    }
    CONNECTIONS_OPENED.declare(registry, List.of(INBOUND, OUTBOUND));
    Topics.PROTOCOLS.forEach(this::declareStreams);
    for (HostRefusal reason : HostRefusal.values()) {
      NETWORK_REFUSALS.declare(registry, tagsOf(reason.kind()), tagsOf(reason));
    }
    GOSSIP.declare(
        registry, List.of("offers", "outcomes", "peers", "other"), tagsOf(GossipCounter.values()));
    OUTCOMES_READ.declare(registry);
    GrapevineMeter.FILES_MOVED.declare(registry, List.of(INBOUND, OUTBOUND));
    DISCOVERY_DIALS.declare(registry, List.of("reached", "failed"));
    ANSWERS_DROPPED.declare(registry);
  }

  private void declareStreams(String protocol) {
    if (protocols.add(protocol)) {
      STREAMS_OPENED.declare(registry, List.of(INBOUND, OUTBOUND), List.of(protocol));
      STREAMS_MALFORMED.declare(registry, List.of(protocol));
    }
  }

  private int meshSizeOf(String kind) {
    return meshSizes.entrySet().stream()
        .filter(entry -> kind(entry.getKey()).equals(kind))
        .mapToInt(Map.Entry::getValue)
        .sum();
  }

  /**
   * Maps a topic to a tag value. All offer topics share one value, because clients can submit any
   * work type name.
   */
  private static String kind(String topic) {
    return switch (topic) {
      case Topics.OUTCOMES -> "outcomes";
      case Topics.PEERS -> "peers";
      default -> Topics.isKnown(topic) ? "offers" : "other";
    };
  }

  @Override
  public void connectionOpened(boolean outbound) {
    CONNECTIONS_OPENED.increment(registry, outbound ? OUTBOUND : INBOUND);
  }

  @Override
  public void streamOpened(String protocol, boolean outbound) {
    declareStreams(protocol);
    STREAMS_OPENED.increment(registry, outbound ? OUTBOUND : INBOUND, protocol);
  }

  @Override
  public void bytesIn(long bytes) {
    bytesIn.add(bytes);
  }

  @Override
  public void bytesOut(long bytes) {
    bytesOut.add(bytes);
  }

  @Override
  public void refused(HostRefusal reason) {
    NETWORK_REFUSALS.increment(registry, tag(reason.kind()), tag(reason));
  }

  @Override
  public void count(GossipCounter counter, String topic, int times) {
    GOSSIP.add(registry, times, kind(topic), tag(counter));
  }

  @Override
  public void meshSize(String topic, int size) {
    if (size == 0) {
      meshSizes.remove(topic);
    } else {
      meshSizes.put(topic, size);
    }
  }

  @Override
  public void streamMalformed(String protocol) {
    STREAMS_MALFORMED.increment(registry, protocol);
  }

  @Override
  public void fileBytesMoved(int bytes, boolean outbound) {
    GrapevineMeter.FILES_MOVED.add(registry, bytes, outbound ? OUTBOUND : INBOUND);
  }

  @Override
  public void outcomesFetched(int outcomes) {
    OUTCOMES_READ.add(registry, outcomes);
  }

  @Override
  public void peerDialled(boolean reached) {
    DISCOVERY_DIALS.increment(registry, reached ? "reached" : "failed");
  }

  @Override
  public void bidDropped() {
    ANSWERS_DROPPED.increment(registry);
  }
}
