package io.grapevine.run.worker;

import io.grapevine.files.FileExchange;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.run.channel.ChannelRegistry;

/** The peer that runs commands, with its ways to other peers. */
public record RunPeer(
    PeerId id,
    String name,
    FileExchange files,
    Checkpoints checkpoints,
    ChannelRegistry channels) {}
