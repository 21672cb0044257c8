package io.grapevine.storage.sql;

import static java.util.Objects.requireNonNull;

import io.grapevine.job.data.WellFormedText;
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
 * The rows of one group of writes. All rows of one statement go to the database together.
 * Statements stay prepared as long as the connection lasts, so their texts must be constant.
 */
public final class WriteBatch {
  private static final int MAX_DEFERRED = 3;

  private final Connection connection;
  private final Map<String, Batch> batches = new LinkedHashMap<>();
  private final Map<String, PreparedStatement> queries = new LinkedHashMap<>();
  private final Set<String> used = new LinkedHashSet<>();

  /** The {@link #exists} queries that have already returned true in this group. */
  private final Set<Object> confirmed = new LinkedHashSet<>();

  private final Set<Write> afterRows = new LinkedHashSet<>();

  private final SequencedMap<ListWrite<?>, Gathered<?>> gathered = new LinkedHashMap<>();

  /** A change that needs as few round trips for a list of items as for one. */
  @FunctionalInterface
  public interface ListWrite<T> {
    void addTo(WriteBatch batch, List<T> items) throws SQLException;
  }

  private record Gathered<T>(ListWrite<T> write, List<T> items) {
    void addTo(WriteBatch batch) throws SQLException {
      write.addTo(batch, items);
    }
  }

  /** The queries that travel with the next statement. */
  private final List<Deferred> deferred = new ArrayList<>();

  private boolean isPipelined;

  private record Deferred(String sql, List<Object> values, Runnable ifEmpty) {}

  WriteBatch(Connection connection) {
    this.connection = connection;
  }

  /**
   * Lets {@link #defer} save round trips. The driver has to accept several statements in one, as
   * PostgreSQL's does.
   */
  void pipeline() {
    isPipelined = true;
  }

  /**
   * Runs a query before the next statement, and in the same round trip. It runs only once for a
   * group.
   *
   * @param ifEmpty runs if there is no row, and may throw to roll the transaction back
   */
  public void defer(String sql, Runnable ifEmpty, Object... values) throws SQLException {
    if (confirmed.add(List.of(sql, List.of(values)))) {
      deferred.add(new Deferred(sql, List.of(values), ifEmpty));
      // Each combination of statements stays prepared, so there must be few.
      if (!isPipelined || deferred.size() > MAX_DEFERRED) {
        sendDeferred();
      }
    }
  }

  private void sendDeferred() throws SQLException {
    if (!deferred.isEmpty()) {
      Deferred last = deferred.removeLast();
      if (query(last.sql(), (_, _) -> true, last.values().toArray()).isEmpty()) {
        last.ifEmpty().run();
      }
    }
  }

  /**
   * Adds one row to an INSERT, UPDATE or DELETE.
   *
   * @param values byte arrays, texts or numbers, in the order of the question marks
   */
  public void add(String sql, @Nullable Object... values) throws SQLException {
    batch(sql).add(null, values);
  }

  /**
   * Adds a row to a statement that must affect at least one row of its table.
   *
   * @param otherwise supplies the exception with which the write fails if the update count is 0
   */
  public void addRequired(
      String sql, Supplier<? extends RuntimeException> otherwise, @Nullable Object... values)
      throws SQLException {
    batch(sql).add(otherwise, values);
  }

  /**
   * Whether a query returns a row. It runs now, before any row of this group is sent, and a
   * positive answer is cached for the rest of the group.
   */
  public boolean exists(String sql, Object... values) throws SQLException {
    List<Object> question = new ArrayList<>(List.of(values));
    question.add(sql);
    if (!confirmed.contains(question) && !query(sql, (_, _) -> true, values).isEmpty()) {
      confirmed.add(question);
    }
    return confirmed.contains(question);
  }

  /** Runs a statement that returns rows now, before any row of this group is sent. */
  public <T> List<T> query(String sql, RowMapper<T> mapper, @Nullable Object... values)
      throws SQLException {
    return read(run(sql, List.<@Nullable Object[]>of(values)), mapper);
  }

