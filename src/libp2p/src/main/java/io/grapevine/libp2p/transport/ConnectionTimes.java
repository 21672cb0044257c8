package io.grapevine.libp2p.transport;

import java.time.Duration;

/**
 * Times of one connection.
 *
 * @param keepAlive the silence of the remote after which it is pinged
 * @param unresponsive the silence of the remote, or time within one write, after which the
 *     connection is closed; longer than keepAlive
 * @param streamClose the time that the remote has to end its direction of a stream that we closed
 * @param goodbye the time for sending what is queued when the connection is closed in order
 */
public record ConnectionTimes(
    Duration keepAlive, Duration unresponsive, Duration streamClose, Duration goodbye) {}
