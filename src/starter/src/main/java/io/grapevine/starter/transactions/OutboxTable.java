package io.grapevine.starter.transactions;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.store.EventCodec;
import io.grapevine.job.Content;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.PackedContent;
import io.grapevine.job.data.Blob;
import io.grapevine.job.data.Digest;
import io.grapevine.starter.settings.OutboxProperties;
import java.io.UncheckedIOException;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.core.namedparam.MapSqlParameterSource;
import org.springframework.jdbc.core.namedparam.NamedParameterJdbcTemplate;
import org.springframework.jdbc.core.namedparam.SqlParameterSource;
import org.springframework.jdbc.core.simple.JdbcClient;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.json.JsonMapper;

/**
 * The {@link TransactionalOutbox}'s table in the application's database. Every statement joins the
 * caller's transaction, and uses only SQL that all common databases support.
 */
public final class OutboxTable {
  private static final Logger LOG = LoggerFactory.getLogger(OutboxTable.class);

  private static final String NAME = "grapevine_outbox";

  private static final Map<String, String> BYTES_TYPES =
      Map.of(
          "PostgreSQL", "BYTEA",
          "MySQL", "LONGBLOB",
          "MariaDB", "LONGBLOB",
          "Microsoft SQL Server", "VARBINARY(MAX)");

  private static final Set<String> EMBEDDED =
      Set.of("H2", "HSQL Database Engine", "Apache Derby", "SQLite");

  private final DataSource dataSource;
  private final NamedParameterJdbcTemplate batches;
  private final JdbcClient sql;
  private final String storeId;

  /** A job in the outbox, with its idempotency key. */
  record Row(JobSpec job, JobRequest.@Nullable Key key) {}

  /** The JSON content of the {@code job} column. */
  private record Stored(
      int version, String submission, JobRequest.@Nullable Key key, @Nullable Boolean packed) {}

  /** Ignores rows for other stores than the one with the given id. */
  public OutboxTable(DataSource dataSource, String storeId) {
    JdbcTemplate template = new JdbcTemplate(dataSource);
    this.dataSource = dataSource;
    this.batches = new NamedParameterJdbcTemplate(template);
    this.sql = JdbcClient.create(template);
    this.storeId = storeId;
  }

  /**
   * Creates the table if it is missing and the setting allows that.
   *
   * @return an error message for the user if the table is missing; empty if it exists
   */
  Optional<String> prepare(OutboxProperties.Initialization mode) throws SQLException {
    // Use a separate connection, since DDL or a failed statement would end the caller's
    // transaction.
    try (Connection connection = dataSource.getConnection()) {
      connection.setAutoCommit(true);
      String product = connection.getMetaData().getDatabaseProductName();
      String create =
          ("CREATE TABLE %s (id CHAR(36) NOT NULL PRIMARY KEY, store_id CHAR(36) NOT NULL,"
                  + " job_key CHAR(64) NOT NULL UNIQUE, job %s NOT NULL, payload %<s NOT NULL)")
              .formatted(NAME, BYTES_TYPES.getOrDefault(product, "BLOB"));
      String probe = "SELECT id FROM " + NAME + " WHERE 1 = 0";
      boolean mayCreate =
          switch (mode) {
            case ALWAYS -> true;
            case EMBEDDED -> EMBEDDED.contains(product);
            case NEVER -> false;
          };
      // If the creation fails, probe again: another instance may have just created the table.
      return succeeds(connection, probe)
              || (mayCreate && (succeeds(connection, create) || succeeds(connection, probe)))
          ? Optional.empty()
          : Optional.of(
              "Jobs cannot be submitted in transactions, because the table %s is missing. %s: %s"
                  .formatted(
                      NAME,
                      mayCreate
                          ? "Grapevine could not create it. Run this and restart"
                          : "Set grapevine.outbox.initialize-schema=always, or add this to your"
                              + " migrations",
                      create));
    }
  }

  private static boolean succeeds(Connection connection, String command) {
    try (Statement statement = connection.createStatement()) {
      statement.execute(command);
      return true;
    } catch (SQLException failed) {
      LOG.debug("The database rejected {}", command, failed);
      return false;
    }
  }

