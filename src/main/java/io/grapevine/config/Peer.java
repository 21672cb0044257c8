package io.grapevine.config;

import io.grapevine.coordination.Consoles;
import io.grapevine.coordination.JobJournal;
import io.grapevine.coordination.PeerHttp;
import io.grapevine.coordination.peer.PeerCoordination;
import io.grapevine.files.FileExchange;
import io.grapevine.job.SharedPace;
import io.grapevine.ledger.OutcomeLedger;
import io.grapevine.libp2p.discovery.Discovery;
import io.grapevine.libp2p.host.Host;
import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.libp2p.pubsub.PubSub;
import io.grapevine.network.ledgersync.LedgerSync;
import io.grapevine.network.requesters.Requesters;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One running peer.
 *
 * @param host the libp2p host; programs can register further protocols
 * @param pubSub gossip; programs can subscribe to further topics
 * @param discovery finds other peers
 * @param coordination answers clients
 * @param http connects to the HTTP API of other peers
 * @param pace that all workers keep together
 * @param files moves trees of files between peers
 * @param consoles the standard streams of its jobs at their workers
 * @param journal the peer's jobs
 * @param ledger the outcomes of all peers
 * @param ledgerSync reads missed outcomes from other peers
 * @param requesters shares keys and jobs with other requesters; absent in a network that is open
 */
public record Peer(
    Host host,
    PubSub pubSub,
    Discovery discovery,
    PeerCoordination coordination,
    PeerHttp http,
    SharedPace pace,
    FileExchange files,
    Consoles consoles,
    JobJournal journal,
    OutcomeLedger ledger,
    LedgerSync ledgerSync,
    @Nullable Requesters requesters)
    implements AutoCloseable {

  public PeerId peerId() {
    return host.peerId();
  }

  public List<Multiaddr> addresses() {
    return host.addresses();
  }

  /** Waits for running work, up to {@code grapevine.jobs.drain-limit}, and stops the peer. */
  @Override
  public void close() {
    coordination.close();
    if (requesters != null) {
      requesters.close();
    }
    ledgerSync.close();
    ledger.close();
    journal.close();
    discovery.close();
    pubSub.close();
    host.close();
  }
}
