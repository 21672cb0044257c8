package io.grapevine.storage.jobs;

import static io.grapevine.storage.jobs.JournalFailures.journalException;

import io.grapevine.coordination.HandOverStore;
import io.grapevine.coordination.JobJournal;
import io.grapevine.coordination.JournalException;
import io.grapevine.coordination.KeyClaim;
import io.grapevine.coordination.journal.EventCodec;
import io.grapevine.job.Bytes;
import io.grapevine.job.CallbackStatus;
import io.grapevine.job.Content;
import io.grapevine.job.Digest;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.limits.BoundedMap;
import io.grapevine.storage.sql.Columns;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.Dialect;
import io.grapevine.storage.sql.Write;
import io.grapevine.storage.sql.WriteBatch;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.springframework.jdbc.core.RowMapper;
import org.springframework.jdbc.core.simple.JdbcClient;

/**
 * The durable state of hand-overs, in which jobs move between two requesters that share no
 * database.
 *
 * <p>A job must never run at both, and must not be lost, whichever of them crashes. The protocol is
 * a two-phase commit in which the successor decides:
 *
 * <ol>
 *   <li>The sender prepares with {@link #send}: it records the transfer in {@code outgoing_jobs}
 *       and makes the successor the owner of its jobs. From then on the journal refuses their
 *       events, and a restart does not resume them.
 *   <li>The successor commits with {@link #accept}: it stores the jobs and the verdict "accepted"
 *       in one transaction.
 *   <li>The sender learns the verdict, and either deletes its copies with {@link #delivered} or
 *       resumes them with {@link #takeBack}.
 * </ol>
 *
 * <p>For example, the connection breaks while the jobs are on their way. The sender cannot know
 * whether they arrived, so it does not guess: it asks, also after a restart. The successor answers
 * in {@link #settle}. If it has no verdict yet, it stores "refused" at that moment, so the jobs are
 * rejected should they still arrive. A verdict never changes, and is kept for 90 days. As in any
 * two-phase commit, the price is that the jobs of an open transfer wait while the successor is
 * unreachable.
 *
 * <p>The class also answers the other queries that requesters have for each other, such as those
 * for the claims on idempotency keys. All its writes are fenced by the {@link Lease}.
 */
final class SqlHandOverStore implements HandOverStore {
  /**
   * A sender that asks even later is told "refused", but by then its jobs have normally expired.
   */
  private static final Duration VERDICTS_KEPT = Duration.ofDays(90);

  private static final String WHOLE = "(batch IS NULL OR batch = id)";

  private final PeerId self;
  private final Database database;
  private final JdbcClient reads;
  private final SqlJobJournal journal;
  private final JobTables tables;
  private final SqlCallbackOutbox callbacks;
  private final Lease lease;
  private final InstantSource clock;

  /** Jobs and batches that are being sent. The journal refuses late events and shares for them. */
  private final Set<JobId> outgoing = ConcurrentHashMap.newKeySet();

  /**
   * Batches that were handed over. The scheduler may have cut a share that must still be refused.
   */
  private final Set<JobId> delivered =
      Collections.synchronizedSet(Collections.newSetFromMap(new BoundedMap<>(10_000)));

  SqlHandOverStore(
      PeerId self,
      Database database,
      SqlJobJournal journal,
      JobTables tables,
      SqlCallbackOutbox callbacks,
      Lease lease,
      InstantSource clock) {
    this.self = self;
    this.database = database;
    this.reads = database.reads();
    this.journal = journal;
    this.tables = tables;
    this.callbacks = callbacks;
    this.lease = lease;
    this.clock = clock;
  }

  boolean isOutgoing(JobSpec job) {
    JobId batch = job.batch();
    return batch == null
        ? outgoing.contains(job.id())
        : outgoing.contains(batch) || delivered.contains(batch);
  }

  @Override
  public List<KeyClaim> claims(Digest tag) {
    return claimsWhere("tag = ? LIMIT 16", (Object) tag.toBytes());
  }

  @Override
  public Optional<KeyClaim> unwrittenClaim(Digest tag) {
    return journal.unwrittenClaim(tag);
  }

  @Override
  public List<KeyClaim> claims(Transfer transfer) {
    return claimsWhere(
        "tag IS NOT NULL AND job IN (SELECT job FROM outgoing_jobs WHERE transfer = ?)",
        transfer.id().toString());
  }

  @Override
  public List<KeyClaim> latestClaims(Instant since, int most) {
    byte[] oldest = Columns.id(JobId.at(since.toEpochMilli(), 0, 0));
    return claimsWhere("job > ? AND tag IS NOT NULL ORDER BY job DESC LIMIT ?", oldest, most)
        .reversed();
  }

