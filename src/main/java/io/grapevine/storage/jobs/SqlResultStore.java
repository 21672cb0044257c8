package io.grapevine.storage.jobs;

import io.grapevine.coordination.ResultStore;
import io.grapevine.job.AttemptId;
import io.grapevine.job.Client;
import io.grapevine.job.Comparison;
import io.grapevine.job.Content;
import io.grapevine.job.Digest;
import io.grapevine.job.Kind;
import io.grapevine.job.Requirement;
import io.grapevine.job.ReservationId;
import io.grapevine.job.Usage;
import io.grapevine.job.WorkType;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.storage.sql.Columns;
import io.grapevine.storage.sql.Database;
import io.grapevine.worker.Assignment;
import io.grapevine.worker.StoredAttempt;
import io.grapevine.worker.StoredResult;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The unacknowledged results and long-running attempts of one worker in SQL. */
public final class SqlResultStore implements ResultStore {
  private static final String BY_KEY =
      " WHERE worker = ? AND requester = ? AND job = ? AND attempt = ? AND reservation = ?";

  private final Database database;
  private final String worker;

  /** Results in an open database, which other workers may share. */
  public SqlResultStore(Database database, PeerId worker) {
    this.database = database;
    this.worker = worker.toString();
  }

  @Override
  public CompletableFuture<List<StoredResult>> recall() {
    String sql =
        "SELECT requester, job, attempt, reservation, finished_at, run_time, payload_size, digest,"
            + " length(content) AS size FROM worker_results WHERE worker = ?";
    return read(() -> database.reads().sql(sql).param(worker).query((row, _) -> about(row)).list());
  }

  private static StoredResult about(ResultSet row) throws SQLException {
    long size = row.getLong("size");
    return new StoredResult(
        assignment(row),
        Digest.ofDigest(row.getBytes("digest")),
        size,
        new Usage(Duration.ofNanos(row.getLong("run_time")), row.getLong("payload_size"), size),
        Instant.ofEpochSecond(0, row.getLong("finished_at")));
  }

  @Override
  public CompletableFuture<Void> store(StoredResult about, Content result) {
    String sql =
        "INSERT INTO worker_results (worker, requester, job, attempt, reservation, finished_at,"
            + " run_time, payload_size, digest, media_type, content)"
            + " VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?) ON CONFLICT DO NOTHING";
    List<Object> row = new ArrayList<>(key(about.assignment()));
    Collections.addAll(
        row,
        Columns.nanos(about.since()),
        about.usage().runTime().toNanos(),
        about.usage().payloadSize(),
        about.digest().toBytes(),
        result.mediaType(),
        result.bytes().array());
    // The worker limits the bytes of its results, so they do not count for the writer's queue.
    return database.writer().submit(batch -> batch.add(sql, row.toArray()));
  }

  @Override
  public CompletableFuture<Content> load(Assignment assignment) {
    return read(
        () ->
            database
                .reads()
                .sql("SELECT media_type, content FROM worker_results" + BY_KEY)
                .params(key(assignment))
                .query((row, _) -> Content.of(row.getString(1), row.getBytes(2)))
                .single());
  }

  /** Failures are only logged, by the writer: the result is found after a restart, and expires. */
  @Override
  public void forget(Assignment assignment) {
    Object[] key = key(assignment).toArray();
    var _ = database.writer().submit(rows -> rows.add("DELETE FROM worker_results" + BY_KEY, key));
  }

  @Override
  public CompletableFuture<List<StoredAttempt>> recallAttempts() {
    String sql = "SELECT * FROM worker_attempts WHERE worker = ?";
    return read(
        () -> database.reads().sql(sql).param(worker).query((row, _) -> attempt(row)).list());
  }

  private static StoredAttempt attempt(ResultSet row) throws SQLException {
    List<Requirement> requirements =
        row.getString("requirements")
            .lines()
            .map(line -> line.split("\t", 3))
            .map(cells -> new Requirement(cells[0], Comparison.valueOf(cells[1]), cells[2]))
            .toList();
    String client = row.getString("client");
    String peer = row.getString("client_peer");
    return new StoredAttempt(
        assignment(row),
        new Kind(new WorkType(row.getString("type")), requirements),
        Content.of(row.getString("media_type"), row.getBytes("content")),
        Instant.ofEpochSecond(0, row.getLong("ends_at")),
        client == null ? null : new Client(client, peer == null ? null : Columns.peer(peer)));
  }

  @Override
  public void storeAttempt(StoredAttempt attempt) {
    String sql =
        "INSERT INTO worker_attempts (worker, requester, job, attempt, reservation, type,"
            + " requirements, ends_at, client, client_peer, media_type, content)"
            + " VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?) ON CONFLICT DO NOTHING";
    Client client = attempt.submitter();
    List<@Nullable Object> row = new ArrayList<>(key(attempt.assignment()));
    row.add(attempt.kind().type().toString());
    row.add(
        attempt.kind().requirements().stream()
            .map(one -> one.attribute() + "\t" + one.comparison() + "\t" + one.value())
            .collect(Collectors.joining("\n")));
    row.add(Columns.nanos(attempt.endsAt()));
    row.add(client == null ? null : client.name());
    row.add(client == null ? null : Objects.toString(client.peer(), null));
    row.add(attempt.payload().mediaType());
    row.add(attempt.payload().bytes().array());
    var _ = database.writer().submit(batch -> batch.add(sql, row.toArray()));
  }

  @Override
  public void forgetAttempt(Assignment assignment) {
    Object[] key = key(assignment).toArray();
    var _ = database.writer().submit(rows -> rows.add("DELETE FROM worker_attempts" + BY_KEY, key));
  }

  private static Assignment assignment(ResultSet row) throws SQLException {
    return new Assignment(
        Columns.peer(row.getString("requester")),
        new AttemptId(Columns.job(row.getBytes("job")), row.getInt("attempt")),
        new ReservationId(row.getLong("reservation")));
  }

  private List<Object> key(Assignment assignment) {
    return List.of(
        worker,
        assignment.requester().toString(),
        Columns.id(assignment.attempt().job()),
        assignment.attempt().number(),
        assignment.reservation().value());
  }

  private static <T> CompletableFuture<T> read(Supplier<T> query) {
    return CompletableFuture.supplyAsync(query, Thread::startVirtualThread);
  }
}
