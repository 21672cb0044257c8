package io.grapevine.storage.backend;

import static java.util.Objects.requireNonNull;

import io.grapevine.ledger.Payee;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.storage.JobStoreConfig;
import io.grapevine.storage.jobs.SqlJobStore;
import io.grapevine.storage.sql.Database;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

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
   * The limits for a database that may be shared, and that keeps all finished jobs equally long.
   */
  public static JobStoreConfig config(
      Duration keptFor, long maxKept, long maxKeptBytes, Duration lease) {
    return new JobStoreConfig(keptFor, keptFor, maxKept, maxKeptBytes, maxKeptBytes, lease, true);
  }
}
