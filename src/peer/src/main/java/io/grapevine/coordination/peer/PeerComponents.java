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
 * The parts of one peer. Its builder is staged, so a missing part is a compile error.
 *
 * @param network the network that exchanges messages with other peers; closed with the peer
 * @param catalog the work types that the peer knows
 * @param worker the limits of its own work
 * @param runner the runner of this peer's own work; closed with the peer
 * @param bounds the limits and defaults of its jobs
 * @param listeners the listeners that get all events of the peer
 * @param probe the probe that measures the load of the machine
 * @param clock a clock that no other peer shares, because it jumps forward when this peer is idle
 * @param random the source of randomness for job ids and reservations; safe for use by many
 *     threads, and seeded anew at each start, since other peers remember the ids
 * @param version the version of the software; other peers see it
 * @param names the names of all peers
 * @param results the store that keeps the results of its own work until they are acknowledged
 * @param tracing the tracing that gives a new job the trace of its submitter
 * @param callbacks the component that checks the callbacks of new jobs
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
