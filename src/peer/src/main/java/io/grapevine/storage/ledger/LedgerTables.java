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
import io.grapevine.storage.sql.Columns;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.Sql;
import io.grapevine.storage.sql.Statements;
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

/**
 * Accesses the ledger's tables. Outcomes are stored only in their envelopes. Two tables index the
 * envelopes: {@code ledger_jobs} by job, and {@code ledger_facets} by the fields that queries
 * filter on. A query decodes the candidate envelopes and selects the matching entries. All writes
 * are idempotent.
 */
final class LedgerTables {
  private static final Logger LOG = LoggerFactory.getLogger(LedgerTables.class);

  /**
   * The marker for an outcome that is the first one recorded for its job. Duplicates are marked 0
   * and are not ledger entries.
   */
  private static final byte FIRST = 1;

  private static final byte CONFLICTING = 2;

  /** Maximum number of envelopes decoded per job lookup. */
  static final int MAX_COMPARED = 8;

  private final Database database;
  private final Statements sql;
  private final EnvelopeReader reader;

  LedgerTables(Database database, EnvelopeReader reader) {

    this.database = database;
    this.sql = database.statements(LedgerTables.class, "ledger.sql");
    this.reader = reader;
  }

  /** The fields by which a query can filter the entries within an envelope. */
  private record Facet(@Nullable PeerId worker, WorkType type, JobStatus status) {}

