package io.grapevine.storage.ledger;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.util.stream.Collectors.toSet;

import io.grapevine.job.JobId;
import io.grapevine.job.JobStatus;
import io.grapevine.job.Outcome;
import io.grapevine.job.WorkType;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.Digest;
import io.grapevine.job.message.OutcomeEnvelope;
import io.grapevine.ledger.LedgerEntry;
import io.grapevine.ledger.OutcomeQuery;
import io.grapevine.ledger.WorkRole;
import io.grapevine.ledger.WorkTotal;
import io.grapevine.ledger.WorkTotals;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.storage.ledger.SqlOutcomeLedger.EnvelopeReader;
import io.grapevine.storage.sql.Columns;
import io.grapevine.storage.sql.Dialect;
import io.grapevine.storage.sql.WhereClause;
import io.grapevine.storage.sql.Write;
import io.grapevine.storage.sql.WriteBatch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.jdbc.core.simple.JdbcClient;

/**
 * The tables of the ledger. Outcomes are stored only in their envelopes. Two tables index the
 * envelopes: {@code ledger_jobs} by job, and {@code ledger_facets} by the fields that queries
 * filter on. A query decodes the envelopes that it finds, and picks its entries. All writes are
 * idempotent.
 */
final class LedgerTables {
  private static final Logger LOG = LoggerFactory.getLogger(LedgerTables.class);

  /**
   * Marks an outcome in an envelope as the first one of its job. A duplicate is marked 0 and is no
   * entry.
   */
  private static final byte FIRST = 1;

  private static final byte CONFLICTING = 2;

  /** The most envelopes that one search for jobs decodes. */
  static final int MAX_COMPARED = 8;

  private final String insertJobs;
  private final JdbcClient reads;
  private final EnvelopeReader reader;

  LedgerTables(Dialect dialect, JdbcClient reads, EnvelopeReader reader) {
    this.insertJobs =
        "INSERT INTO ledger_jobs (scope, job, envelope) SELECT * FROM "
            + dialect.rows("scope bigint, job bytea, envelope bigint")
            + " WHERE TRUE ON CONFLICT (scope, job) DO UPDATE SET envelope = excluded.envelope";
    this.reads = reads;
    this.reader = reader;
  }

  /** The fields by which a query can filter the entries within an envelope. */
  private record Facet(@Nullable PeerId worker, WorkType type, JobStatus status) {}

  /** Stores an envelope with its new entries, at least one. */
  Write insert(OutcomeEnvelope envelope, List<LedgerEntry> entries) {
    long number = entries.getFirst().envelope();
    long scope = scope(envelope.requester());
    byte[] marks = new byte[envelope.outcomes().size()];
    Set<Facet> facets = new LinkedHashSet<>();
    List<JobId> jobs = new ArrayList<>(entries.size());
    for (LedgerEntry entry : entries) {
      Outcome outcome = entry.outcome();
      marks[entry.place()] = entry.conflicting() ? CONFLICTING : FIRST;
      facets.add(new Facet(outcome.worker(), outcome.type(), outcome.status()));
      jobs.add(outcome.job());
    }
    return batch -> {
      batch.add(
          "INSERT INTO ledger_envelopes (envelope, received_at, requester, youngest, marks,"
              + " content) VALUES (?, ?, ?, ?, ?, ?) ON CONFLICT DO NOTHING",
          number,
          Columns.nanos(entries.getFirst().receivedAt()),
          envelope.requester().toString(),
          Columns.id(Collections.max(jobs)),
          marks,
          envelope.signed().array());
      for (Facet facet : facets) {
        batch.add(
            "INSERT INTO ledger_facets (envelope, worker, type, status)"
                + " VALUES (?, ?, ?, ?) ON CONFLICT DO NOTHING",
            number,
            Objects.toString(facet.worker(), ""),
            facet.type().name(),
            facet.status().name());
      }
      for (LedgerEntry entry : entries) {
        if (!entry.conflicting()) {
          // Overwrite any existing row, which can only point to an envelope that has become
          // unreadable.
          batch.add(insertJobs, scope, Columns.id(entry.outcome().job()), number);
        }
      }
    };
  }

