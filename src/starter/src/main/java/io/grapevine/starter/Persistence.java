package io.grapevine.starter;

import io.grapevine.coordination.directory.PeerNames;
import io.grapevine.coordination.store.ResultStore;
import io.grapevine.ledger.OutcomeLedger;
import io.grapevine.ledger.Payee;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.network.PeerPermissions;
import io.grapevine.network.wire.OutcomeCodec;
import io.grapevine.starter.settings.JobProperties;
import io.grapevine.starter.settings.StartupException;
import io.grapevine.starter.settings.StorageProperties;
import io.grapevine.storage.JobStoreConfig;
import io.grapevine.storage.backend.SqlBackend;
import io.grapevine.storage.ledger.SqlOutcomeLedger;
import io.grapevine.storage.peers.SqlPeerNames;
import io.grapevine.storage.peers.StoreNetwork;
import io.grapevine.storage.results.SqlResultStore;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.DatabaseConfig;
import io.grapevine.storage.sql.Dialect;
import io.grapevine.storage.sql.SqliteFile;
import io.grapevine.storage.sql.StoreException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The database of a peer, with the retention limits for jobs and outcomes. */
record Persistence(Database database, JobStoreConfig jobsKept, int outcomesKept)
    implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Persistence.class);

  /** Maximum time to wait at startup for the database, which may still be starting. */
  private static final Duration MAX_WAIT = Duration.ofMinutes(10);

  private static final int MAX_BACKOFF_SECONDS = 10;
  private static final int MAX_TEMPORARY = 10_000;
  private static final long MAX_TEMPORARY_BYTES = 256L << 20;

  Persistence {
    if (database.dialect() == Dialect.SQLITE) {
      jobsKept = jobsKept.unshared();
    }
    if (!database.isDurable()) {
      jobsKept = jobsKept.temporary(MAX_TEMPORARY, MAX_TEMPORARY_BYTES);
      outcomesKept = Math.min(outcomesKept, MAX_TEMPORARY);
    }
  }

  static Persistence open(
      StorageProperties properties,
      JobProperties jobs,
      List<ModuleTables> modules,
      @Nullable Path folder,
      @Nullable DataSource pool) {
    DatabaseConfig config = properties.toDatabase().withFolder(folder);
    Database database = pool == null ? awaitDatabase(config) : Database.open(pool, config);
    try {
      modules.forEach(tables -> database.migrate(tables.module()));
      useBucket(database, properties.bucket());
    } catch (StoreException unusable) {
      database.close();
      throw unusable;
    }
    return new Persistence(database, properties.toJobStore(), jobs.outcomesKept());
  }

  private static void useBucket(Database database, @Nullable String url) {
    StoreNetwork facts = new StoreNetwork(database);
    String fact = "bucket " + url;
    database.useBucket(url, facts.storeId(), facts.get(fact).isPresent());
    if (url != null) {
      var _ = facts.putIfAbsent(fact, "has worked");
    }
  }

  private static Database awaitDatabase(DatabaseConfig config) {
    long deadline = System.nanoTime() + MAX_WAIT.toNanos();
    // Spring's shutdown hook waits for startup to finish, so SIGTERM alone would not end this wait.
    Thread hook = new Thread(Thread.currentThread()::interrupt);
    Runtime.getRuntime().addShutdownHook(hook);
    try {
      for (int backoff = 1; ; backoff = Math.min(2 * backoff, MAX_BACKOFF_SECONDS)) {
        try {
          return Database.open(config);
        } catch (StoreException failed) {
          if (!failed.isTransient() || System.nanoTime() - deadline > 0) {
            throw failed;
          }
          LOG.warn("{} Waiting for the database to become available.", failed.getMessage());
          Thread.sleep(Duration.ofSeconds(backoff));
        }
      }
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
      throw new StoreException("This peer was stopped while waiting for its store.", stopped);
    } finally {
      if (!Thread.currentThread().isInterrupted()) {
        Runtime.getRuntime().removeShutdownHook(hook);
      }
    }
  }

  /**
   * Refuses a start on PostgreSQL while the SQLite file of earlier starts still has work, since
   * nothing would run that work.
   *
   * @throws StartupException if the file has work, or cannot be checked
   */
  void requireNoWorkLeftIn(Path sqliteFile) {
    // The length of a missing file is 0 too.
    if (!isShared() || sqliteFile.toFile().length() == 0) {
      return;
    }
    Path file = sqliteFile.toAbsolutePath();
    String problem;
    try {
      problem =
          Database.hasSqlite()
              ? SqliteFile.pendingWork(file).map("still has work (%s)"::formatted).orElse(null)
              : "cannot be checked for unfinished work without the SQLite driver";
    } catch (SQLException | StoreException unreadable) {
      problem = "cannot be checked for unfinished work (%s)".formatted(unreadable.getMessage());
    }
    if (problem != null) {
      throw new StartupException(
          "The store is now PostgreSQL, but the SQLite file %s %s. Nothing is copied from it. Start with grapevine.storage.url=jdbc:sqlite:%1$s, let its jobs finish and delete its schedules. To give up that work instead, move the file away, together with its -wal and -shm files."
              .formatted(file, problem));
    }
  }

  /** Opens a separate, temporary store. */
  Persistence temporary() {
    return new Persistence(
        Database.open(DatabaseConfig.of(Database.MEMORY)), jobsKept, outcomesKept);
  }

  SqlBackend jobs(PeerId self, Function<PeerId, Payee> payees) {
    return SqlBackend.open(database, self, jobsKept, database.clock(), payees);
  }

  OutcomeLedger ledger(PeerPermissions permissions) {
    return SqlOutcomeLedger.open(
        database,
        outcomesKept,
        it -> !permissions.isRestricted(it.requester()),
        OutcomeCodec::read);
  }

  boolean isShared() {
    return database.dialect() == Dialect.POSTGRESQL;
  }

  StoreNetwork network() {
    return new StoreNetwork(database);
  }

  ResultStore results(PeerId self) {
    return new SqlResultStore(database, self);
  }

  PeerNames names(PeerId self, String own) {
    return new PeerNames(self, own, new SqlPeerNames(database));
  }

  @Override
  public void close() {
    database.close();
  }
}