  private List<KeyClaim> claimsWhere(String condition, Object... values) {
    return keys(condition, values).stream()
        .map(key -> Objects.requireNonNull(key.claim()))
        .toList();
  }

  private List<JobJournal.Key> keys(String condition, Object... values) {
    return query(
        "SELECT name, fingerprint, job, tag, seal FROM job_keys WHERE " + condition,
        (row, _) ->
            new JobJournal.Key(
                row.getString(1),
                Digest.ofDigest(row.getBytes(2)),
                row.getBytes(4) == null
                    ? null
                    : new KeyClaim(
                        Digest.ofDigest(row.getBytes(4)),
                        Columns.job(row.getBytes(3)),
                        Digest.ofDigest(row.getBytes(5)))),
        values);
  }

  @Override
  public Set<PeerId> sharers() {
    return database.dialect() == Dialect.SQLITE
        ? Set.of()
        : Set.copyOf(
            query(
                "SELECT peer FROM owners WHERE peer <> ?",
                (row, _) -> Columns.peer(row.getString(1)),
                self.toString()));
  }

  @Override
  public Set<PeerId> sharersWithoutLease() {
    Set<PeerId> peers = new HashSet<>(sharers());
    peers.removeAll(
        Set.copyOf(
            query(
                "SELECT peer FROM owners WHERE fenced = 0 AND lease_until >= "
                    + database.dialect().nowMillis(),
                (row, _) -> Columns.peer(row.getString(1)))));
    return peers;
  }

  @Override
  public List<KnownReplica> replicas() {
    return query(
        "SELECT peer, proofs, expires_at FROM replicas WHERE owner = ?",
        (row, _) ->
            new KnownReplica(
                Columns.peer(row.getString(1)),
                Arrays.stream(row.getString(2).split(" ", -1))
                    .map(Digest::new)
                    .collect(Collectors.toUnmodifiableSet()),
                Instant.ofEpochMilli(row.getLong(3))),
        self.toString());
  }

  @Override
  public void saveReplica(KnownReplica replica) {
    write(
        batch -> {
          batch.add(
              "INSERT INTO replicas (owner, peer, proofs, expires_at) VALUES (?, ?, ?, ?)"
                  + " ON CONFLICT (owner, peer) DO UPDATE"
                  + " SET proofs = excluded.proofs, expires_at = excluded.expires_at",
              self.toString(),
              replica.peer().toString(),
              replica.proofs().stream().map(Digest::hex).collect(Collectors.joining(" ")),
              replica.expires().toEpochMilli());
          // Peers that never came back to a shared database have left their rows.
          batch.add("DELETE FROM replicas WHERE expires_at < ?", clock.millis());
        });
  }

  @Override
  public void deleteReplica(PeerId peer) {
    write(
        batch ->
            batch.add(
                "DELETE FROM replicas WHERE owner = ? AND peer = ?",
                self.toString(),
                peer.toString()));
  }

  @Override
  public List<SizedJob> unfinished() {
    return sized("owner = ? AND outcome IS NULL AND " + WHOLE + " ORDER BY id", self.toString());
  }

  @Override
  public int unfinishedFrom(PeerId sender) {
    String condition = "owner = ? AND outcome IS NULL AND client LIKE ? AND " + WHOLE;
    return sized(condition, self.toString(), "%@" + sender).size();
  }

  @Override
  public List<SizedJob> finished(Instant since, int most) {
    return sized(
        "outcome IS NOT NULL AND finished_at > ? AND "
            + WHOLE
            + " ORDER BY finished_at DESC LIMIT ?",
        Columns.nanos(since),
        most);
  }

  @Override
  public List<SizedJob> withPendingCallbacks() {
    return sized("id IN " + SqlCallbackOutbox.PENDING_JOBS + " ORDER BY id");
  }

  @Override
  public List<SizedJob> shares(JobId batch) {
    return sized("batch = ? AND batch <> id ORDER BY id", (Object) Columns.id(batch));
  }

  private List<SizedJob> sized(String condition, Object... values) {
    return query(
        "SELECT id, content_size, batch, outcome FROM jobs WHERE " + condition,
        (row, _) ->
            new SizedJob(
                Columns.job(row.getBytes(1)),
                row.getLong(2),
                Arrays.equals(row.getBytes(1), row.getBytes(3)),
                row.getString(4) != null),
        values);
  }

  @Override
  public boolean has(JobId job) {
    return !sized("id = ?", (Object) Columns.id(job)).isEmpty();
  }

