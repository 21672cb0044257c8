package io.grapevine.libp2p.gossip;

import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/** The protocol negotiated with a peer, which determines what may be sent to it. */
public enum ProtocolVersion {
  /** Mesh, IHAVE and IWANT. */
  V1_0("/meshsub/1.0.0"),
  /** Adds PRUNE backoff, peer scoring and peer exchange. */
  V1_1("/meshsub/1.1.0"),
  /** Adds IDONTWANT. */
  V1_2("/meshsub/1.2.0");

  private final String protocolId;

  ProtocolVersion(String protocolId) {
    this.protocolId = protocolId;
  }

  /** The protocol id that is used to negotiate this version. */
  public String protocolId() {
    return protocolId;
  }

  /** All ids, the preferred one first. */
  public static List<String> protocolIds() {
    return Arrays.stream(values()).map(ProtocolVersion::protocolId).toList().reversed();
  }

  /** Returns the version for a negotiated protocol id. */
  public static Optional<ProtocolVersion> of(String protocolId) {
    return Arrays.stream(values()).filter(v -> v.protocolId.equals(protocolId)).findFirst();
  }
}
