package io.grapevine.storage.ledger;

import io.grapevine.job.Bytes;
import io.grapevine.job.JobId;
import io.grapevine.job.Outcome;
import io.grapevine.job.OutcomeEnvelope;
import io.grapevine.ledger.LedgerEntry;
import io.grapevine.ledger.OutcomeQuery;
import io.grapevine.ledger.WorkRole;
import io.grapevine.ledger.WorkTotal;
import io.grapevine.ledger.WorkTotals;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.storage.ledger.SqlOutcomeLedger.EnvelopeReader;
import io.grapevine.storage.sql.Columns;
import io.grapevine.storage.sql.WhereClause;
import io.grapevine.storage.sql.Write;
import java.io.IOException;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.jdbc.core.simple.JdbcClient;

/**
 * The tables of one peer's ledger: a row for each envelope, and a short one for each outcome in it.
 * Repeating a write changes nothing.
 */
final class LedgerTables {
  private static final Logger LOG = LoggerFactory.getLogger(LedgerTables.class);

  /** CROSS makes SQLite begin with the entries, which have the order and the index of jobs. */
  private static final String ENTRIES = " FROM ledger_entries e CROSS JOIN ledger_envelopes v";

  private final String ledger;
  private final JdbcClient reads;
  private final EnvelopeReader reader;

  LedgerTables(PeerId self, JdbcClient reads, EnvelopeReader reader) {
    this.ledger = self.toString();
    this.reads = reads;
    this.reader = reader;
  }

  /** Stores an envelope with its new entries, at least one. */
  Write insert(OutcomeEnvelope envelope, List<LedgerEntry> entries) {
    return batch -> {
      batch.add(
          "INSERT INTO ledger_envelopes (ledger, envelope, received_at, requester, content)"
              + " VALUES (?, ?, ?, ?, ?) ON CONFLICT DO NOTHING",
          ledger,
          entries.getFirst().envelope(),
          Columns.nanos(entries.getFirst().receivedAt()),
          envelope.requester().toString(),
          envelope.signed().array());
      // Printing a peer id takes as long as storing its row.
      Map<PeerId, String> printed = new HashMap<>();
      for (LedgerEntry entry : entries) {
        Outcome outcome = entry.outcome();
        PeerId worker = outcome.worker();
        batch.add(
            "INSERT INTO ledger_entries (ledger, sequence, envelope, place, conflicting, job,"
                + " worker, type, status) VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?) ON CONFLICT DO"
                + " NOTHING",
            ledger,
            entry.sequence(),
            entry.envelope(),
            entry.place(),
            entry.conflicting() ? 1 : 0,
            Columns.id(outcome.job()),
            worker == null ? null : printed.computeIfAbsent(worker, PeerId::toString),
            outcome.type().name(),
            outcome.status().name());
      }
    };
  }

  Write update(WorkRole role, WorkTotal total) {
    return batch ->
        batch.add(
            "INSERT INTO ledger_totals (ledger, role, peer, jobs, run_time, payload_bytes,"
                + " result_bytes) VALUES (?, ?, ?, ?, ?, ?, ?) ON CONFLICT (ledger, role, peer)"
                + " DO UPDATE SET jobs = excluded.jobs, run_time = excluded.run_time,"
                + " payload_bytes = excluded.payload_bytes, result_bytes = excluded.result_bytes",
            ledger,
            role.name(),
            total.peer().toString(),
            total.jobs(),
            total.runTime().toNanos(),
            total.payloadBytes(),
            total.resultBytes());
  }

  /**
   * Deletes all envelopes before this one, and stores the youngest job that each requester lost.
   */
  Write deleteBefore(long envelope, Map<PeerId, JobId> youngest) {
    return batch -> {
      for (Map.Entry<PeerId, JobId> job : youngest.entrySet()) {
        batch.add(
            "INSERT INTO ledger_horizons (ledger, requester, job) VALUES (?, ?, ?) ON CONFLICT"
                + " (ledger, requester) DO UPDATE SET job = excluded.job",
            ledger,
            job.getKey().toString(),
            Columns.id(job.getValue()));
      }
      batch.add("DELETE FROM ledger_entries WHERE ledger = ? AND sequence < ?", ledger, envelope);
      batch.add("DELETE FROM ledger_envelopes WHERE ledger = ? AND envelope < ?", ledger, envelope);
    };
  }

  /** The youngest job of each requester before this envelope. */
  Map<PeerId, JobId> youngestBefore(long envelope) {
    WhereClause where = entries().and("e.ledger = ? AND sequence < ?", ledger, envelope);
    Map<String, PeerId> parsed = new HashMap<>();
    Map<PeerId, JobId> youngest = new HashMap<>();
    reads
        .sql("SELECT requester, job" + ENTRIES + where + "ORDER BY job")
        .params(where.values())
        .query(
            row -> {
              youngest.put(
                  parsed.computeIfAbsent(row.getString(1), Columns::peer),
                  Columns.job(row.getBytes(2)));
            });
    return youngest;
  }

  WorkTotals totals() {
    WorkTotals totals = new WorkTotals();
    reads
        .sql(
            "SELECT role, peer, jobs, run_time, payload_bytes, result_bytes FROM ledger_totals"
                + " WHERE ledger = ?")
        .param(ledger)
        .query(
            row -> {
              WorkTotal total =
                  new WorkTotal(
                      Columns.peer(row.getString(2)),
                      row.getLong(3),
                      Duration.ofNanos(row.getLong(4)),
                      row.getLong(5),
                      row.getLong(6));
              totals.restore(WorkRole.valueOf(row.getString(1)), total);
            });
    reads
        .sql("SELECT requester, job FROM ledger_horizons WHERE ledger = ?")
        .param(ledger)
        .query(
            row -> {
              totals.dropped(Columns.peer(row.getString(1)), Columns.job(row.getBytes(2)));
            });
    return totals;
  }

