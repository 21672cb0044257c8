package io.grapevine.storage.results;

import io.grapevine.coordination.store.ResultStore;
import io.grapevine.files.FileFolder;
import io.grapevine.job.AttemptId;
import io.grapevine.job.Content;
import io.grapevine.job.Usage;
import io.grapevine.job.data.DamagedDataException;
import io.grapevine.job.selection.ReservationId;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.storage.sql.Columns;
import io.grapevine.storage.sql.ContentColumns;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.Sql;
import io.grapevine.storage.sql.Statements;
import io.grapevine.storage.sql.StoreException;
import io.grapevine.storage.sql.Write;
import io.grapevine.storage.sql.WriteBatch;
import io.grapevine.worker.Assignment;
import io.grapevine.worker.StoredResult;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.jdbc.core.RowMapper;

/** Stores one worker's unacknowledged results in SQL. Their blobs stay in the worker's folder. */
public final class SqlResultStore implements ResultStore {
  private static final Logger LOG = LoggerFactory.getLogger(SqlResultStore.class);

  private final Database database;
  private final Statements sql;
  private final PeerId self;

  /** The result writes that are in progress. */
  private final Map<Assignment, CompletableFuture<Void>> storing = new ConcurrentHashMap<>();

  /** Creates the store for one worker, in a database that other workers may share. */
  public SqlResultStore(Database database, PeerId worker) {
    this.database = database;
    this.sql = database.statements(SqlResultStore.class, "results.sql");
    this.self = worker;
  }

  @Override
  public CompletableFuture<List<StoredResult>> recall() {
    return readableRows(sql.get("recall").with("worker", self), (row, _) -> about(row));
  }

  /**
   * Reads the rows of this worker. Corrupt rows are logged and skipped, so that the others can
   * still be read.
   */
  private <T> CompletableFuture<List<T>> readableRows(Sql query, RowMapper<T> mapper) {
    RowMapper<Optional<T>> ifReadable =
        (row, number) -> {
          try {
            return Optional.of(mapper.mapRow(row, number));
          } catch (RuntimeException damaged) {
            LOG.error(
                "A worker's result is damaged in the store {}. Check the store's disk. Cause: {}",
                database.name(),
                StoreException.reason(damaged));
            return Optional.empty();
          }
        };
    return read(
        () -> database.query(query, ifReadable).list().stream().flatMap(Optional::stream).toList());
  }

  /** Reads a result's metadata, and pins its blobs. */
  private StoredResult about(ResultSet row) throws SQLException {
    long size = row.getLong("size");
    Assignment assignment = assignment(row);
    Content packed = row.getBytes("result") == null ? null : pinned(row, assignment);
    return new StoredResult(
        assignment,
        packed == null ? Columns.digest(row, "result_digest") : packed.fingerprint(),
        packed == null ? size : packed.inlineSize(),
        new Usage(
            Duration.ofNanos(row.getLong("run_time")),
            row.getLong("payload_size"),
            packed == null ? size : packed.size()),
        Columns.instant(row, "finished_at"));
  }

  /**
   * Reads a result and pins its blobs. The result counts as damaged if a blob is missing. Blob
   * contents are not verified here, because that would delay the requester. Instead, a corrupt blob
   * is detected and deleted during delivery, and is missing on the next read.
   */
  private Content pinned(ResultSet row, Assignment assignment) throws SQLException {
    FileFolder.Scope scope = database.folder().of(assignment, self);
    Content result = ContentColumns.read(row, "result", scope);
    try {
      return scope.add(result);
    } catch (IOException | UncheckedIOException missing) {
      return ContentColumns.damaged("result");
    }
  }

  @Override
  public CompletableFuture<Void> store(StoredResult about, Content result) {
    CompletableFuture<Void> done = new CompletableFuture<>();
    storing.put(about.assignment(), done);
    CompletableFuture<Void> synced =
        result.hasBlobs()
            ? CompletableFuture.runAsync(
                () -> sync(about.assignment(), result), Thread::startVirtualThread)
            : CompletableFuture.completedFuture(null);
    var _ =
        synced
            .thenCompose(_ -> database.writer().submit(batch -> insert(batch, about, result)))
            .whenComplete(
                (_, failure) -> {
                  if (storing.remove(about.assignment(), done) && failure != null) {
                    done.completeExceptionally(failure);
                  } else {
                    done.complete(null);
                  }
                });
    return done;
  }

  private void sync(Assignment assignment, Content result) {
    try {
      database.folder().of(assignment, self).addDurably(result.blobs());
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }

  private void insert(WriteBatch batch, StoredResult about, Content result) throws SQLException {
    Sql row =
        withKey("insert", about.assignment())
            .with("finished_at", about.since())
            .with("run_time", about.usage().runTime().toNanos())
            .with("payload_size", about.usage().payloadSize());
    batch.add(ContentColumns.bind(row, "result", result));
  }

  @Override
  public CompletableFuture<Optional<Content>> load(Assignment assignment) {
    var query = database.query(withKey("load", assignment), (row, _) -> pinned(row, assignment));
    return read(query::optional).thenApply(result -> result.map(SqlResultStore::checked));
  }

  private static Content checked(Content result) {
    if (result.isDamaged()) {
      throw new UncheckedIOException(new DamagedDataException("the stored result is damaged"));
    }
    return result;
  }

  /**
   * Deletes a result in the background. If that fails, the result is loaded again after a restart,
   * and eventually expires.
   */
  @Override
  public void forget(Assignment assignment) {
    Write delete = rows -> rows.add(withKey("delete", assignment));
    CompletableFuture<Void> stored = storing.remove(assignment);
    var _ =
        stored == null
            ? database.writer().submit(delete)
            : stored.thenCompose(_ -> database.writer().submit(delete));
  }

  private static Assignment assignment(ResultSet row) throws SQLException {
    return new Assignment(
        Columns.peer(row, "requester"),
        new AttemptId(Columns.job(row, "job"), row.getInt("attempt")),
        new ReservationId(row.getLong("reservation")));
  }

  private Sql withKey(String statement, Assignment assignment) {
    return sql.get(statement)
        .with("worker", self)
        .with("requester", assignment.requester())
        .with("job", assignment.attempt().job())
        .with("attempt", assignment.attempt().number())
        .with("reservation", assignment.reservation().value());
  }

  private static <T> CompletableFuture<T> read(Supplier<T> query) {
    return CompletableFuture.supplyAsync(query, Thread::startVirtualThread);
  }
}