  private static <T> List<T> read(PreparedStatement done, RowMapper<T> mapper) throws SQLException {
    try (ResultSet rows = done.getResultSet()) {
      return new RowMapperResultSetExtractor<>(mapper).extractData(rows);
    }
  }

  /** Runs a change now, before any row of this group is sent. Returns how many rows it changed. */
  public int execute(String sql, @Nullable Object... values) throws SQLException {
    return run(sql, List.<@Nullable Object[]>of(values)).getUpdateCount();
  }

  /**
   * Like {@link #query}, for a statement with {@link Dialect#rows} or {@link Dialect#forEach}. All
   * rows take one round trip to PostgreSQL.
   */
  public <T> List<T> queryAll(String sql, RowMapper<T> mapper, List<@Nullable Object[]> rows)
      throws SQLException {
    if (takesColumns(sql) && !rows.isEmpty()) {
      return read(run(sql, rows), mapper);
    }
    List<T> found = new ArrayList<>();
    for (@Nullable Object[] row : rows) {
      found.addAll(query(sql, mapper, row));
    }
    return found;
  }

  /** Runs a change now, once for each of these rows. All take one round trip. */
  public void executeEach(String sql, List<@Nullable Object[]> rows) throws SQLException {
    if (!rows.isEmpty()) {
      var _ = sendEach(sql, rows);
    }
  }

  private int[] sendEach(String sql, List<@Nullable Object[]> rows) throws SQLException {
    sendDeferred();
    PreparedStatement statement = statement(sql);
    statement.clearBatch();
    for (@Nullable Object[] row : rows) {
      bind(statement, 0, row);
      statement.addBatch();
    }
    return statement.executeBatch();
  }

  /** Like {@link #queryAll}, for a change that returns nothing. */
  public void executeAll(String sql, List<@Nullable Object[]> rows) throws SQLException {
    if (takesColumns(sql) && !rows.isEmpty()) {
      run(sql, rows);
      return;
    }
    for (@Nullable Object[] row : rows) {
      execute(sql, row);
    }
  }

