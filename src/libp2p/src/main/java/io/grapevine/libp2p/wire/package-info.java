/**
 * The protobuf messages of libp2p, which are generated from {@code src/libp2p/src/main/proto}. Most
 * fields are {@code optional}, so that zero and empty values are also encoded. Signatures and peer
 * ids depend on those bytes, and implementations with a proto2 schema require some of them.
 */
@NullMarked
package io.grapevine.libp2p.wire;

import org.jspecify.annotations.NullMarked;
