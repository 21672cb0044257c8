package io.grapevine.coordination.peer;

import io.grapevine.coordination.CallbackAdmission;
import io.grapevine.coordination.CoordinationConfig;
import io.grapevine.coordination.JobNetwork;
import io.grapevine.coordination.JobRunner;
import io.grapevine.coordination.directory.PeerNames;
import io.grapevine.coordination.directory.WorkCatalog;
import io.grapevine.coordination.machine.LoadProbe;
import io.grapevine.coordination.machine.MonotonicClock;
import io.grapevine.coordination.monitoring.CoordinationListener;
import io.grapevine.coordination.monitoring.JobTracing;
import io.grapevine.coordination.store.JobStore;
import io.grapevine.coordination.store.ResultStore;
import io.grapevine.ledger.OutcomeLedger;
import io.grapevine.worker.WorkerConfig;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.List;
import java.util.random.RandomGenerator;

/**
 * The components of a peer. The builder is staged, so a missing component is a compile error.
 *
 * @param network the network that exchanges messages with other peers; closed with the peer
 * @param catalog the work types that the peer knows
 * @param worker the configuration of the local worker
 * @param runner runs the local worker's jobs; closed with the peer
 * @param bounds the limits and defaults for submitted jobs
 * @param listeners receive all of the peer's events
 * @param probe measures the machine's load
 * @param clock this peer's monotonic clock
 * @param random the source of randomness for job ids and reservations. It must be thread-safe and
 *     seeded differently on each start, because other peers remember the ids
 * @param version the software version, which is announced to other peers
 * @param names the names of all peers
 * @param results stores the local worker's results until they are acknowledged
 * @param tracing propagates the submitter's trace context to new jobs
 * @param callbacks validates the callbacks of new jobs
 */
@RecordBuilder
@RecordBuilder.Options(builderMode = RecordBuilder.BuilderMode.STAGED)
public record PeerComponents(
    JobNetwork network,
    JobStore store,
    OutcomeLedger ledger,
    WorkCatalog catalog,
    WorkerConfig worker,
    JobRunner runner,
    CoordinationConfig bounds,
    List<CoordinationListener> listeners,
    LoadProbe probe,
    MonotonicClock clock,
    RandomGenerator random,
    String version,
    PeerNames names,
    ResultStore results,
    JobTracing tracing,
    CallbackAdmission callbacks) {

  public PeerComponents {
    listeners = List.copyOf(listeners);
  }
}
