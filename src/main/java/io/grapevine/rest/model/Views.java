package io.grapevine.rest.model;

import io.grapevine.coordination.PeerNames;
import io.grapevine.libp2p.peer.PeerId;
import org.jspecify.annotations.Nullable;

/** What several views share. */
public final class Views {

  private Views() {}

  /** What a peer calls itself, if that is known. */
  static @Nullable String name(PeerNames names, @Nullable PeerId peer) {
    return peer == null ? null : names.find(peer).orElse(null);
  }

  /** A peer, a time or the cursor of a page as text. */
  public static @Nullable String text(@Nullable Object value) {
    return value == null ? null : value.toString();
  }
}