  public void insert(JobEvent.Submitted entry, JobRequest.@Nullable Key key) {
    String id = entry.job().toString();
    Content payload = entry.spec().payload();
    boolean hasFiles = !payload.files().isEmpty();
    byte[] job =
        JsonMapper.shared()
            .writeValueAsBytes(
                new Stored(EventCodec.VERSION, EventCodec.encode(entry), key, hasFiles));
    sql.sql(
            "INSERT INTO "
                + NAME
                + " (id, store_id, job_key, job, payload) VALUES (:id, :store, :key, :job,"
                + " :payload)")
        .param("id", id)
        .param("store", storeId)
        .param("key", digest(key == null ? id : key.value()))
        .param("job", job)
        .param(
            "payload",
            hasFiles ? PackedContent.pack(payload, Integer.MAX_VALUE) : payload.bytes().array())
        .update();
  }

  private String digest(String key) {
    return Digest.of((storeId + key).getBytes(UTF_8)).hex();
  }

  public Optional<Row> find(JobRequest.Key key) {
    return row("job_key", digest(key.value()));
  }

  /** Reads a single row, because each may hold a payload of 32 MiB. */
  public Optional<Row> find(JobId job) {
    return row("id", job.toString());
  }

  /** Returns the ids of the oldest jobs, in order. */
  public List<JobId> firstIds(int limit) {
    return sql.sql("SELECT id FROM " + NAME + " WHERE store_id = :store ORDER BY id")
        .withMaxRows(limit)
        .param("store", storeId)
        .query(OutboxTable::id)
        .list();
  }

  /** Returns the ids that are not greater than the given one. */
  Set<JobId> idsUpTo(JobId last) {
    return sql.sql("SELECT id FROM " + NAME + " WHERE store_id = :store AND id <= :last")
        .param("store", storeId)
        .param("last", last.toString())
        .query(OutboxTable::id)
        .set();
  }

  private static JobId id(ResultSet row, int number) throws SQLException {
    return new JobId(UUID.fromString(row.getString("id")));
  }

  private Optional<Row> row(String column, String value) {
    return sql.sql(
            "SELECT id, job, payload FROM %s WHERE store_id = :store AND %s = :value"
                .formatted(NAME, column))
        .param("store", storeId)
        .param("value", value)
        .query(OutboxTable::decode)
        .optional()
        .flatMap(row -> row);
  }

  private static Optional<Row> decode(ResultSet row, int number) throws SQLException {
    try {
      Stored stored = JsonMapper.shared().readValue(row.getBytes("job"), Stored.class);
      if (stored.version() > EventCodec.VERSION) {
        return Optional.empty(); // Leave the row to a newer instance that can read it.
      }
      JobSpec job = ((JobEvent.Submitted) EventCodec.decode(stored.submission())).spec();
      String mediaType = job.payload().mediaType();
      byte[] bytes = row.getBytes("payload");
      Content payload =
          Objects.equals(stored.packed(), true)
              ? new PackedContent(bytes).unpack(mediaType, Blob.Source.NONE)
              : Content.of(mediaType, bytes);
      return Optional.of(new Row(job.withPayload(payload), stored.key()));
    } catch (JacksonException
        | IllegalArgumentException
        | UncheckedIOException
        | ClassCastException damaged) {
      LOG.warn("Job {} stays in the outbox, because its row cannot be read", row.getString("id"));
      return Optional.empty();
    }
  }

  /**
   * Deletes the rows for the given jobs one by one, and in order to avoid deadlocks. With {@code
   * IN}, MariaDB would wait for every open transaction that has inserted a row.
   */
  void delete(List<JobId> jobs) {
    batches.batchUpdate(
        "DELETE FROM " + NAME + " WHERE id = :id",
        jobs.stream()
            .map(JobId::toString)
            .sorted()
            .map(id -> new MapSqlParameterSource("id", id))
            .toArray(SqlParameterSource[]::new));
  }
}
