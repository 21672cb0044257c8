package io.grapevine.storage.backend;

import static java.util.Objects.requireNonNull;

import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.store.NewJob;
import io.grapevine.job.JobEvent;
import io.grapevine.ledger.Payee;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.storage.JobStoreConfig;
import io.grapevine.storage.jobs.JobRelay;
import io.grapevine.storage.jobs.SqlJobStore;
import io.grapevine.storage.maintenance.FileRetention;
import io.grapevine.storage.maintenance.ResultsQuota;
import io.grapevine.storage.rows.JobTables;
import io.grapevine.storage.sql.Database;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Opens stores for tests, most of which need only the jobs of a {@link SqlBackend}. */
public final class JobStores {
  private static final Map<SqlJobStore, SqlBackend> BACKENDS = new ConcurrentHashMap<>();

  private JobStores() {}

  public static SqlJobStore open(
      Database database, PeerId self, JobStoreConfig config, InstantSource clock) {
    return open(database, self, config, clock, Payee::machine);
  }

  static SqlJobStore open(
      Database database,
      PeerId self,
      JobStoreConfig config,
      InstantSource clock,
      Function<PeerId, Payee> payees) {
    SqlBackend backend = SqlBackend.open(database, self, config, clock, payees);
    BACKENDS.put(backend.jobs(), backend);
    return backend.jobs();
  }

  public static SqlBackend storageOf(SqlJobStore jobs) {
    return requireNonNull(BACKENDS.get(jobs));
  }

  /**
   * The limits for a database that may be shared, and that keeps all finished jobs equally long and
   * protects none.
   */
  public static JobStoreConfig config(
      Duration keptFor, long maxKept, long maxKeptBytes, Duration lease) {
    return new JobStoreConfig(
        keptFor, keptFor, Duration.ZERO, maxKept, maxKeptBytes, maxKeptBytes, lease, true);
  }

  /** Returns the same limits with a protection of finished jobs. */
  public static JobStoreConfig protecting(Duration keptAtLeast, JobStoreConfig it) {
    return new JobStoreConfig(
        it.keptFor(),
        it.deadKeptFor(),
        keptAtLeast,
        it.maxKept(),
        it.maxKeptBytes(),
        it.maxResultsBytes(),
        it.lease(),
        it.mayBeShared());
  }

  /** Creates a retention of files that has its own limits and clock, and counts no rows. */
  static FileRetention fileRetention(JobTables tables, JobStoreConfig config, InstantSource clock) {
    return new FileRetention(
        tables.database(), tables.files(), new ResultsQuota(tables, config, clock), config, clock);
  }

  /** Stores a job as an outbox does. */
  static void relay(SqlJobStore store, JobEvent.Submitted job, JobRequest.@Nullable Key key) {
    JobRelay relay = storageOf(store).intake().relay();
    var _ = relay.store(relay.epoch(), List.of(new NewJob(job, key))).orElseThrow();
  }
}
