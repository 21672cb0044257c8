package io.grapevine.storage.queue;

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
 * Accesses the table of requesters and their leases. A requester that registers gets a new epoch.
 * Its writes are committed only while that epoch is current, which a lock on its row guarantees.
 * Another requester that finds the lease expired first ends the epoch (fencing) and then claims
 * jobs.
 */
public final class Owners {
  private static final Duration MAX_SILENCE = Duration.ofDays(1);

  private final PeerId self;
  private final Database database;
  private final Statements sql;
  private final Duration lease;

  public Owners(PeerId self, Database database, Duration lease) {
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

  /**
   * Checks that the epoch is current. If so, a row lock keeps it current until this transaction
   * ends.
   */
  void hold(WriteBatch batch, long epoch, Runnable ifOver) throws SQLException {
    batch.defer(sql.get("hold").with("peer", self).with("epoch", epoch), ifOver);
  }

  /**
   * Blocks until every transaction that holds a lock on this epoch has finished. The server may
   * commit such a transaction even after its connection was closed.
   */
  void awaitEarlierTransactions(WriteBatch batch, long epoch) throws SQLException {
    batch.exists(sql.get("outwait").with("peer", self).with("epoch", epoch));
  }

  /** Whether another requester has unfinished jobs. */
  public boolean hasOthers(WriteBatch batch) throws SQLException {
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

  /**
   * Ends the epoch and the lease, so that other requesters can claim the unfinished jobs
   * immediately.
   */
  void release(WriteBatch batch, long epoch) throws SQLException {
    batch.add(sql.get("release").with("peer", self).with("epoch", epoch));
  }

  void recordNetwork(WriteBatch batch, List<String> keys) throws SQLException {
    batch.add(sql.get("record_network").with("network", String.join(" ", keys)).with("peer", self));
  }

  /**
   * Returns the live peers that share none of these network keys. Peers without any key count as
   * one network.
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

  /** Ends the epoch of another requester, unless it has renewed its lease in the meantime. */
  void endEpoch(WriteBatch batch, Gone gone) throws SQLException {
    batch.add(
        sql.get("fence")
            .with("peer", gone.peer())
            .with("epoch", gone.epoch())
            .with("lease_until", gone.leaseUntil()));
  }

  /**
   * Deletes requesters that have no unfinished jobs, and that have shut down or not renewed their
   * lease for a day. They are fenced first, so that they cannot store a job during the deletion.
   */
  void deleteOld(WriteBatch batch) throws SQLException {
    batch.execute(
        sql.get("fence_old").with("self", self).with("max_silence_millis", MAX_SILENCE.toMillis()));
    batch.execute(
        sql.get("delete_old")
            .with("self", self)
            .with("max_silence_millis", MAX_SILENCE.toMillis()));
  }

  /** Returns the other requesters that have unfinished jobs and an expired lease. */
  public List<Gone> gone(WriteBatch batch) throws SQLException {

    return batch.query(
        sql.get("gone").with("self", self),
        (row, _) ->
            new Gone(
                row.getString("peer"),
                row.getLong("epoch"),
                row.getLong("lease_until"),
                row.getInt("fenced") != 0));
  }

  /**
   * Whether a requester is fenced. If so, a row lock keeps it from registering again until this
   * transaction ends.
   */
  boolean isFenced(WriteBatch batch, String peer) throws SQLException {
    return batch.exists(sql.get("is_fenced").with("peer", peer));
  }

  /**
   * Another requester whose lease has expired.
   *
   * @param isFenced whether its epoch has already been ended
   */
  record Gone(String peer, long epoch, long leaseUntil, boolean isFenced) {}

  /**
   * Signals that another requester has ended this requester's epoch because its lease had expired.
   */
  static final class EpochOverException extends RuntimeException {

    EpochOverException() {
      super(
          "this requester did not renew its lease in time, and others may have taken over its"
              + " jobs");
    }
  }
}