  @Override
  public Optional<WholeJob> read(JobId job) {
    try {
      List<JobEvent> history = JournalFailures.read(() -> tables.fullHistory(job));
      Content result =
          JournalFailures.read(() -> tables.content(job, JobTables.RESULT)).orElse(null);
      JobJournal.Key key =
          keys("job = ?", (Object) Columns.id(job)).stream().findFirst().orElse(null);
      CallbackStatus callback = callbacks.status(job).orElse(null);
      return history.isEmpty()
          ? Optional.empty()
          : Optional.of(new WholeJob(history, result, key, callback));
    } catch (DamagedJobException damaged) {
      return Optional.empty();
    }
  }

  @Override
  public void send(Transfer transfer) {
    // Entries that have passed this check are committed before the write below, or with it.
    outgoing.addAll(transfer.jobs());
    try {
      giveUp(transfer);
    } catch (JournalException unwritten) {
      // The transfer is never sent. If it was written after all, it is taken back.
      transfer.jobs().forEach(outgoing::remove);
      throw unwritten;
    }
    withShares(transfer).forEach(job -> journal.unload(job.id()));
  }

  private void giveUp(Transfer transfer) {
    write(
        batch -> {
          for (JobId job : transfer.jobs()) {
            batch.add(
                "INSERT INTO outgoing_jobs (job, sender, successor, transfer) VALUES (?, ?, ?, ?)"
                    + " ON CONFLICT DO NOTHING",
                Columns.id(job),
                self.toString(),
                transfer.successor().toString(),
                transfer.id().toString());
            move(batch, job, self, transfer.successor());
          }
        });
  }

  private static void move(WriteBatch batch, JobId job, PeerId from, PeerId to)
      throws SQLException {
    batch.add(
        "UPDATE jobs SET owner = ? WHERE (id = ? OR batch = ?) AND owner = ?",
        to.toString(),
        Columns.id(job),
        Columns.id(job),
        from.toString());
  }

  private List<SizedJob> withShares(Transfer transfer) {
    String ofTransfer = " IN (SELECT job FROM outgoing_jobs WHERE transfer = ?) ORDER BY id";
    List<SizedJob> jobs = new ArrayList<>(sized("id" + ofTransfer, transfer.id().toString()));
    jobs.addAll(
        sized(
            "batch IS NOT NULL AND batch <> id AND batch" + ofTransfer, transfer.id().toString()));
    return jobs;
  }

  @Override
  public List<Transfer> unsettled() {
    Map<String, Transfer> transfers = new LinkedHashMap<>();
    for (Transfer one :
        query(
            "SELECT transfer, successor, job FROM outgoing_jobs WHERE sender = ? ORDER BY job",
            (row, _) ->
                new Transfer(
                    UUID.fromString(row.getString(1)),
                    Columns.peer(row.getString(2)),
                    List.of(Columns.job(row.getBytes(3)))),
            self.toString())) {
      transfers
          .computeIfAbsent(
              one.id().toString(), _ -> new Transfer(one.id(), one.successor(), new ArrayList<>()))
          .jobs()
          .addAll(one.jobs());
    }
    return List.copyOf(transfers.values());
  }

  @Override
  public void delivered(Transfer transfer) {
    List<SizedJob> jobs = withShares(transfer);
    write(
        batch -> {
          for (SizedJob job : jobs) {
            JobTables.delete(batch, job.id());
          }
          settled(batch, transfer);
        });
    jobs.forEach(job -> journal.unload(job.id()));
    jobs.stream().filter(SizedJob::isBatch).forEach(batch -> delivered.add(batch.id()));
    transfer.jobs().forEach(outgoing::remove);
  }

  @Override
  public List<List<JobEvent>> takeBack(Transfer transfer) {
    List<SizedJob> jobs = withShares(transfer);
    write(
        batch -> {
          for (JobId job : transfer.jobs()) {
            move(batch, job, transfer.successor(), self);
          }
          settled(batch, transfer);
        });
    transfer.jobs().forEach(outgoing::remove);
    return load(jobs.stream().filter(job -> !job.isOver()).map(SizedJob::id).toList());
  }

  private static void settled(WriteBatch batch, Transfer transfer) throws SQLException {
    batch.add("DELETE FROM outgoing_jobs WHERE transfer = ?", transfer.id().toString());
  }

  private List<List<JobEvent>> load(List<JobId> jobs) {
    return JournalFailures.read(
        () -> jobs.stream().map(journal::load).filter(history -> !history.isEmpty()).toList());
  }

