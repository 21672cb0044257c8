/**
 * Implements the job protocols on top of libp2p. {@link io.grapevine.network.Libp2pJobNetwork} is
 * the adapter between job coordination and a libp2p stack, the {@link
 * io.grapevine.network.PeerNetwork}.
 *
 * <ul>
 *   <li>{@code GossipPublisher} and {@code GossipSubscriber}: offers, outcomes and announcements
 *   <li>{@code BidSenders} and {@code BidReceiver}: bids and refusals
 *   <li>{@code OutgoingAttempts} and {@code IncomingAttempts}: the attempts on each {@code
 *       WorkStream}, seen by the requester and by the worker
 *   <li>{@code wire}: codecs; {@code ledgersync}: outcomes that gossip did not deliver; {@code
 *       membership}: keys, member lists and invitations of private networks
 * </ul>
 */
@NullMarked
package io.grapevine.network;

import org.jspecify.annotations.NullMarked;