  Optional<Long> lastSequence() {
    return first("SELECT sequence FROM ledger_entries WHERE ledger = ? ORDER BY 1 DESC", ledger);
  }

  Optional<Long> firstEnvelope() {
    return first("SELECT envelope FROM ledger_envelopes WHERE ledger = ? ORDER BY 1", ledger);
  }

  Optional<Long> envelopeOf(long sequence) {
    return first(
        "SELECT envelope FROM ledger_envelopes WHERE ledger = ? AND envelope <= ? ORDER BY 1 DESC",
        ledger,
        sequence);
  }

  Optional<Long> firstSince(Instant time) {
    return first(
        "SELECT envelope FROM ledger_envelopes WHERE ledger = ? AND received_at >= ?"
            + " ORDER BY received_at, envelope",
        ledger,
        Columns.nanos(time));
  }

  private Optional<Long> first(String query, Object... values) {
    return reads
        .sql(query + " LIMIT 1")
        .params(values)
        .query((row, _) -> row.getLong(1))
        .optional();
  }

  SortedMap<Long, Bytes> envelopes(long from, int countMax, int bytesMax) {
    SortedMap<Long, Bytes> found = new TreeMap<>();
    reads
        .sql(
            """
            WITH sizes AS (SELECT envelope, length(content) AS size FROM ledger_envelopes
                           WHERE ledger = ? AND envelope >= ? ORDER BY envelope LIMIT ?),
                 sums AS (SELECT envelope, sum(size) OVER (ORDER BY envelope) AS bytes FROM sizes)
            SELECT envelope, content FROM ledger_envelopes
            WHERE ledger = ? AND envelope IN (SELECT envelope FROM sums WHERE bytes <= ?)
            """)
        .params(ledger, from, countMax, ledger, bytesMax)
        .query(
            row -> {
              found.put(row.getLong(1), Bytes.wrap(row.getBytes(2)));
            });
    return found;
  }

  /** The outcomes that a requester stated first for these jobs. */
  List<LedgerEntry> find(PeerId requester, List<JobId> jobs) {
    WhereClause where =
        entries()
            .and(
                "job IN (?" + ", ?".repeat(jobs.size() - 1) + ")",
                jobs.stream().map(Columns::id).toArray())
            // With a plain column, SQLite would search the primary key, and so the whole ledger.
            .and("e.ledger || '' = ?", ledger)
            .and("requester = ? AND conflicting = 0", requester.toString());
    return read(where, "ORDER BY sequence");
  }

  /** One entry more than the page has room for, if there is one. */
  List<LedgerEntry> page(OutcomeQuery query) {
    WhereClause where =
        entries()
            .and("e.ledger = ? AND sequence < ?", ledger, query.before())
            .andIfPresent("status = ?", query.status(), Enum::name)
            .andIfPresent("requester = ?", query.requester(), PeerId::toString)
            .andIfPresent("worker = ?", query.worker(), PeerId::toString)
            .andIfPresent("type = ?", query.type(), type -> type.name())
            .andIfPresent("received_at >= ?", query.since(), Columns::nanos);
    return read(where, "ORDER BY sequence DESC LIMIT " + (query.limit() + 1));
  }

  private static WhereClause entries() {
    return new WhereClause().and("v.ledger = e.ledger AND v.envelope = e.envelope");
  }

  /** An entry without its outcome. */
  private record Row(long sequence, Instant at, long envelope, int place, boolean conflicting) {
    static Row of(ResultSet row, int number) throws SQLException {
      Instant at = Instant.ofEpochSecond(0, row.getLong(2));
      return new Row(row.getLong(1), at, row.getLong(3), row.getInt(4), row.getInt(5) == 1);
    }

    LedgerEntry in(List<Outcome> outcomes) {
      return new LedgerEntry(sequence, at, outcomes.get(place), envelope, place, conflicting);
    }
  }

  /** Decodes one envelope at a time. Entries whose envelope is damaged or gone are left out. */
  private List<LedgerEntry> read(WhereClause where, String order) {
    String columns = "SELECT sequence, received_at, e.envelope, place, conflicting";
    List<Row> rows =
        reads.sql(columns + ENTRIES + where + order).params(where.values()).query(Row::of).list();
    List<LedgerEntry> entries = new ArrayList<>(rows.size());
    long envelope = 0;
    List<Outcome> outcomes = List.of();
    for (Row row : rows) {
      if (row.envelope() != envelope) {
        envelope = row.envelope();
        outcomes = outcomes(envelope);
      }
      if (row.place() < outcomes.size()) {
        entries.add(row.in(outcomes));
      }
    }
    return entries;
  }

  private List<Outcome> outcomes(long envelope) {
    Bytes content = envelopes(envelope, 1, Integer.MAX_VALUE).get(envelope);
    try {
      return content == null ? List.of() : reader.read(content).outcomes();
    } catch (IOException unreadable) {
      LOG.debug("Envelope {} of the ledger cannot be decoded", envelope, unreadable);
      return List.of();
    }
  }
}
