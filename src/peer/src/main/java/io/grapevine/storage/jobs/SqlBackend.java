package io.grapevine.storage.jobs;

import io.grapevine.coordination.monitoring.FileUsage;
import io.grapevine.coordination.queue.Queues;
import io.grapevine.coordination.schedule.ScheduleStore;
import io.grapevine.coordination.store.CallbackStore;
import io.grapevine.coordination.store.JobStore;
import io.grapevine.coordination.store.SharedStore;
import io.grapevine.coordination.tree.ChildPolicy;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.ledger.Payee;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.scheduler.SchedulerEvent;
import io.grapevine.storage.JobStoreConfig;
import io.grapevine.storage.maintenance.FileRetention;
import io.grapevine.storage.maintenance.QueueCounts;
import io.grapevine.storage.maintenance.Retention;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.Notifications;
import io.grapevine.storage.sql.StoreException;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Creates and wires the components of one requester's store, wakes their background tasks when a
 * job has changed, and closes them. The jobs themselves are read and written by {@link #jobs()}.
 * Thread-safe.
 */
public final class SqlBackend implements AutoCloseable {

  /** Prefixes of notifications to the other requesters. Each is followed by a job id. */
  static final String DUE_HINT = "due:";

  static final String DELETED_HINT = "deleted:";

  final PeerId self;
  final InstantSource clock;
  final JobTables tables;
  final Lease lease;
  final QueueCounts counts;
  final SqlQueues queues;
  final Claims claims;
  final JobCache cache;
  final QueueWatch queue;
  final SqlJobTrees trees;
  final Retention retention;
  final FileRetention fileRetention;
  final SqlCallbackStore callbacks;
  final SharedStore shared;

  private final Database database;
  private final SqlJobStore jobs;
  private volatile @Nullable ParentWatch parents;

  private SqlBackend(
      PeerId self,
      Database database,
      JobStoreConfig config,
      InstantSource clock,
      Function<PeerId, Payee> payees) {
    this.self = self;
    this.database = database;
    this.clock = clock;
    this.tables = new JobTables(self, database, clock, payees);
    this.lease = new Lease(self, database, config);
    this.counts = new QueueCounts(tables, database);
    this.queues = new SqlQueues(database, counts, clock, this::wake);
    this.claims =
        new Claims(
            self,
            database,
            tables,
            lease,
            queues,
            clock,
            (id, fault) -> jobs().endDamaged(id, fault));
    this.cache = new JobCache(claims);
    this.queue = new QueueWatch(database, tables, claims, queues, clock, this::wakeParent);
    this.trees = new SqlJobTrees(database, tables);
    this.retention = new Retention(database, tables, counts, config, clock, cache::remove);
    this.fileRetention = new FileRetention(database, tables.files, config, clock);
    this.callbacks = new SqlCallbackStore(self, database, tables);
    this.shared = config.mayBeShared() ? new SqlSharedStore(database) : SharedStore.NONE;
    this.jobs = new SqlJobStore(this);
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
    SqlBackend backend = new SqlBackend(self, database, config, clock, payees);
    backend.lease.register();
    backend.retention.start();
    return backend;
  }

  /**
   * Checks that this peer can reach the same workers as the others that use the store now.
   *
   * @param networkKeys the fingerprints of this peer's network keys
   * @throws StoreException if a peer with a current lease has none of them
   */
  public void requireOneNetwork(List<String> networkKeys) {
    if (shared instanceof SqlSharedStore) {
      lease.requireOneNetwork(networkKeys);
    }
  }

  /**
   * Starts the task that creates the children of parent jobs and finishes the parents. Called only
   * on requesters.
   */
  public void startParentWatch(ChildPolicy policy) {
    ParentWatch watch =
        new ParentWatch(new ParentStep.Context(self, this, tables, trees, policy, clock));
    parents = watch;
    watch.start();
  }

  /** The jobs of this store. */
  public SqlJobStore jobs() {
    return jobs;
  }

  /** The queues of this store. */
  public Queues queues() {
    return queues;
  }

  /** Returns file storage statistics, which may be a few seconds old. Does not block. */
  public FileUsage fileUsage() {
    return fileRetention.usage();
  }

  /** Returns the store for the callbacks of finished jobs. */
  public CallbackStore callbacks() {
    return callbacks;
  }

  /** The schedules of this store. */
  public ScheduleStore schedules() {
    return new SqlScheduleStore(this);
  }

  /** The database of this backend. */
  public Database database() {
    return database;
  }

  /** Starts the background tasks that claim jobs, renew the lease and maintain the store. */
  void start(JobStore.Ownership ownership) {
    claims.start(ownership);
    database.notifications().subscribe(hint -> onHint(hint, ownership));
    // A database fail-over may also have lost committed outcomes, so clear the cache.
    database
        .writer()
        .onReconnect(
            () -> {
              cache.clear();
              claims.compareSoon();
            });
    lease.startRenewing(ownership, claims);
    queue.start(ownership);
    fileRetention.start();
    if (ownership.takesOver()) {
      counts.start();
    }
  }

  private void onHint(String hint, JobStore.Ownership ownership) {
    if (hint.startsWith(DUE_HINT)) {
      JobId.parse(hint.substring(DUE_HINT.length()))
          .map(SchedulerEvent.RunRequested::new)
          .ifPresent(ownership::report);
    } else if (hint.startsWith(DELETED_HINT)) {
      JobId.parse(hint.substring(DELETED_HINT.length())).ifPresent(cache::remove);
    } else if (hint.equals(Notifications.GAP)) {
      cache.clear();
    }
  }

  /** Makes all requesters poll the store immediately. */
  void wake() {
    wakeParent(null);
    queue.wake();
  }

  void wakeParent(@Nullable JobId parent) {
    Optional.ofNullable(parents).ifPresent(it -> it.wake(parent));
  }

  void stored(JobSpec job, boolean needsPromotion) {
    counts.changed(job, 1);
    waits(needsPromotion);
    announce(job.id());
  }

  /**
   * Signals that a job has entered the queue. The local queue is polled only if the job needs
   * promotion, because otherwise the local scheduler already knows about it.
   */
  void waits(boolean needsPromotion) {
    if (needsPromotion) {
      queue.wake();
    } else {
      queue.wakeOthers();
    }
  }

  /** Notifies the other requesters on this store that a job's history has changed. */
  void announce(JobId job) {
    database.notifications().publish(job.toString());
  }

  /** Notifies the dependent components that a job's outcome has been committed. */
  void concluded(Job job) {
    Optional.ofNullable(job.spec().parent()).ifPresent(this::wakeParent);
    queue.concluded(job.spec());
    counts.changed(job.spec(), -1);
    retention.recordGrowth(job);
    if (job.status().isDead()) {
      counts.deadJobsChanged();
    }
    if (job.spec().options().callback() != null) {
      callbacks.added();
    }
  }

  /** Releases the lease. The database stays open. */
  @Override
  public void close() {
    Optional.ofNullable(parents).ifPresent(ParentWatch::close);
    queue.close();
    counts.close();
    claims.close();
    retention.close();
    fileRetention.close();
    lease.close();
  }
}
