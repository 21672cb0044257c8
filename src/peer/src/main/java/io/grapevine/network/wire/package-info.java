/**
 * Messages between peers and their codecs. The classes of {@code
 * src/peer/src/main/proto/grapevine/v1} are generated into this package. A codec turns them into
 * values of {@link io.grapevine.job} and back, checks every limit of {@code
 * docs/reference/wire-protocol.md}, and throws a {@link
 * io.grapevine.libp2p.multiformats.MalformedException} for a message that breaks one.
 */
@NullMarked
package io.grapevine.network.wire;

import org.jspecify.annotations.NullMarked;