  /** Hashes the id of a requester, which has 52 bytes, into a key of 8. */
  private static long scope(PeerId requester) {
    return ByteBuffer.wrap(Digest.of(requester.toString().getBytes(US_ASCII)).toBytes()).getLong();
  }

  Write update(WorkRole role, WorkTotal total) {
    return batch ->
        batch.add(
            "INSERT INTO ledger_totals (role, peer, jobs, run_time, payload_bytes,"
                + " result_bytes) VALUES (?, ?, ?, ?, ?, ?) ON CONFLICT (role, peer)"
                + " DO UPDATE SET jobs = excluded.jobs, run_time = excluded.run_time,"
                + " payload_bytes = excluded.payload_bytes, result_bytes = excluded.result_bytes",
            role.name(),
            total.peer().toString(),
            total.jobs(),
            total.runTime().toNanos(),
            total.payloadBytes(),
            total.resultBytes());
  }

  /** Stores a requester's horizon, which is its newest job whose entry has been deleted. */
  Write updateHorizon(PeerId requester, JobId job) {
    return batch ->
        batch.add(
            "INSERT INTO ledger_horizons (requester, job) VALUES (?, ?) ON CONFLICT"
                + " (requester) DO UPDATE SET job = excluded.job",
            requester.toString(),
            Columns.id(job));
  }

  /**
   * Deletes all envelopes before this one.
   *
   * @param youngest as {@link #youngestBefore} gives it
   */
  Write deleteBefore(long envelope, Map<PeerId, JobId> youngest) {
    return batch -> {
      for (Map.Entry<PeerId, JobId> job : youngest.entrySet()) {
        batch.add(
            "DELETE FROM ledger_jobs WHERE scope = ? AND job <= ? AND envelope < ?",
            scope(job.getKey()),
            Columns.id(job.getValue()),
            envelope);
      }
      batch.add("DELETE FROM ledger_facets WHERE envelope < ?", envelope);
      batch.add("DELETE FROM ledger_envelopes WHERE envelope < ?", envelope);
    };
  }

  /** The youngest job of each requester before this envelope. */
  Map<PeerId, JobId> youngestBefore(long envelope) {
    Map<String, PeerId> parsed = new HashMap<>();
    Map<PeerId, JobId> youngest = new HashMap<>();
    reads
        .sql(
            "SELECT requester, youngest FROM ledger_envelopes WHERE envelope < ?"
                + " ORDER BY youngest")
        .params(envelope)
        .query(
            row -> {
              youngest.put(
                  parsed.computeIfAbsent(row.getString("requester"), Columns::peer),
                  Columns.job(row, "youngest"));
            });
    return youngest;
  }

  WorkTotals totals() {
    WorkTotals totals = new WorkTotals();
    reads
        .sql("SELECT role, peer, jobs, run_time, payload_bytes, result_bytes FROM ledger_totals")
        .query(
            row -> {
              WorkTotal total =
                  new WorkTotal(
                      Columns.peer(row, "peer"),
                      row.getLong("jobs"),
                      Duration.ofNanos(row.getLong("run_time")),
                      row.getLong("payload_bytes"),
                      row.getLong("result_bytes"));
              totals.restore(WorkRole.valueOf(row.getString("role")), total);
            });
    reads
        .sql("SELECT requester, job FROM ledger_horizons")
        .query(
            row -> {
              totals.dropped(Columns.peer(row, "requester"), Columns.job(row, "job"));
            });
    return totals;
  }

  /** The sequence of the first entry, and the one after the last. Each change moves one of them. */
  record Extent(long first, long next) {
    private static final String QUERY =
        "SELECT coalesce((SELECT min(envelope) FROM ledger_envelopes), 1) AS first_sequence,"
            + " coalesce((SELECT envelope + length(marks) FROM ledger_envelopes"
            + " ORDER BY envelope DESC LIMIT 1), 1) AS next_sequence";

