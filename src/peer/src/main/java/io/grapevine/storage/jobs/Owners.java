package io.grapevine.storage.jobs;

import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.Sql;
import io.grapevine.storage.sql.Statements;
import io.grapevine.storage.sql.WriteBatch;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;

/**
 * The table of requesters and their leases. A requester that registers gets a new epoch. Its writes
 * are committed only while that epoch is current, which a lock on its row guarantees. Another
 * requester that finds the lease expired first ends the epoch (fencing) and then claims jobs.
 */
final class Owners {
  private static final Duration MAX_SILENCE = Duration.ofDays(1);

  private final PeerId self;
  private final Database database;
  private final Statements sql;
  private final Duration lease;

  Owners(PeerId self, Database database, Duration lease) {
    this.self = self;
    this.database = database;
    this.sql = database.statements(Owners.class, "owners.sql");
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
    Sql register =
        sql.get(onlyIfOver ? "register_if_over" : "register")
            .with("peer", self)
            .with("lease_millis", lease.toMillis());
    List<Long> epoch = batch.query(register, (row, _) -> row.getLong("epoch"));
    return epoch.isEmpty() ? 0 : epoch.getFirst();
  }

  /** Checks that the epoch is current. If it is, it cannot end before this transaction ends. */
  void hold(WriteBatch batch, long epoch, Runnable ifOver) throws SQLException {
    batch.defer(sql.get("hold").with("peer", self).with("epoch", epoch), ifOver);
  }

  /**
   * Waits for the end of every transaction that holds our epoch. The server may commit one after
   * its connection was closed.
   */
  void outwait(WriteBatch batch, long epoch) throws SQLException {
    batch.exists(sql.get("outwait").with("peer", self).with("epoch", epoch));
  }

  /** Whether another requester has unfinished jobs. */
  boolean hasOthers(WriteBatch batch) throws SQLException {
    return batch.exists(sql.get("has_others").with("self", self));
  }

  void renew(WriteBatch batch, long epoch) throws SQLException {
    batch.addRequired(
        sql.get("renew")
            .with("lease_millis", lease.toMillis())
            .with("peer", self)
            .with("epoch", epoch),
        EpochOverException::new);
  }

  /** Ends the epoch and the lease, so that others can claim the unfinished jobs at once. */
  void release(WriteBatch batch, long epoch) throws SQLException {
    batch.add(sql.get("release").with("peer", self).with("epoch", epoch));
  }

  void recordNetwork(WriteBatch batch, List<String> keys) throws SQLException {
    batch.add(sql.get("record_network").with("network", String.join(" ", keys)).with("peer", self));
  }

  /**
   * The live peers that share none of these network keys. Peers without any key count as one
   * network.
   */
  List<String> inOtherNetworks(List<String> keys) {
    List<String> own = keys.isEmpty() ? List.of("") : keys;
    return database
        .query(
            sql.get("networks"),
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
        sql.get("fence")
            .with("peer", gone.peer())
            .with("epoch", gone.epoch())
            .with("lease_until", gone.leaseUntil()));
  }

  /**
   * Deletes the requesters without jobs that have stopped, or have been silent for a day. A silent
   * one is fenced first, so that it cannot store a job while it is deleted.
   */
  void deleteOld(WriteBatch batch) throws SQLException {
    batch.execute(
        sql.get("fence_old").with("self", self).with("max_silence_millis", MAX_SILENCE.toMillis()));
    batch.execute(
        sql.get("delete_old")
            .with("self", self)
            .with("max_silence_millis", MAX_SILENCE.toMillis()));
  }

  /** Other requesters whose lease has expired and that have unfinished jobs. */
  List<Gone> gone(WriteBatch batch) throws SQLException {

    return batch.query(
        sql.get("gone").with("self", self),
        (row, _) ->
            new Gone(
                row.getString("peer"),
                row.getLong("epoch"),
                row.getLong("lease_until"),
                row.getInt("fenced") != 0));
  }

  /** Whether a requester is fenced. If it is, it cannot register before this transaction ends. */
  boolean isFenced(WriteBatch batch, String peer) throws SQLException {
    return batch.exists(sql.get("is_fenced").with("peer", peer));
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
