package io.grapevine.libp2p.gossip.config;

/**
 * The size limits of a topic's mesh.
 *
 * @param meshSize D, the size after a heartbeat has filled or trimmed the mesh
 * @param minMeshSize D_lo, the size below which a mesh is filled
 * @param maxMeshSize D_hi, the size above which a mesh is trimmed. A mesh of this size refuses the
 *     GRAFT of an inbound peer
 * @param scoreRetained D_score, the number of members kept for their score when a mesh is trimmed
 * @param minMeshOutbound D_out, the number of members on connections that we dialled. An attacker
 *     who dials us cannot occupy these slots
 */
public record MeshSizes(
    int meshSize, int minMeshSize, int maxMeshSize, int scoreRetained, int minMeshOutbound) {

  /** The specification's values, with a lower bound of 5 as in go-libp2p. */
  public static final MeshSizes DEFAULT = new MeshSizes(6, 5, 12, 4, 2);
}