    private static Extent of(ResultSet row, int number) throws SQLException {
      return new Extent(row.getLong("first_sequence"), row.getLong("next_sequence"));
    }
  }

  Extent extent() {
    return reads.sql(Extent.QUERY).query(Extent::of).single();
  }

  Extent extent(WriteBatch batch) throws SQLException {
    return batch.query(Extent.QUERY, Extent::of).getFirst();
  }

  /** The numbers of the latest envelopes in a range, at most so many, the oldest first. */
  List<Long> latestIn(Extent range, int limit) {
    WhereClause where =
        new WhereClause().and("envelope >= ? AND envelope < ?", range.first(), range.next());
    return numbers(
            "SELECT envelope FROM ledger_envelopes"
                + where
                + "ORDER BY envelope DESC LIMIT "
                + limit,
            where)
        .reversed();
  }

  Optional<Long> envelopeOf(long sequence) {
    return first(
        "SELECT envelope FROM ledger_envelopes WHERE envelope <= ? ORDER BY 1 DESC", sequence);
  }

  Optional<Long> firstSince(Instant time) {
    return first(
        "SELECT envelope FROM ledger_envelopes WHERE received_at >= ?"
            + " ORDER BY received_at, envelope",
        Columns.nanos(time));
  }

  private Optional<Long> first(String query, Object... values) {
    return reads
        .sql(query + " LIMIT 1")
        .params(values)
        .query((row, _) -> row.getLong(1))
        .optional();
  }

  SortedMap<Long, Bytes> envelopes(long from, int maxCount, int maxBytes) {
    SortedMap<Long, Bytes> found = new TreeMap<>();
    reads
        .sql(
            """
            WITH sizes AS (SELECT envelope, length(content) AS size FROM ledger_envelopes
                           WHERE envelope >= ? ORDER BY envelope LIMIT ?),
                 sums AS (SELECT envelope, sum(size) OVER (ORDER BY envelope) AS bytes FROM sizes)
            SELECT envelope, content FROM ledger_envelopes
            WHERE envelope IN (SELECT envelope FROM sums WHERE bytes <= ?)
            """)
        .params(from, maxCount, maxBytes)
        .query(
            row -> {
              found.put(row.getLong("envelope"), Bytes.wrap(row.getBytes("content")));
            });
    return found;
  }

  /**
   * The result of looking up jobs in the ledger.
   *
   * @param entries the first outcome that the requester published for each job
   * @param unread the jobs whose first outcome is in an envelope that was not decoded
   */
  record Found(List<LedgerEntry> entries, Set<JobId> unread) {}

  /**
   * Looks up jobs of a requester. It decodes only a few envelopes, because a hostile requester
   * could otherwise force hundreds to be decoded by naming one job from each.
   */
  Found find(PeerId requester, List<JobId> jobs) {
    long scope = scope(requester);
    // Ids grow with time, so most jobs of a new envelope need no look-up.
    Set<JobId> wanted =
        reads
            .sql("SELECT job FROM ledger_jobs WHERE scope = ? ORDER BY job DESC LIMIT 1")
            .param(scope)
            .query((row, _) -> Columns.job(row, "job"))
            .optional()
            .map(last -> jobs.stream().filter(job -> job.compareTo(last) <= 0).collect(toSet()))
            .orElse(Set.of());
    if (wanted.isEmpty()) {
      return new Found(List.of(), Set.of());
    }
    WhereClause where =
        new WhereClause()
            .and("scope = ?", scope)
            .and(
                "job IN (?" + ", ?".repeat(wanted.size() - 1) + ")",
                wanted.stream().map(Columns::id).toArray());
    SortedMap<Long, Set<JobId>> byEnvelope = new TreeMap<>();
    reads
        .sql("SELECT envelope, job FROM ledger_jobs" + where)
        .params(where.values())
        .query(
            row -> {
              byEnvelope
                  .computeIfAbsent(row.getLong("envelope"), _ -> new HashSet<>())
                  .add(Columns.job(row, "job"));
            });
    List<LedgerEntry> found = new ArrayList<>();
    for (int read = 0; read < MAX_COMPARED && !byEnvelope.isEmpty(); read++) {
      for (LedgerEntry entry : entries(byEnvelope.pollLastEntry().getKey())) {
        Outcome outcome = entry.outcome();
        if (!entry.conflicting()
            && wanted.contains(outcome.job())
            && outcome.requester().equals(requester)) {
          found.add(entry);
        }
      }
    }
    return new Found(found, byEnvelope.values().stream().flatMap(Set::stream).collect(toSet()));
  }

