package io.grapevine.libp2p.resources;

/**
 * What a host holds at one moment.
 *
 * @param inboundConnections the number of connections that others dialled
 * @param outboundConnections the number of connections that this host dialled
 * @param handshakes the number of running inbound handshakes
 * @param dials the number of running and waiting dials
 * @param inboundStreams the number of streams that others opened
 * @param outboundStreams the number of streams that this host opened
 * @param bufferedBytes the number of bytes of streams, received and unread or written and unsent
 * @param gossipBytes the number of bytes of gossip that is being received or waits to be sent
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
