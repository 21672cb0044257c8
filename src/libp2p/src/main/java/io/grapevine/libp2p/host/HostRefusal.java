package io.grapevine.libp2p.host;

import io.grapevine.libp2p.resources.Limit;

/**
 * Why a host refused a connection, dial or stream. Limits are distinguished from failures, because
 * a stream that is silently reset is hard to diagnose.
 */
public enum HostRefusal {
  /** The total, inbound or outbound connection limit was reached. */
  CONNECTION_LIMIT(Kind.LIMIT),
  /** The connection limit per peer was reached. */
  CONNECTIONS_PER_PEER_LIMIT(Kind.LIMIT),
  /** The inbound connection limit per source address was reached. */
  CONNECTIONS_PER_SOURCE_LIMIT(Kind.LIMIT),
  /** The limit on concurrent inbound handshakes was reached. */
  HALF_OPEN_LIMIT(Kind.LIMIT),
  /** The limit on concurrent inbound handshakes per source address was reached. */
  HALF_OPEN_PER_SOURCE_LIMIT(Kind.LIMIT),
  /** The limit on active and queued dials was reached. */
  DIAL_LIMIT(Kind.LIMIT),
  /** The stream limit of a connection or of the host was reached. */
  STREAM_LIMIT(Kind.LIMIT),
  /** The stream limit per peer was reached. */
  STREAMS_PER_PEER_LIMIT(Kind.LIMIT),
  /** A protocol's inbound stream limit was reached, either overall or per peer. */
  STREAMS_PER_PROTOCOL_LIMIT(Kind.LIMIT),
  /** A stream exceeded the buffer limit of its connection, its peer or the host. */
  BUFFER_LIMIT(Kind.LIMIT),
  /** A little-used connection was closed because too many were open. */
  TRIMMED(Kind.LIMIT),
  /** The address is in a denied network, or the peer is not a member. */
  GATED(Kind.POLICY),
  /** An inbound connection did not use a key of the private network. */
  NETWORK_KEY(Kind.POLICY),
  /** The handshake of an inbound connection failed or timed out. */
  HANDSHAKE_FAILED(Kind.FAILURE),
  /** An inbound stream whose protocol negotiation failed or took too long. */
  NEGOTIATION_FAILED(Kind.FAILURE),
  /** The handler of an inbound stream threw. */
  HANDLER_FAILED(Kind.FAILURE),
  /**
   * A connection was closed because the remote violated the multiplexer's protocol or sent data
   * that could not be decrypted.
   */
  PROTOCOL_VIOLATION(Kind.FAILURE),
  /**
   * A connection was closed because the remote stopped reading or did not answer a ping in time.
   */
  UNRESPONSIVE(Kind.FAILURE);

  /** The kind of a refusal. */
  public enum Kind {
    /** A limit was reached. */
    LIMIT,
    /** A denied network or the private network forbids it. */
    POLICY,
    /** The remote peer or a handler failed. */
    FAILURE,
  }

  private final Kind kind;

  HostRefusal(Kind kind) {
    this.kind = kind;
  }

  public Kind kind() {
    return kind;
  }

  static HostRefusal of(Limit limit) {
    return switch (limit) {
      case CONNECTIONS, INBOUND_CONNECTIONS, OUTBOUND_CONNECTIONS -> CONNECTION_LIMIT;
      case CONNECTIONS_PER_PEER -> CONNECTIONS_PER_PEER_LIMIT;
      case CONNECTIONS_PER_SOURCE -> CONNECTIONS_PER_SOURCE_LIMIT;
      case HANDSHAKES -> HALF_OPEN_LIMIT;
      case HANDSHAKES_PER_SOURCE -> HALF_OPEN_PER_SOURCE_LIMIT;
      case DIALS -> DIAL_LIMIT;
      case INBOUND_STREAMS, OUTBOUND_STREAMS -> STREAM_LIMIT;
      case INBOUND_STREAMS_PER_PEER, OUTBOUND_STREAMS_PER_PEER -> STREAMS_PER_PEER_LIMIT;
      case STREAMS_PER_PROTOCOL, STREAMS_PER_PROTOCOL_AND_PEER -> STREAMS_PER_PROTOCOL_LIMIT;
    };
  }
}