  /** Returns the matching entries, with one extra entry if another page follows. */
  List<LedgerEntry> page(OutcomeQuery query) {
    WhereClause where =
        new WhereClause()
            .and("f.envelope < ?", query.before())
            .and("v.envelope = f.envelope")
            .andIfPresent("status = ?", query.status(), Enum::name)
            .andIfPresent("requester = ?", query.requester(), PeerId::toString)
            .andIfPresent("worker = ?", query.worker(), PeerId::toString)
            .andIfPresent("type = ?", query.type(), type -> type.name())
            .andIfPresent("received_at >= ?", query.since(), Columns::nanos);
    // CROSS JOIN makes SQLite start with the facets. Fetch limit + 2 envelopes: the matches of the
    // first may all be on the previous page, and every other envelope has at least one.
    String envelopes =
        "SELECT DISTINCT f.envelope FROM ledger_facets f CROSS JOIN ledger_envelopes v"
            + where
            + "ORDER BY f.envelope DESC LIMIT "
            + (query.limit() + 2);
    List<LedgerEntry> found = new ArrayList<>();
    for (long envelope : numbers(envelopes, where)) {
      entries(envelope).reversed().stream()
          .filter(entry -> entry.sequence() < query.before() && matches(entry.outcome(), query))
          .limit(query.limit() + 1L - found.size())
          .forEach(found::add);
      if (found.size() > query.limit()) {
        break;
      }
    }
    return found;
  }

  /** Checks the conditions that vary within an envelope. The SQL query has applied the others. */
  private static boolean matches(Outcome outcome, OutcomeQuery query) {
    return (query.status() == null || query.status() == outcome.status())
        && (query.worker() == null || Objects.equals(query.worker(), outcome.worker()))
        && (query.type() == null || query.type().equals(outcome.type()));
  }

  private List<Long> numbers(String query, WhereClause where) {
    return reads.sql(query).params(where.values()).query((row, _) -> row.getLong(1)).list();
  }

  /** The entries of an envelope in their order; none if it is damaged or gone. */
  List<LedgerEntry> entries(long envelope) {
    List<LedgerEntry> entries = new ArrayList<>();
    reads
        .sql("SELECT received_at, marks, content FROM ledger_envelopes" + " WHERE envelope = ?")
        .params(envelope)
        .query(
            row -> {
              Instant at = Columns.instant(row, "received_at");
              byte[] marks = row.getBytes("marks");
              List<Outcome> outcomes = outcomes(envelope, row.getBytes("content"));
              for (int place = 0; place < Math.min(marks.length, outcomes.size()); place++) {
                if (marks[place] != 0) {
                  boolean isConflicting = marks[place] == CONFLICTING;
                  entries.add(
                      new LedgerEntry(
                          envelope + place,
                          at,
                          outcomes.get(place),
                          envelope,
                          place,
                          isConflicting));
                }
              }
            });
    return entries;
  }

  private List<Outcome> outcomes(long envelope, byte[] content) {
    try {
      return reader.read(Bytes.wrap(content)).outcomes();
    } catch (IOException unreadable) {
      LOG.debug("Envelope {} of the ledger cannot be decoded", envelope, unreadable);
      return List.of();
    }
  }
}
