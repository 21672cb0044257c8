package io.grapevine.storage.sql;

import static java.util.Objects.requireNonNull;

import java.lang.reflect.Array;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.core.RowMapper;
import org.springframework.jdbc.core.RowMapperResultSetExtractor;

/**
 * Collects the statements of one group commit. All rows for the same statement are sent to the
 * database together. Prepared statements are cached for the lifetime of the connection, so their
 * SQL must be constant.
 */
public final class WriteBatch {
  private static final int MAX_DEFERRED = 3;
  private static final List<String> VERBS = List.of("INSERT", "UPDATE", "DELETE");

  private final Connection connection;
  private final SqlParser parser;
  private final Map<String, Batch> batches = new LinkedHashMap<>();
  private final Map<String, PreparedStatement> queries = new LinkedHashMap<>();
  private final Set<Batch> used = new LinkedHashSet<>();

  /** The {@link #exists} queries that have already returned true in this group. */
  private final Set<Object> confirmed = new LinkedHashSet<>();

  private final Set<Write> afterRows = new LinkedHashSet<>();

  private final SequencedMap<ListWrite<?>, Gathered<?>> gathered = new LinkedHashMap<>();

  /** A bulk write, whose number of round trips does not depend on the number of items. */
  @FunctionalInterface
  public interface ListWrite<T> {
    void addTo(WriteBatch batch, List<T> items) throws SQLException;
  }

  private record Gathered<T>(ListWrite<T> write, List<T> items) {
    void addTo(WriteBatch batch) throws SQLException {
      write.addTo(batch, items);
    }
  }

  /** The queries that will be sent together with the next statement. */
  private final List<Deferred> deferred = new ArrayList<>();

  private boolean isPipelined;

  private record Deferred(Sql sql, Runnable ifEmpty) {}

  WriteBatch(Connection connection, SqlParser parser) {
    this.connection = connection;
    this.parser = parser;
  }

  /**
   * Like {@link Database#sql}, for classes in this package that have no reference to the {@code
   * Database}.
   */
  Sql sql(String source) {
    return parser.parse(source);
  }

  Dialect dialect() {
    return parser.dialect();
  }

  /**
   * Enables pipelining of {@linkplain #defer deferred} queries. The driver must support
   * multi-statement SQL, as PostgreSQL's does.
   */
  void pipeline() {
    isPipelined = true;
  }

  /**
   * Queues a query to run just before the next statement, in the same round trip. The same query
   * runs only once per group.
   *
   * @param ifEmpty a callback that runs if there is no row, and may throw to roll the transaction
   *     back
   */
  public void defer(Sql sql, Runnable ifEmpty) throws SQLException {
    if (confirmed.add(List.of(sql.text(), sql.values()))) {
      deferred.add(new Deferred(sql, ifEmpty));
      // Limit the number of deferred queries, because each combination of them is cached as a
      // separate prepared statement.
      if (!isPipelined || deferred.size() > MAX_DEFERRED) {
        sendDeferred();
      }
    }
  }

  private void sendDeferred() throws SQLException {
    if (!deferred.isEmpty()) {
      Deferred last = deferred.removeLast();
      if (query(last.sql(), (_, _) -> true).isEmpty()) {
        last.ifEmpty().run();
      }
    }
  }

  /**
   * Adds one row to an INSERT, UPDATE or DELETE.
   *
   * @throws IllegalStateException if a parameter has no value
   */
  public void add(Sql sql) throws SQLException {
    batch(sql).add(sql, null);
  }

  /**
   * Adds a row to a statement that must affect at least one row of its table.
   *
   * @param otherwise a function that supplies the exception with which the write fails if the
   *     update count is 0
   */
  public void addRequired(Sql sql, Supplier<? extends RuntimeException> otherwise)
      throws SQLException {
    batch(sql).add(sql, otherwise);
  }

  /**
   * Returns whether a query finds a row. The query runs immediately, before any batched rows are
   * sent. A positive answer is cached for the rest of the group.
   */
  public boolean exists(Sql sql) throws SQLException {
    List<Object> question = List.of(sql.text(), sql.values());
    if (!confirmed.contains(question) && !query(sql, (_, _) -> true).isEmpty()) {
      confirmed.add(question);
    }
    return confirmed.contains(question);
  }

  /** Runs a query immediately, before any batched rows are sent. */
  public <T> List<T> query(Sql sql, RowMapper<T> mapper) throws SQLException {
    return read(run(List.of(sql)), mapper);
  }

  private static <T> List<T> read(PreparedStatement done, RowMapper<T> mapper) throws SQLException {
    try (ResultSet rows = nextRows(done)) {
      return new RowMapperResultSetExtractor<>(mapper).extractData(rows);
    }
  }