  @Override
  public List<List<JobEvent>> accept(PeerId sender, UUID transfer, List<WholeJob> jobs) {
    String id = sender + " " + transfer;
    if (verdict(id).isPresent()) {
      return List.of();
    }
    List<WholeJob> kept = jobs.stream().map(this::withParts).toList();
    long now = Columns.nanos(clock.instant());
    write(
        batch -> {
          batch.addRequired(
              "INSERT INTO transfers (id, accepted, decided_at) VALUES (?, 1, ?)"
                  + " ON CONFLICT (id) DO UPDATE SET accepted = 1 WHERE transfers.accepted = 1",
              () -> new JournalException("the transfer was refused before"),
              id,
              now);
          for (WholeJob job : kept) {
            insert(batch, job);
          }
        });
    jobs.forEach(job -> delivered.remove(job.spec().id()));
    callbacks.added();
    return load(jobs.stream().filter(job -> !job.isOver()).map(job -> job.spec().id()).toList());
  }

  /** Writes the parts of large contents, which would otherwise be read as a whole. */
  private WholeJob withParts(WholeJob job) {
    JobSpec spec = job.spec().withPayload(journal.keep(job.spec().payload()));
    Content result = job.result() == null ? null : journal.keep(job.result());
    return new WholeJob(JobEvent.withSpec(job.history(), spec), result, job.key(), job.callback());
  }

  private void insert(WriteBatch batch, WholeJob whole) throws SQLException {
    List<JobEvent> history = whole.history();
    JobEvent.Submitted first = JobEvent.submission(history);
    tables.insert(batch, first, first.spec().payload(), EventCodec.encode(first), null);
    for (int seq = 1; seq < history.size(); seq++) {
      JobTables.insertEvent(batch, first.job(), seq, EventCodec.encode(history.get(seq)));
    }
    long bytes = first.spec().payload().size();
    if (whole.result() != null) {
      tables.insertContent(batch, first.job(), JobTables.RESULT, whole.result());
      bytes += whole.result().size();
    }
    if (whole.key() != null) {
      JobTables.insertKeyIfFree(batch, first.job(), whole.key());
    }
    if (whole.callback() != null) {
      callbacks.insert(batch, first.spec(), whole.callback());
    }
    Job job = Job.of(history);
    tables.update(batch, Job.submitted(first), job, bytes);
    PeerId worker = job.worker();
    if (worker != null) {
      batch.add("UPDATE jobs SET worker = ? WHERE id = ?", worker.toString(), Columns.id(job.id()));
    }
  }

  @Override
  public boolean settle(PeerId sender, UUID transfer) {
    String id = sender + " " + transfer;
    if (verdict(id).isEmpty()) {
      Instant now = clock.instant();
      write(
          batch -> {
            batch.add(
                "INSERT INTO transfers (id, accepted, decided_at) VALUES (?, 0, ?) ON CONFLICT DO"
                    + " NOTHING",
                id,
                Columns.nanos(now));
            batch.add(
                "DELETE FROM transfers WHERE decided_at < ?",
                Columns.nanos(now.minus(VERDICTS_KEPT)));
          });
    }
    return verdict(id).orElseThrow(() -> new JournalException("the verdict on a transfer is gone"));
  }

  private Optional<Boolean> verdict(String id) {
    return query("SELECT accepted FROM transfers WHERE id = ?", (row, _) -> row.getInt(1) == 1, id)
        .stream()
        .findFirst();
  }

  @Override
  public List<Bytes> successors() {
    return query(
        "SELECT statement FROM hand_over_statements", (row, _) -> Bytes.wrap(row.getBytes(1)));
  }

  @Override
  public void changeSuccessors(List<Bytes> added, List<Bytes> removed) {
    write(
        batch -> {
          for (Bytes statement : added) {
            batch.add(
                "INSERT INTO hand_over_statements (statement) VALUES (?) ON CONFLICT DO NOTHING",
                (Object) statement.array());
          }
          for (Bytes statement : removed) {
            batch.add(
                "DELETE FROM hand_over_statements WHERE statement = ?", (Object) statement.array());
          }
        });
  }

  private <T> List<T> query(String sql, RowMapper<T> mapper, Object... values) {
    return JournalFailures.read(() -> reads.sql(sql).params(values).query(mapper).list());
  }

  private void write(Write write) {
    try {
      database
          .writer()
          .submit(
              batch -> {
                lease.fence(batch);
                write.addTo(batch);
              })
          .join();
    } catch (CompletionException failed) {
      throw new JournalException(String.valueOf(journalException(failed).getMessage()), failed);
    }
  }
}