  /**
   * Collects the items of all writes of this group, and passes them on together before the rows are
   * sent.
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
   * Runs a statement behind the deferred queries. It has one row of values, unless it takes
   * columns.
   */
  private PreparedStatement run(String sql, List<@Nullable Object[]> rows) throws SQLException {
    List<Deferred> ahead = List.copyOf(deferred);
    deferred.clear();
    PreparedStatement statement =
        statement(
            ahead.isEmpty()
                ? sql
                : ahead.stream()
                    .map(Deferred::sql)
                    .collect(Collectors.joining(";", "", ";" + sql)));
    Object[] first = ahead.stream().flatMap(it -> it.values().stream()).toArray();
    bind(statement, 0, first);
    if (takesColumns(sql)) {
      bindColumns(statement, first.length, rows);
    } else {
      bind(statement, first.length, rows.getFirst());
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

  /** Runs statements after all writes of this group have read, and before its rows are sent. */
  public void beforeRows(Write statements) {
    gather((batch, _) -> statements.addTo(batch), statements);
  }

  /** Runs queries after all rows of this group were sent, and only once if they are added again. */
  public void afterRows(Write queries) {
    afterRows.add(queries);
  }

  /** The raw connection, for statements such as PRAGMAs that do not change rows. */
  public Connection connection() {
    return connection;
  }

  /** Sends all INSERTs, then all UPDATEs, then all DELETEs. */
  void send() throws SQLException {
    // A list may gather the items of a further one.
    while (!gathered.isEmpty()) {
      gathered.pollFirstEntry().getValue().addTo(this);
    }
    for (String verb : List.of("INSERT", "UPDATE", "DELETE")) {
      for (String sql : used) {
        if (sql.startsWith(verb)) {
          batch(sql).send();
        }
      }
    }
    for (Write last : afterRows) {
      last.addTo(this);
    }
    sendDeferred();
  }

  /**
   * Like {@link #send}, but the first inserts, such as the two rows of a job, share one round trip.
   * For a lone write, which shares its round trips with no other.
   */
  void sendAlone() throws SQLException {
    List<Batch> inserts =
        used.stream()
            .takeWhile(sql -> sql.startsWith("INSERT") && takesColumns(sql))
            .map(sql -> requireNonNull(batches.get(sql)))
            .toList();
    if (inserts.size() > 1 && gathered.isEmpty() && deferred.isEmpty()) {
      PreparedStatement all =
          statement(inserts.stream().map(it -> it.sql).collect(Collectors.joining(";")));
      int bound = 0;
      for (Batch insert : inserts) {
        bindColumns(all, bound, insert.rows);
        bound += insert.rows.getFirst().length;
      }
      all.execute();
      for (Batch insert : inserts) {
        insert.check(0, all.getUpdateCount() == insert.rows.size());
        all.getMoreResults();
        used.remove(insert.sql);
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

  /** Removes all rows, for the next group. */
  void clear() throws SQLException {
    for (String sql : used) {
      batch(sql).clear();
    }
    used.clear();
    confirmed.clear();
    deferred.clear();
    afterRows.clear();
    gathered.clear();
  }

  private Batch batch(String sql) throws SQLException {
    Batch batch = batches.get(sql);
    if (batch == null) {
      if (!sql.startsWith("INSERT") && !sql.startsWith("UPDATE") && !sql.startsWith("DELETE")) {
        throw new IllegalArgumentException("not an INSERT, UPDATE or DELETE: " + sql);
      }
      batch = new Batch(sql);
      batches.put(sql, batch);
    }
    used.add(sql);
    return batch;
  }

  private static void bind(PreparedStatement statement, int offset, @Nullable Object... values)
      throws SQLException {
    for (int i = 0; i < values.length; i++) {
      switch (values[i]) {
        case null -> statement.setObject(offset + i + 1, null);
        case byte[] bytes -> statement.setBytes(offset + i + 1, bytes);
        // Peers can send texts that PostgreSQL rejects.
        case String text -> statement.setString(offset + i + 1, WellFormedText.of(text));
        case Long number -> statement.setLong(offset + i + 1, number);
        case Integer number -> statement.setInt(offset + i + 1, number);
        case Object other ->
            throw new IllegalArgumentException("a column cannot hold a " + other.getClass());
      }
    }
  }

  /** Whether a statement has PostgreSQL's form of {@link Dialect#rows}. */
  private static boolean takesColumns(String sql) {
    return sql.contains("FROM unnest(");
  }

  private static void bindColumns(
      PreparedStatement statement, int offset, List<@Nullable Object[]> rows) throws SQLException {
    for (int column = 0; column < rows.getFirst().length; column++) {
      // A column of nulls needs no array, since unnest fills up the shorter ones.
      Object array = null;
      for (int row = 0; row < rows.size(); row++) {
        Object value = rows.get(row)[column];
        if (value != null) {
          array = array == null ? Array.newInstance(value.getClass(), rows.size()) : array;
          Array.set(array, row, value instanceof String text ? WellFormedText.of(text) : value);
        }
      }
      statement.setObject(offset + column + 1, array);
    }
  }

  private final class Batch {
    private final String sql;
    private final List<@Nullable Object[]> rows = new ArrayList<>();
    private final List<@Nullable Supplier<? extends RuntimeException>> expectations =
        new ArrayList<>();

    Batch(String sql) {
      this.sql = sql;
    }

    void add(@Nullable Supplier<? extends RuntimeException> otherwise, @Nullable Object... values) {
      rows.add(values);
      expectations.add(otherwise);
    }

    void send() throws SQLException {
      if (takesColumns(sql)) {
        PreparedStatement statement = run(sql, rows);
        // The writer finds out which write is at fault by repeating each one alone.
        check(0, statement.getUpdateCount() == rows.size());
        statement.clearParameters();
        return;
      }
      int[] counts = sendEach(sql, rows);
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
