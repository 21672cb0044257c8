package io.grapevine.libp2p.host;

import java.util.Objects;

/**
 * A protocol that a host serves.
 *
 * @param protocolId the exact id as negotiated by multistream-select; it must start with a slash
 *     and have at most {@value #MAX_ID_BYTES} ASCII characters
 * @param inboundStreamsPerPeer the maximum number of inbound streams of this protocol that one peer
 *     may have open; additional streams are reset and counted as refusals
 */
public record ProtocolBinding(String protocolId, int inboundStreamsPerPeer, StreamHandler handler) {
  /** Maximum length of a protocol id, well below the 1024-byte limit of a multistream frame. */
  public static final int MAX_ID_BYTES = 256;

  public ProtocolBinding {
    Objects.requireNonNull(handler, "handler");
    if (!protocolId.startsWith("/") || protocolId.length() > MAX_ID_BYTES) {
      throw new IllegalArgumentException(
          "protocol id must start with '/' and have at most 256 characters: " + protocolId);
    }
    if (protocolId.chars().anyMatch(c -> c <= ' ' || c > '~')) {
      throw new IllegalArgumentException("protocol id must be visible ASCII: " + protocolId);
    }
    if (inboundStreamsPerPeer < 1) {
      throw new IllegalArgumentException(
          "inboundStreamsPerPeer must be positive: " + inboundStreamsPerPeer);
    }
  }
}
