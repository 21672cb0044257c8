package io.grapevine.storage.backend;

import io.grapevine.coordination.monitoring.FileUsage;
import io.grapevine.coordination.queue.Queues;
import io.grapevine.coordination.schedule.ScheduleStore;
import io.grapevine.coordination.store.CallbackStore;
import io.grapevine.coordination.tree.ChildPolicy;
import io.grapevine.ledger.Payee;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.storage.JobStoreConfig;
import io.grapevine.storage.jobs.JobCache;
import io.grapevine.storage.jobs.JobIntake;
import io.grapevine.storage.jobs.JobWriter;
import io.grapevine.storage.jobs.SqlJobStore;
import io.grapevine.storage.maintenance.FileRetention;
import io.grapevine.storage.maintenance.Maintenance;
import io.grapevine.storage.maintenance.QueueCounts;
import io.grapevine.storage.maintenance.ResultsQuota;
import io.grapevine.storage.maintenance.Retention;
import io.grapevine.storage.parents.ParentStep;
import io.grapevine.storage.parents.ParentWatch;
import io.grapevine.storage.parents.SqlJobTrees;
import io.grapevine.storage.queue.Claims;
import io.grapevine.storage.queue.DamagedJobs;
import io.grapevine.storage.queue.JobSignals;
import io.grapevine.storage.queue.Lease;
import io.grapevine.storage.queue.QueueParts;
import io.grapevine.storage.queue.QueueWatch;
import io.grapevine.storage.queue.SqlQueues;
import io.grapevine.storage.queue.SqlTreeOrder;
import io.grapevine.storage.rows.JobTables;
import io.grapevine.storage.rows.JobUpdates;
import io.grapevine.storage.rows.SqlCallbackStore;
import io.grapevine.storage.schedules.SqlScheduleStore;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.StoreException;
import io.grapevine.storage.upgrade.StoreUpgrade;
import java.time.InstantSource;
import java.util.List;
import java.util.function.Function;

/**
 * Creates and wires the parts of one requester's store. None of them knows this class. The jobs
 * themselves are read and written by {@link #jobs()}. Thread-safe.
 */
public final class SqlBackend implements AutoCloseable {
  final JobTables tables;
  final JobCache cache;
  final Maintenance maintenance;
  final QueueParts queue;
  final SqlJobTrees trees;

  private final SqlCallbackStore callbacks;
  private final JobIntake intake;
  private final JobWriter jobWriter;
  private final SqlJobStore jobs;

  private SqlBackend(JobTables tables, JobStoreConfig config, Function<PeerId, Payee> payees) {
    Database database = tables.database();
    InstantSource clock = tables.clock();
    this.tables = tables;
    this.cache = new JobCache(database.notifications());
    this.callbacks = new SqlCallbackStore(tables);
    // When another requester shuts down, check for callbacks to take over from it.
    database.notifications().subscribe(Lease.HINT, callbacks::added);
    JobUpdates updates = new JobUpdates(tables, callbacks, payees);

    QueueCounts counts = new QueueCounts(tables, database);
    ResultsQuota quota = new ResultsQuota(tables, config, clock);
    this.maintenance =
        new Maintenance(
            counts,
            new Retention(database, tables, counts, config, clock, cache::remove),
            new FileRetention(database, tables.files(), quota, config, clock),
            quota);

    JobSignals signals = new JobSignals(tables, maintenance, callbacks);
    Lease lease = new Lease(tables.self(), database, config);
    SqlQueues queues = new SqlQueues(database, counts, clock, signals::wake);
    SqlTreeOrder order = new SqlTreeOrder(database, tables.files());
    Claims claims =
        new Claims(tables, lease, queues, order, new DamagedJobs(tables, updates, lease, signals));
    QueueWatch watch = new QueueWatch(tables, claims, queues, order, signals);
    this.queue = new QueueParts(lease, queues, order, claims, watch, signals);

    this.trees = new SqlJobTrees(database, tables);
    this.intake = new JobIntake(tables, queue, counts);
    this.jobWriter = new JobWriter(updates, queue, cache);
    this.jobs =
        new SqlJobStore(
            tables,
            intake,
            jobWriter,
            queue,
            maintenance,
            cache,
            callbacks,
            trees,
            config.mayBeShared());
  }

  /**
   * Opens the backend and begins a new epoch, which fences any other process with the same
   * identity.
   *
   * @throws StoreException if the database does not work
   */
  public static SqlBackend open(
      Database database,
      PeerId self,
      JobStoreConfig config,
      InstantSource clock,
      Function<PeerId, Payee> payees) {
    JobTables tables = new JobTables(self, database, clock);
    StoreUpgrade.run(tables);
    SqlBackend backend = new SqlBackend(tables, config, payees);
    backend.queue.lease().register();
    backend.maintenance.retention().start();
    return backend;
  }

  /**
   * Checks that this peer can reach the same workers as the others that use the store now.
   *
   * @param networkKeys the fingerprints of this peer's network keys
   * @throws StoreException if a peer with a current lease has none of them
   */
  public void requireOneNetwork(List<String> networkKeys) {
    queue.lease().requireOneNetwork(networkKeys);
  }

  /**
   * Starts the task that creates the children of parent jobs and finishes the parents. Called only
   * on requesters.
   */
  public void startParentWatch(ChildPolicy policy) {
    ParentWatch watch = new ParentWatch(parentContext(tables.self(), policy, tables.clock()));
    jobs.beforeClose(watch::close);
    watch.start();
  }

  ParentStep.Context parentContext(PeerId self, ChildPolicy policy, InstantSource clock) {
    return new ParentStep.Context(
        self, tables, trees, queue, intake, jobWriter, cache, policy, clock);
  }

  /** The jobs of this store. */
  public SqlJobStore jobs() {
    return jobs;
  }

  /** The way into this store, also for an application's transactions. */
  public JobIntake intake() {
    return intake;
  }

  /** The queues of this store. */
  public Queues queues() {
    return queue.queues();
  }

  /** Returns file storage statistics, which may be a few seconds old. Does not block. */
  public FileUsage fileUsage() {
    return maintenance.fileRetention().usage();
  }

  /** Returns the store for the callbacks of finished jobs. */
  public CallbackStore callbacks() {
    return callbacks;
  }

  /** The schedules of this store. */
  public ScheduleStore schedules() {
    return new SqlScheduleStore(tables.database(), intake, queue.signals());
  }

  /** The database of this backend. */
  public Database database() {
    return tables.database();
  }

  /** Releases the lease. The database stays open. */
  @Override
  public void close() {
    jobs.close();
  }
}
