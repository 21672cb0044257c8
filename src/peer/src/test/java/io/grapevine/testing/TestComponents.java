package io.grapevine.testing;

import io.grapevine.coordination.CoordinationConfig;
import io.grapevine.coordination.JobNetwork;
import io.grapevine.coordination.JobRunner;
import io.grapevine.coordination.directory.PeerNames;
import io.grapevine.coordination.directory.WorkCatalog;
import io.grapevine.coordination.machine.LoadProbe;
import io.grapevine.coordination.machine.MachineLoad;
import io.grapevine.coordination.machine.MonotonicClock;
import io.grapevine.coordination.monitoring.CoordinationListener;
import io.grapevine.coordination.monitoring.JobTracing;
import io.grapevine.coordination.peer.PeerComponents;
import io.grapevine.coordination.store.JobStore;
import io.grapevine.coordination.store.ResultStore;
import io.grapevine.work.runner.HandlerCatalog;
import io.grapevine.worker.WorkerConfig;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.random.RandomGenerator;

/** Builds a peer that runs no work itself, unless {@link #worker} is called. */
public final class TestComponents {
  private final JobNetwork network;
  private WorkCatalog catalog;
  private JobStore store;
  private WorkerConfig worker = Settings.worker(Map.of()).config();
  private JobRunner runner = Runners.of(new HandlerCatalog(List.of()), Map.of());
  private CoordinationConfig bounds = PeerSettings.coordination();
  private final List<CoordinationListener> listeners = new ArrayList<>();
  private LoadProbe probe = new MachineLoad();
  private MonotonicClock clock = new MonotonicClock();
  private RandomGenerator random = new SecureRandom();
  private ResultStore results = new FakeResultStore();

  public TestComponents(JobNetwork network, JobStore store, WorkCatalog catalog) {
    this.network = network;
    this.store = store;
    this.catalog = catalog;
  }

  public TestComponents store(JobStore value) {
    store = value;
    return this;
  }

  public TestComponents catalog(WorkCatalog value) {
    catalog = value;
    return this;
  }

  /** Lets the peer run work of the types in the limits. */
  public TestComponents worker(WorkerConfig limits, JobRunner by) {
    worker = limits;
    runner = by;
    return this;
  }

  public TestComponents bounds(CoordinationConfig value) {
    bounds = value;
    return this;
  }

  /** Adds a listener. */
  public TestComponents listener(CoordinationListener value) {
    listeners.add(value);
    return this;
  }

  public TestComponents probe(LoadProbe value) {
    probe = value;
    return this;
  }

  public TestComponents clock(MonotonicClock value) {
    clock = value;
    return this;
  }

  public TestComponents random(RandomGenerator value) {
    random = value;
    return this;
  }

  public TestComponents results(ResultStore value) {
    results = value;
    return this;
  }

  public PeerComponents build() {
    return new PeerComponents(
        network,
        store,
        new FakeLedger(),
        catalog,
        worker,
        runner,
        bounds,
        listeners,
        probe,
        clock,
        random,
        "unknown",
        new PeerNames(network.self(), network.self().toShortString(), new NoArchive()),
        results,
        JobTracing.NONE,
        (_, _) -> Optional.empty());
  }
}
