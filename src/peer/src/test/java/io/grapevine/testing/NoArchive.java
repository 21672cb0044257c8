package io.grapevine.testing;

import io.grapevine.coordination.directory.PeerNames;
import io.grapevine.libp2p.peer.PeerId;
import java.util.Map;
import java.util.Optional;

/** Stores no names. */
public final class NoArchive implements PeerNames.Archive {
  @Override
  public Map<PeerId, PeerNames.Entry> load() {
    return Map.of();
  }

  @Override
  public Optional<String> find(PeerId peer) {
    return Optional.empty();
  }

  @Override
  public void keep(PeerId peer, PeerNames.Entry entry) {}

  @Override
  public Map<PeerId, String> loadPools() {
    return Map.of();
  }

  @Override
  public void keepPool(PeerId peer, String pool) {}

  @Override
  public void remove(PeerId peer) {}
}
