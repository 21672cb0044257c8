package io.grapevine.libp2p.resources;

/**
 * What a host holds at one moment.
 *
 * @param inboundConnections connections that others dialled
 * @param outboundConnections connections that this host dialled
 * @param handshakes running inbound handshakes
 * @param dials running and waiting dials
 * @param inboundStreams streams that others opened
 * @param outboundStreams streams that this host opened
 * @param bufferedBytes bytes of streams, received and unread or written and unsent
 * @param gossipBytes bytes of gossip that is being received or waits to be sent
 */
public record ResourceSnapshot(
    int inboundConnections,
    int outboundConnections,
    int handshakes,
    int dials,
    int inboundStreams,
    int outboundStreams,
    long bufferedBytes,
    long gossipBytes) {}
