package io.grapevine.network.requesters;

import io.grapevine.job.Client;
import io.grapevine.job.Digest;
import io.grapevine.libp2p.peer.PeerId;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * How a peer works with the other requesters.
 *
 * @param clientSecret a secret that all peers have where this client is the same one
 * @param readerSecrets the digests of the HTTP keys that may read lists
 * @param replicaSecrets a peer that has one of them gets the jobs of this one when it stops; empty
 *     if this peer keeps its jobs
 * @param mayHandOver whether this peer continues the jobs of a client of another peer
 * @param mayReceiveJobs whether a peer may get the jobs of this one
 * @param expectsPeers whether the peer has addresses of others at its start
 */
public record RequestersConfig(
    Function<String, Digest> clientSecret,
    List<Digest> readerSecrets,
    List<Digest> replicaSecrets,
    Predicate<Client> mayHandOver,
    Predicate<PeerId> mayReceiveJobs,
    boolean expectsPeers) {}
