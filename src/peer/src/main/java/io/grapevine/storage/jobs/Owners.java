package io.grapevine.storage.jobs;

import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.storage.sql.Dialect;
import io.grapevine.storage.sql.WriteBatch;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.springframework.jdbc.core.simple.JdbcClient;

/**
 * The table of requesters and their leases. A requester that registers gets a new epoch. Its writes
 * are committed only while that epoch is current, which a lock on its row guarantees. Another
 * requester that finds the lease expired first ends the epoch (fencing) and then claims jobs.
 */
final class Owners {
  private static final Duration MAX_SILENCE = Duration.ofDays(1);

  private final PeerId self;
  private final Dialect dialect;
  private final Duration lease;

  Owners(PeerId self, Dialect dialect, Duration lease) {
    this.self = self;
    this.dialect = dialect;
    this.lease = lease;
  }

  /**
   * Begins an epoch.
   *
   * @param onlyIfOver whether to yield to another process that holds a valid lease under this
   *     identity
   * @return the new epoch, or 0 if the other process keeps its lease
   */
  long register(WriteBatch batch, boolean onlyIfOver) throws SQLException {
    String now = dialect.nowMillis();
    String sql =
        "INSERT INTO owners (peer, epoch, lease_until, fenced) VALUES (?, "
            + now
            + ", "
            + now
            + " + ?, 0) ON CONFLICT (peer) DO UPDATE SET epoch = CASE WHEN owners.epoch <"
            + " excluded.epoch THEN excluded.epoch ELSE owners.epoch + 1 END, lease_until ="
            + " excluded.lease_until, fenced = 0"
            + (onlyIfOver ? " WHERE owners.fenced = 1 OR owners.lease_until < " + now : "")
            + " RETURNING epoch";
    List<Long> epoch =
        batch.query(sql, (row, _) -> row.getLong("epoch"), self.toString(), lease.toMillis());
    return epoch.isEmpty() ? 0 : epoch.getFirst();
  }

  /** Checks that the epoch is current. If it is, it cannot end before this transaction ends. */
  void hold(WriteBatch batch, long epoch, Runnable ifOver) throws SQLException {
    batch.defer(
        "SELECT 1 FROM owners WHERE peer = ? AND epoch = ? AND fenced = 0"
            + dialect.rowLock(" FOR SHARE"),
        ifOver,
        self.toString(),
        epoch);
  }

  /**
   * Waits for the end of every transaction that holds our epoch. The server may commit one after
   * its connection was closed.
   */
  void outwait(WriteBatch batch, long epoch) throws SQLException {
    batch.exists(
        "SELECT 1 FROM owners WHERE peer = ? AND epoch = ?" + dialect.rowLock(" FOR UPDATE"),
        self.toString(),
        epoch);
  }

  /** Whether another requester has unfinished jobs. */
  boolean hasOthers(WriteBatch batch) throws SQLException {
    return batch.exists(
        "SELECT 1 FROM owners WHERE peer <> ?"
            + " AND EXISTS (SELECT 1 FROM jobs WHERE owner = peer AND outcome IS NULL)",
        self.toString());
  }

  void renew(WriteBatch batch, long epoch) throws SQLException {
    batch.addRequired(
        "UPDATE owners SET lease_until = "
            + dialect.nowMillis()
            + " + ? WHERE peer = ? AND epoch = ? AND fenced = 0",
        EpochOverException::new,
        lease.toMillis(),
        self.toString(),
        epoch);
  }

  /** Ends the epoch and the lease, so that others can claim the unfinished jobs at once. */
  void release(WriteBatch batch, long epoch) throws SQLException {
    batch.add(
        "UPDATE owners SET lease_until = 0, fenced = 1 WHERE peer = ? AND epoch = ?",
        self.toString(),
        epoch);
  }

  void recordNetwork(WriteBatch batch, List<String> keys) throws SQLException {
    batch.add(
        "UPDATE owners SET network = ? WHERE peer = ?", String.join(" ", keys), self.toString());
  }

  /**
   * The live peers that share none of these network keys. Peers without any key count as one
   * network.
   */
  List<String> inOtherNetworks(JdbcClient reads, List<String> keys) {
    List<String> own = keys.isEmpty() ? List.of("") : keys;
    return reads
        .sql(
            "SELECT peer, network FROM owners WHERE network IS NOT NULL AND lease_until > "
                + dialect.nowMillis())
        .query(
            (row, _) ->
                Map.entry(row.getString("peer"), List.of(row.getString("network").split(" ", -1))))
        .list()
        .stream()
        .filter(peer -> Collections.disjoint(own, peer.getValue()))
        .map(Map.Entry::getKey)
        .toList();
  }

  /** Ends the epoch of another requester, unless it renewed its lease since. */
  void fence(WriteBatch batch, Gone gone) throws SQLException {
    batch.add(
        "UPDATE owners SET epoch = epoch + 1, fenced = 1"
            + " WHERE peer = ? AND epoch = ? AND lease_until = ? AND fenced = 0",
        gone.peer(),
        gone.epoch(),
        gone.leaseUntil());
  }

  /**
   * Deletes the requesters without jobs that have stopped, or have been silent for a day. A silent
   * one is fenced first, so that it cannot store a job while it is deleted.
   */
  void deleteOld(WriteBatch batch) throws SQLException {
    String isOld =
        "peer <> ? AND lease_until < %s - %s"
            .formatted(dialect.nowMillis(), MAX_SILENCE.toMillis());
    batch.execute(
        "UPDATE owners SET epoch = epoch + 1, fenced = 1 WHERE fenced = 0 AND " + isOld,
        self.toString());
    batch.execute(
        "DELETE FROM owners WHERE fenced = 1 AND "
            + isOld
            + " AND (SELECT 1 FROM jobs WHERE owner = peer AND outcome IS NULL LIMIT 1) IS NULL",
        self.toString());
  }

  /** Other requesters whose lease has expired and that have unfinished jobs. */
  List<Gone> gone(WriteBatch batch) throws SQLException {

    String sql =
        "SELECT peer, epoch, lease_until, fenced FROM owners WHERE peer <> ? AND (fenced = 1 OR"
            + " lease_until < "
            + dialect.nowMillis()
            + ") AND EXISTS (SELECT 1 FROM jobs WHERE owner = peer AND outcome IS NULL)"
            + " ORDER BY peer";
    return batch.query(
        sql,
        (row, _) ->
            new Gone(
                row.getString("peer"),
                row.getLong("epoch"),
                row.getLong("lease_until"),
                row.getInt("fenced") != 0),
        self.toString());
  }

  /** Whether a requester is fenced. If it is, it cannot register before this transaction ends. */
  boolean isFenced(WriteBatch batch, String peer) throws SQLException {
    return batch.exists(
        "SELECT 1 FROM owners WHERE peer = ? AND fenced = 1" + dialect.rowLock(" FOR SHARE"), peer);
  }

  /**
   * Another requester whose lease has expired.
   *
   * @param isFenced whether its epoch was ended already
   */
  record Gone(String peer, long epoch, long leaseUntil, boolean isFenced) {}

  /** Another requester has ended our epoch, since our lease had expired. */
  static final class EpochOverException extends RuntimeException {

    EpochOverException() {
      super(
          "this requester did not renew its lease in time, and others may have taken over its"
              + " jobs");
    }
  }
}
