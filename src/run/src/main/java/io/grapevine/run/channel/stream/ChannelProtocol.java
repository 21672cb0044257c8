package io.grapevine.run.channel.stream;

import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.run.channel.ChannelRegistry;
import io.grapevine.run.channel.JobChannels;
import io.grapevine.starter.Peer;
import io.grapevine.starter.PeerExtension;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;

/** Adds channels to each peer of this process. */
public final class ChannelProtocol implements PeerExtension {
  /** The side of a peer that opens channels as a requester, and the side that serves them. */
  public record Sides(JobChannels requester, ChannelRegistry worker) {}

  private final Map<PeerId, Sides> installed = new ConcurrentHashMap<>();

  @Override
  public void install(Peer peer) {
    WorkerChannels worker = new WorkerChannels(peer.runner());
    installed.put(peer.peerId(), new Sides(new ChannelStreams(peer.host(), worker), worker));
  }

  public Sides of(Peer peer) {
    return Objects.requireNonNull(installed.get(peer.peerId()));
  }
}
