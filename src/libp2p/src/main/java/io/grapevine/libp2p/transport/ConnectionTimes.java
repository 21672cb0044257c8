package io.grapevine.libp2p.transport;

import java.time.Duration;

/**
 * The timeouts of a connection.
 *
 * @param keepAlive the time without received data after which the remote is pinged
 * @param unresponsive the time without received data, or spent blocked in one write, after which
 *     the connection is closed; longer than keepAlive
 * @param streamClose how long the remote may take to close its side of a stream that we closed
 * @param goodbye the timeout for sending queued data when the connection is closed gracefully
 */
public record ConnectionTimes(
    Duration keepAlive, Duration unresponsive, Duration streamClose, Duration goodbye) {}
