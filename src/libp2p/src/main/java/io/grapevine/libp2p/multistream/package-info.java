/**
 * Negotiates the protocol of a stream, or the next layer of a connection, with multistream-select
 * 1.0.0 (libp2p specification "connections", section on protocol negotiation).
 */
@NullMarked
package io.grapevine.libp2p.multistream;

import org.jspecify.annotations.NullMarked;
