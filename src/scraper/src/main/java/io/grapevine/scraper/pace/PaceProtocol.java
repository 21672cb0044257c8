package io.grapevine.scraper.pace;

import io.grapevine.job.WorkType;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.starter.Peer;
import io.grapevine.starter.PeerExtension;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;

/** Lets each peer of this process keep the pace of some sites for all workers. */
public final class PaceProtocol implements PeerExtension {
  private static final WorkType SCRAPE = new WorkType("web-scrape");

  private final Map<PeerId, SharedRateLimit> installed = new ConcurrentHashMap<>();

  @Override
  public void install(Peer peer) {
    PaceKeepers keepers = new PaceKeepers(peer.peerId(), peer.host(), peer.coordination()::workers);
    peer.host()
        .register(
            keepers.binding(
                sender -> peer.limits().permissions().mayDo(sender, SCRAPE), peer.observer()));
    installed.put(peer.peerId(), keepers);
  }

  public SharedRateLimit of(Peer peer) {
    return Objects.requireNonNull(installed.get(peer.peerId()));
  }
}