  /** Skips a leading statement that has no rows, such as the SET in {@link Postgres#BEGIN}. */
  private static ResultSet nextRows(PreparedStatement done) throws SQLException {
    ResultSet rows = done.getResultSet();
    return rows == null && done.getMoreResults() ? done.getResultSet() : requireNonNull(rows);
  }

  /** Executes an update immediately, before any batched rows are sent. Returns the update count. */
  public int execute(Sql sql) throws SQLException {
    return run(List.of(sql)).getUpdateCount();
  }

  /**
   * Like {@link #query}, for a statement with {@link Dialect#rows} or {@link Dialect#forEach}. On
   * PostgreSQL, all rows are sent in a single round trip.
   */
  public <T> List<T> queryAll(List<Sql> rows, RowMapper<T> mapper) throws SQLException {
    if (!rows.isEmpty() && rows.getFirst().takesColumns()) {
      return read(run(rows), mapper);
    }
    List<T> found = new ArrayList<>();
    for (Sql row : rows) {
      found.addAll(query(row, mapper));
    }
    return found;
  }

  private int[] sendEach(List<Sql> rows) throws SQLException {
    sendDeferred();
    PreparedStatement statement = statement(textOf(rows));
    statement.clearBatch();
    for (Sql row : rows) {
      bind(statement, 0, row.values());
      statement.addBatch();
    }
    return statement.executeBatch();
  }

  /** Executes one statement for all given rows immediately, in a single round trip. */
  public void executeAll(List<Sql> rows) throws SQLException {
    if (rows.isEmpty()) {
      return;
    }
    if (rows.getFirst().takesColumns()) {
      run(rows);
    } else {
      var _ = sendEach(rows);
    }
  }

  /**
   * Adds an item to a bulk write. The bulk write runs once per group with all collected items,
   * before the batched rows are sent.
   */
  @SuppressWarnings("unchecked") // each entry has the type of its key
  public <T> void gather(ListWrite<T> write, T item) {
    ((Gathered<T>) gathered.computeIfAbsent(write, _ -> new Gathered<>(write, new ArrayList<>())))
        .items()
        .add(item);
  }

  private PreparedStatement statement(String sql) throws SQLException {
    PreparedStatement statement = queries.get(sql);
    if (statement == null) {
      statement = connection.prepareStatement(sql);
      queries.put(sql, statement);
    }
    return statement;
  }

  /**
   * Sends the deferred queries and a statement in one round trip. {@code rows} has a single
   * element, unless the statement takes its parameters as arrays.
   */
  private PreparedStatement run(List<Sql> rows) throws SQLException {
    String text = textOf(rows);
    List<Deferred> ahead = List.copyOf(deferred);
    deferred.clear();
    PreparedStatement statement =
        statement(
            ahead.isEmpty()
                ? text
                : ahead.stream()
                    .map(it -> it.sql().text())
                    .collect(Collectors.joining(";", "", ";" + text)));
    int bound = 0;
    for (Deferred query : ahead) {
      bind(statement, bound, query.sql().values());
      bound += query.sql().values().size();
    }
    if (rows.getFirst().takesColumns()) {
      bindColumns(statement, bound, rows);
    } else {
      bind(statement, bound, rows.getFirst().values());
    }
    statement.execute();
    for (Deferred query : ahead) {
      if (read(statement, (_, _) -> true).isEmpty()) {
        query.ifEmpty().run();
      }
      statement.getMoreResults();
    }
    return statement;
  }

  /**
   * Schedules statements to run after all writes of this group have done their reads, and before
   * the batched rows are sent.
   */
  public void beforeRows(Write statements) {
    gather((batch, _) -> statements.addTo(batch), statements);
  }

  /**
   * Schedules queries to run after all rows of this group have been sent. Adding the same instance
   * again has no effect.
   */
  public void afterRows(Write queries) {
    afterRows.add(queries);
  }

  /** The raw connection, for statements such as PRAGMAs that do not change rows. */
  public Connection connection() {
    return connection;
  }

  /** Sends all INSERTs, then all UPDATEs, then all DELETEs. */
  void send() throws SQLException {
    // A bulk write may add items to another bulk write.
    while (!gathered.isEmpty()) {
      gathered.pollFirstEntry().getValue().addTo(this);
    }
    for (String verb : VERBS) {
      for (Batch batch : used) {
        if (batch.verb.equals(verb)) {
          batch.send();
        }
      }
    }
    for (Write last : afterRows) {
      last.addTo(this);
    }
    sendDeferred();
  }

