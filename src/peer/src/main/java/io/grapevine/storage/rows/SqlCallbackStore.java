package io.grapevine.storage.rows;

import io.grapevine.coordination.store.CallbackStore;
import io.grapevine.job.CallbackStatus;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.storage.sql.Columns;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.Sql;
import io.grapevine.storage.sql.Statements;
import io.grapevine.storage.sql.StoreFailures;
import io.grapevine.storage.sql.WhereClause;
import io.grapevine.storage.sql.Write;
import io.grapevine.storage.sql.WriteBatch;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.core.RowMapper;

/**
 * Stores callbacks in SQL. Its writes need no fencing: a requester that has lost its lease can at
 * worst repeat a callback, which receivers have to expect anyway.
 */
public final class SqlCallbackStore implements CallbackStore {

  private static final String STATUS =
      "state, attempts, last_attempt_at, last_error, next_attempt_at";

  /**
   * Matches the scheme, host and port of a URL. A backslash starts the path, as it does in the HTTP
   * client.
   */
  private static final Pattern ORIGIN =
      Pattern.compile("(https?)://(\\[[^\\]]*]|[^:/?#\\\\]*)(?::0*([0-9]+))?");

  private final PeerId self;
  private final Database database;
  private final Statements sql;
  private final JobTables tables;

  /** Null if this peer does not send callbacks, in which case other requesters send them. */
  private volatile @Nullable Runnable listener;

  public SqlCallbackStore(JobTables tables) {
    this.self = tables.self();
    this.database = tables.database();
    this.sql = database.statements(SqlCallbackStore.class, "callbacks.sql");
    this.tables = tables;
  }

  /** Adds the callback of a finished job. Call {@link #added} after the commit. */
  public void insert(WriteBatch batch, JobSpec job, CallbackStatus status) throws SQLException {
    String owner = listener == null ? "" : self.toString();
    batch.add(
        withStatus("insert", status)
            .with("job", job.id())
            .with("owner", owner)
            .with("client", job.client())
            .with("receiver", receiver(job)));
  }

  /** The host and port of the URL, such as {@code hooks.example:443}; empty if it has none. */
  private static String receiver(JobSpec job) {
    Matcher url =
        ORIGIN.matcher(String.valueOf(job.options().callback()).strip().toLowerCase(Locale.ROOT));
    if (!url.lookingAt()) {
      return "";
    }
    String defaultPort = url.group(1).equals("https") ? "443" : "80";
    return url.group(2) + ":" + Objects.requireNonNullElse(url.group(3), defaultPort);
  }

  public void added() {
    Optional.ofNullable(listener).ifPresent(Runnable::run);
  }

  @Override
  public void onAdded(Runnable listener) {
    this.listener = listener;
  }

  /** Returns the callback's status, or empty if the job has no callback or has not finished. */
  public Optional<CallbackStatus> status(JobId job) {
    WhereClause where = new WhereClause().and("job = :job", "job", job);
    return query(STATUS, where, "", (row, _) -> status(row)).stream().findFirst();
  }

  @Override
  public List<Entry> pending(Set<String> exceptReceivers, Set<String> exceptClients, int limit) {
    WhereClause where = pendingHere();
    exceptReceivers.forEach(receiver -> where.and("receiver <> :receiver", "receiver", receiver));
    exceptClients.forEach(client -> where.and("client <> :client", "client", client));
    return query(
        "job, client, receiver, " + STATUS,
        where,
        "ORDER BY next_attempt_at LIMIT " + limit,
        (row, _) -> entry(row));
  }

  @Override
  public Map<String, Integer> pendingByClient() {
    RowMapper<Map.Entry<String, Integer>> count =
        (row, _) -> Map.entry(row.getString("client"), row.getInt("pending"));
    return query("client, count(*) AS pending", pendingHere(), "GROUP BY client", count).stream()
        .collect(Collectors.toUnmodifiableMap(Map.Entry::getKey, Map.Entry::getValue));
  }

  private WhereClause pendingHere() {
    return new WhereClause()
        .and("next_attempt_at IS NOT NULL")
        .and(
            "(owner IN (:self, '') OR owner NOT IN (SELECT peer FROM ${schema}.owners WHERE"
                + " lease_until >= ${nowMillis}))",
            "self",
            self);
  }

  @Override
  public List<Entry> claim(List<Entry> attempts) {
    List<Entry> claimed = new ArrayList<>();
    write(
        Write.once(
            database.clock(),
            batch -> {
              claimed.clear(); // The writer may run this again after a rollback.
              for (Entry attempt : attempts) {
                if (compareAndSet(batch, attempt, attempt.status().attempts() - 1)) {
                  claimed.add(attempt);
                }
              }
            }));
    return claimed;
  }

  @Override
  public Optional<Job> job(JobId id) {
    return Optional.ofNullable(StoreFailures.read(() -> tables.findAll(List.of(id))).get(id));
  }

  @Override
  public boolean record(Entry result) {
    return database.call(
        batch -> {
          boolean isCurrent = compareAndSet(batch, result, result.status().attempts());
          if (isCurrent && result.status().nextAttemptAt() == null) {
            tables.files().markChanged(batch, result.job());
          }
          return isCurrent;
        });
  }

  private boolean compareAndSet(WriteBatch batch, Entry next, int expectedAttempts)
      throws SQLException {
    Sql change =
        withStatus("compare_and_set", next.status())
            .with("job", next.job())
            .with("expected_attempts", expectedAttempts);
    return !batch.query(change, (_, _) -> true).isEmpty();
  }

  private <T> List<T> query(String columns, WhereClause where, String end, RowMapper<T> mapper) {
    Sql query =
        where.bind(database.sql("SELECT " + columns + " FROM ${schema}.callbacks" + where + end));
    return database.list(query, mapper);
  }

  private void write(Write write) {
    StoreFailures.join(database.writer().submit(write));
  }

  /** Binds the {@link #STATUS} columns of a statement. */
  private Sql withStatus(String statement, CallbackStatus status) {
    return sql.get(statement)
        .with("state", status.state())
        .with("attempts", status.attempts())
        .with("last_attempt_at", status.lastAttemptAt())
        .with("last_error", status.lastError())
        .with("next_attempt_at", status.nextAttemptAt());
  }

  private static Entry entry(ResultSet row) throws SQLException {
    return new Entry(
        Columns.job(row, "job"), row.getString("client"), row.getString("receiver"), status(row));
  }

  private static CallbackStatus status(ResultSet row) throws SQLException {
    return new CallbackStatus(
        CallbackStatus.State.valueOf(row.getString("state")),
        row.getInt("attempts"),
        Columns.instantOrNull(row, "last_attempt_at"),
        row.getString("last_error"),
        Columns.instantOrNull(row, "next_attempt_at"));
  }
}
