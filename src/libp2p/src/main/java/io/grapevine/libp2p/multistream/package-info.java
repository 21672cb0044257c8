/**
 * Agreement on the protocol of a stream, or on the next layer of a connection: multistream-select
 * 1.0.0 (libp2p specification "connections", section on protocol negotiation).
 */
@NullMarked
package io.grapevine.libp2p.multistream;

import org.jspecify.annotations.NullMarked;
