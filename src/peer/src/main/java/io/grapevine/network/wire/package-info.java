/**
 * Messages between peers and their codecs. The protobuf classes for {@code
 * src/peer/src/main/proto/grapevine/v1} are generated into this package. A codec converts them to
 * the domain types in {@link io.grapevine.job} and back, enforces the limits in {@code
 * docs/reference/wire-protocol.md}, and throws a {@link
 * io.grapevine.libp2p.multiformats.MalformedException} for a message that violates them.
 */
@NullMarked
package io.grapevine.network.wire;

import org.jspecify.annotations.NullMarked;