  /**
   * Like {@link #send}, but pipelines the leading inserts, such as a job's two rows, in one round
   * trip. Intended for a single write outside a group commit.
   */
  void sendAlone() throws SQLException {
    List<Batch> inserts =
        used.stream().takeWhile(it -> it.verb.equals("INSERT") && it.takesColumns).toList();
    if (inserts.size() > 1 && gathered.isEmpty() && deferred.isEmpty()) {
      PreparedStatement all =
          statement(inserts.stream().map(it -> textOf(it.rows)).collect(Collectors.joining(";")));
      int bound = 0;
      for (Batch insert : inserts) {
        bindColumns(all, bound, insert.rows);
        bound += insert.rows.getFirst().values().size();
      }
      all.execute();
      for (Batch insert : inserts) {
        insert.check(0, all.getUpdateCount() == insert.rows.size());
        all.getMoreResults();
        used.remove(insert);
      }
    }
    send();
  }

  /** Closes the statements, and leaves the connection open. */
  void close() throws SQLException {

    for (PreparedStatement query : queries.values()) {
      query.close();
    }
  }

  /** Resets this batch for the next group. */
  void clear() throws SQLException {
    for (Batch batch : used) {
      batch.clear();
    }
    used.clear();
    confirmed.clear();
    deferred.clear();
    afterRows.clear();
    gathered.clear();
  }

  private Batch batch(Sql sql) {
    if (!VERBS.contains(sql.verb())) {
      throw new IllegalArgumentException("not an INSERT, UPDATE or DELETE: " + sql);
    }
    // Check for unbound parameters now, while the stack trace still identifies the write.
    var _ = sql.values();
    Batch batch = batches.computeIfAbsent(sql.text(), _ -> new Batch(sql));
    used.add(batch);
    return batch;
  }

  private static void bind(PreparedStatement statement, int offset, List<@Nullable Object> values)
      throws SQLException {
    for (int i = 0; i < values.size(); i++) {
      switch (values.get(i)) {
        case null -> statement.setObject(offset + i + 1, null);
        case byte[] bytes -> statement.setBytes(offset + i + 1, bytes);
        case String text -> statement.setString(offset + i + 1, text);
        case Long number -> statement.setLong(offset + i + 1, number);
        case Integer number -> statement.setInt(offset + i + 1, number);
        case Object other ->
            throw new IllegalArgumentException("unsupported parameter type: " + other.getClass());
      }
    }
  }

  private static String textOf(List<Sql> rows) {
    String text = rows.getFirst().text();
    for (Sql row : rows) {
      if (!row.text().equals(text)) {
        throw new IllegalArgumentException("rows belong to different statements: " + rows);
      }
    }
    return text;
  }

  private static void bindColumns(PreparedStatement statement, int offset, List<Sql> rows)
      throws SQLException {
    List<List<@Nullable Object>> values = rows.stream().map(Sql::values).toList();
    for (int column = 0; column < values.getFirst().size(); column++) {
      // An all-null column needs no array, because unnest pads shorter arrays with nulls.
      Object array = null;
      for (int row = 0; row < rows.size(); row++) {
        Object value = values.get(row).get(column);
        if (value != null) {
          array = array == null ? Array.newInstance(value.getClass(), rows.size()) : array;
          Array.set(array, row, value);
        }
      }
      statement.setObject(offset + column + 1, array);
    }
  }

  private final class Batch {
    private final String verb;
    private final boolean takesColumns;
    private final List<Sql> rows = new ArrayList<>();
    private final List<@Nullable Supplier<? extends RuntimeException>> expectations =
        new ArrayList<>();

    Batch(Sql sql) {
      this.verb = sql.verb();
      this.takesColumns = sql.takesColumns();
    }

    void add(Sql row, @Nullable Supplier<? extends RuntimeException> otherwise) {
      rows.add(row);
      expectations.add(otherwise);
    }

    void send() throws SQLException {
      if (takesColumns) {
        PreparedStatement statement = run(rows);
        // If this check fails, the writer identifies the faulty write by retrying each write
        // separately.
        check(0, statement.getUpdateCount() == rows.size());
        statement.clearParameters();
        return;
      }
      int[] counts = sendEach(rows);
      for (int row = 0; row < counts.length; row++) {
        check(row, counts[row] != 0);
      }
    }

    private void check(int row, boolean isWritten) {
      Supplier<? extends RuntimeException> otherwise = expectations.get(row);
      if (otherwise != null && !isWritten) {
        throw otherwise.get();
      }
    }

    void clear() {
      rows.clear();
      expectations.clear();
    }
  }
}
