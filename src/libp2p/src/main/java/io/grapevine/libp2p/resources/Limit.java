package io.grapevine.libp2p.resources;

/** The limits on countable resources: connections, handshakes, dials and streams. */
public enum Limit {
  /** Inbound and outbound connections combined. */
  CONNECTIONS("connections are open"),
  /** Connections that others dialled. */
  INBOUND_CONNECTIONS("inbound connections are open"),
  /** Connections that this host dialled. */
  OUTBOUND_CONNECTIONS("outbound connections are open"),
  /** Connections with one peer. */
  CONNECTIONS_PER_PEER("connections are open with"),
  /** Inbound connections from one source address. */
  CONNECTIONS_PER_SOURCE("inbound connections are open from"),
  /** Inbound connections whose handshake is in progress. */
  HANDSHAKES("inbound handshakes are running"),
  /** Inbound handshakes from one source address. */
  HANDSHAKES_PER_SOURCE("inbound handshakes are running from"),
  /** Active and queued dials. */
  DIALS("dials are running or waiting"),
  /** Inbound streams across all connections. */
  INBOUND_STREAMS("inbound streams are open"),
  /** Outbound streams across all connections. */
  OUTBOUND_STREAMS("outbound streams are open"),
  /** Streams that one peer opened. */
  INBOUND_STREAMS_PER_PEER("inbound streams are open from"),
  /** Streams that this host opened to one peer. */
  OUTBOUND_STREAMS_PER_PEER("outbound streams are open to"),
  /** Inbound streams of one protocol. */
  STREAMS_PER_PROTOCOL("inbound streams are open for"),
  /** Inbound streams of one protocol from one peer. */
  STREAMS_PER_PROTOCOL_AND_PEER("inbound streams are open for");

  private final String words;

  Limit(String words) {
    this.words = words;
  }

  String sentence(int count, String scope) {
    return scope.isEmpty() ? count + " " + words : count + " " + words + " " + scope;
  }
}