  /** Stores an envelope with its new entries, which must not be empty. */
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
          sql.get("insert_envelope")
              .with("envelope", number)
              .with("received_at", entries.getFirst().receivedAt())
              .with("requester", envelope.requester())
              .with("youngest", Collections.max(jobs))
              .with("marks", marks)
              .with("content", envelope.signed().array()));
      for (Facet facet : facets) {
        batch.add(
            sql.get("insert_facet")
                .with("envelope", number)
                .with("worker", Objects.toString(facet.worker(), ""))
                .with("type", facet.type())
                .with("status", facet.status()));
      }
      for (LedgerEntry entry : entries) {
        if (!entry.conflicting()) {
          // Overwriting is safe, because an existing row can only point to an envelope that has
          // become unreadable.
          batch.add(
              sql.get("insert_job")
                  .with("scope", scope)
                  .with("job", entry.outcome().job())
                  .with("envelope", number));
        }
      }
    };
  }

  /** Hashes a requester's 52-byte id to an 8-byte key. */
  private static long scope(PeerId requester) {
    return ByteBuffer.wrap(Digest.of(requester.toString().getBytes(US_ASCII)).toBytes()).getLong();
  }

  Write update(WorkRole role, WorkTotal total) {
    return batch ->
        batch.add(
            sql.get("put_total")
                .with("role", role)
                .with("peer", total.peer())
                .with("jobs", total.jobs())
                .with("run_time", total.runTime().toNanos())
                .with("payload_bytes", total.payloadBytes())
                .with("result_bytes", total.resultBytes()));
  }

  /** Stores a requester's horizon, which is its newest job whose entry has been deleted. */
  Write updateHorizon(PeerId requester, JobId job) {
    return batch -> batch.add(sql.get("put_horizon").with("requester", requester).with("job", job));
  }

  /**
   * Deletes all envelopes before the given one.
   *
   * @param youngest the newest deleted job of each requester, from {@link #youngestBefore}
   */
  Write deleteBefore(long envelope, Map<PeerId, JobId> youngest) {
    return batch -> {
      for (Map.Entry<PeerId, JobId> job : youngest.entrySet()) {
        batch.add(
            sql.get("delete_jobs")
                .with("scope", scope(job.getKey()))
                .with("job", job.getValue())
                .with("before", envelope));
      }
      batch.add(sql.get("delete_facets").with("before", envelope));
      batch.add(sql.get("delete_envelopes").with("before", envelope));
    };
  }

  /** Returns each requester's newest job in the envelopes before the given one. */
  Map<PeerId, JobId> youngestBefore(long envelope) {
    Map<String, PeerId> parsed = new HashMap<>();
    Map<PeerId, JobId> youngest = new HashMap<>();
    database.forEachRow(
        sql.get("youngest_before").with("before", envelope),
        row -> {
          youngest.put(
              parsed.computeIfAbsent(row.getString("requester"), Columns::peer),
              Columns.job(row, "youngest"));
        });
    return youngest;
  }

  WorkTotals totals() {
    WorkTotals totals = new WorkTotals();
    database.forEachRow(
        sql.get("totals"),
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
    database.forEachRow(
        sql.get("horizons"),
        row -> {
          totals.dropped(Columns.peer(row, "requester"), Columns.job(row, "job"));
        });
    return totals;
  }

  /**
   * The ledger's range of sequence numbers, from {@code first} (inclusive) to {@code next}
   * (exclusive). Every change to the ledger advances one of the two.
   */
  record Extent(long first, long next) {

    private static Extent of(ResultSet row, int number) throws SQLException {
      return new Extent(row.getLong("first_sequence"), row.getLong("next_sequence"));
    }
  }

  Extent extent() {
    return database.query(sql.get("extent"), Extent::of).single();
  }

  Extent extent(WriteBatch batch) throws SQLException {
    return batch.query(sql.get("extent"), Extent::of).getFirst();
  }

  /** Returns the numbers of the latest {@code limit} envelopes in a range, oldest first. */
  List<Long> latestIn(Extent range, int limit) {
    WhereClause where =
        new WhereClause()
            .and(
                "envelope >= :first AND envelope < :next",
                Map.of("first", range.first(), "next", range.next()));
    return numbers(
            "SELECT envelope FROM ${schema}.ledger_envelopes"
                + where
                + "ORDER BY envelope DESC LIMIT "
                + limit,
            where)
        .reversed();
  }

  Optional<Long> envelopeOf(long sequence) {
    return first(sql.get("envelope_of").with("sequence", sequence));
  }

  Optional<Long> firstSince(Instant time) {
    return first(sql.get("first_since").with("since", time));
  }

  private Optional<Long> first(Sql query) {
    return database.query(query, (row, _) -> row.getLong(1)).optional();
  }

  SortedMap<Long, Bytes> envelopes(long from, int maxCount, int maxBytes) {
    SortedMap<Long, Bytes> found = new TreeMap<>();
    database.forEachRow(
        sql.get("envelopes_from")
            .with("from", from)
            .with("max_count", maxCount)
            .with("max_bytes", maxBytes),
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
   * could otherwise force hundreds to be decoded by referencing one job from each envelope.
   */
  Found find(PeerId requester, List<JobId> jobs) {
    long scope = scope(requester);
    // Job ids increase over time, so ids above the requester's latest stored job need no lookup.
    Set<JobId> wanted =
        database
            .query(sql.get("last_job").with("scope", scope), (row, _) -> Columns.job(row, "job"))
            .optional()
            .map(last -> jobs.stream().filter(job -> job.compareTo(last) <= 0).collect(toSet()))
            .orElse(Set.of());
    if (wanted.isEmpty()) {
      return new Found(List.of(), Set.of());
    }
    WhereClause where =
        new WhereClause().and("scope = :scope", "scope", scope).andIn("job", wanted);
    SortedMap<Long, Set<JobId>> byEnvelope = new TreeMap<>();
    database.forEachRow(
        where.bind(database.sql("SELECT envelope, job FROM ${schema}.ledger_jobs" + where)),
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
            .and("f.envelope < :before", "before", query.before())
            .and("v.envelope = f.envelope")
            .andIfPresent("status = :status", "status", query.status())
            .andIfPresent("requester = :requester", "requester", query.requester())
            .andIfPresent("worker = :worker", "worker", query.worker())
            .andIfPresent("type = :type", "type", query.type())
            .andIfPresent("received_at >= :received_at", "received_at", query.since());
    // CROSS JOIN makes SQLite start with the facets. Fetch limit + 2 envelopes: all matches in the
    // first envelope may belong to the previous page, but each later envelope has at least one
    // match.
    String envelopes =
        "SELECT DISTINCT f.envelope FROM ${schema}.ledger_facets f CROSS JOIN"
            + " ${schema}.ledger_envelopes v"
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
    return database.query(where.bind(database.sql(query)), (row, _) -> row.getLong(1)).list();
  }

  /** Returns an envelope's entries in order, or an empty list if it is corrupt or deleted. */
  List<LedgerEntry> entries(long envelope) {
    List<LedgerEntry> entries = new ArrayList<>();
    database.forEachRow(
        sql.get("find_envelope").with("envelope", envelope),
        row -> {
          Instant at = Columns.instant(row, "received_at");
          byte[] marks = row.getBytes("marks");
          List<Outcome> outcomes = outcomes(envelope, row.getBytes("content"));
          for (int place = 0; place < Math.min(marks.length, outcomes.size()); place++) {
            if (marks[place] != 0) {
              boolean isConflicting = marks[place] == CONFLICTING;
              entries.add(
                  new LedgerEntry(
                      envelope + place, at, outcomes.get(place), envelope, place, isConflicting));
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
