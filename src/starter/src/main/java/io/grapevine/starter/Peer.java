package io.grapevine.starter;

import io.grapevine.coordination.CallbackAdmission;
import io.grapevine.coordination.peer.PeerCoordination;
import io.grapevine.coordination.peer.Schedules;
import io.grapevine.coordination.store.JobStore;
import io.grapevine.ledger.OutcomeLedger;
import io.grapevine.libp2p.host.Host;
import io.grapevine.libp2p.host.Swarm;
import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.network.NetworkConfig;
import io.grapevine.network.PeerNetwork;
import io.grapevine.network.WorkTypeDirectory;
import io.grapevine.network.ledgersync.LedgerSync;
import io.grapevine.storage.backend.SqlBackend;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * One running peer.
 *
 * @param network the libp2p stack, on which programs can register additional protocols and topics
 * @param workTypes the work types of this peer and of its workers
 * @param backend the storage of the peer's jobs, queues and schedules
 * @param callbacks the component that notifies clients when their jobs finish; used only by the
 *     standalone service
 * @param ledger the outcomes of all peers
 * @param ledgerSync the component that reads missed outcomes from other peers; null if this peer
 *     keeps no ledger
 * @param limits the limits for communication with other peers
 */
public record Peer(
    PeerNetwork network,
    PeerCoordination coordination,
    Schedules schedules,
    WorkTypeDirectory workTypes,
    SqlBackend backend,
    CallbackAdmission callbacks,
    OutcomeLedger ledger,
    @Nullable LedgerSync ledgerSync,
    NetworkConfig limits)
    implements AutoCloseable {

  /** Starts the background task that creates the children of parent jobs. */
  void startParentWatch() {
    backend.startParentWatch(coordination.childPolicy());
  }

  /** The stored jobs. */
  public JobStore store() {
    return backend.jobs();
  }

  public Swarm host() {
    return network.host();
  }

  /** Returns the host if it is Grapevine's own libp2p implementation; empty on jvm-libp2p. */
  public Optional<Host> ownHost() {
    return host() instanceof Host own ? Optional.of(own) : Optional.empty();
  }

  public PeerId peerId() {
    return host().peerId();
  }

  public List<Multiaddr> addresses() {
    return host().addresses();
  }

  /** Waits for running jobs, up to {@code grapevine.jobs.drain-limit}, and stops the peer. */
  @Override
  public void close() {
    schedules.close();
    coordination.close();
    callbacks.close();
    Optional.ofNullable(ledgerSync).ifPresent(LedgerSync::close);
    ledger.close();
    backend.close();
    network.close();
  }
}
