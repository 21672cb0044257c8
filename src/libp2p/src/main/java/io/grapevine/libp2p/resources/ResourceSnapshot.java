package io.grapevine.libp2p.resources;

/**
 * A snapshot of a host's resource usage.
 *
 * @param inboundConnections the number of connections that others dialled
 * @param outboundConnections the number of connections that this host dialled
 * @param handshakes the number of inbound handshakes in progress
 * @param dials the number of active and queued dials
 * @param inboundStreams the number of streams that others opened
 * @param outboundStreams the number of streams that this host opened
 * @param bufferedBytes the number of unread and unsent bytes buffered for streams
 * @param gossipBytes the number of bytes of gossip that is being received or is queued for sending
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
