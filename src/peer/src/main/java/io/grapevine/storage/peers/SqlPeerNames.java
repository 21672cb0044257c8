package io.grapevine.storage.peers;

import io.grapevine.coordination.directory.PeerNames;
import io.grapevine.coordination.directory.PeerNames.Entry;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.storage.sql.Columns;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.Sql;
import io.grapevine.storage.sql.Statements;
import io.grapevine.storage.sql.StoreException;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import org.springframework.dao.DataAccessException;

/** Stores peer names in SQL. Requesters on the same database share them. */
public final class SqlPeerNames implements PeerNames.Archive {
  private final Database database;
  private final Statements sql;

  public SqlPeerNames(Database database) {
    this.database = database;
    this.sql = database.statements(SqlPeerNames.class, "names.sql");
  }

  /**
   * Reads the names.
   *
   * @throws StoreException if the database is unavailable
   */
  @Override
  public Map<PeerId, Entry> load() {
    SequencedMap<PeerId, Entry> names = new LinkedHashMap<>();
    try {
      database.forEachRow(
          sql.get("load").with("limit", 2 * PeerNames.MAX_SIZE),
          row -> {
            long millis = row.getLong("last_seen");
            Instant seen = millis == 0 ? null : Instant.ofEpochMilli(millis);
            names.putFirst(
                Columns.peer(row, "peer"),
                new Entry(row.getString("name"), seen, row.getBoolean("departed")));
          });
      return names;
    } catch (DataAccessException broken) {
      throw new StoreException(
          "The names of the peers cannot be read: " + broken.getMessage(), broken);
    }
  }

  @Override
  public Optional<String> find(PeerId peer) {
    try {
      return database
          .query(sql.get("find").with("peer", peer), (row, _) -> row.getString("name"))
          .optional();
    } catch (DataAccessException _) {
      return Optional.empty();
    }
  }

  @Override
  public void keep(PeerId peer, Entry entry) {
    write(
        sql.get("keep")
            .with("peer", peer)
            .with("name", entry.name())
            .with("last_seen", entry.lastSeen() == null ? 0L : entry.lastSeen().toEpochMilli())
            .with("departed", entry.hasDeparted()));
  }

  @Override
  public Map<PeerId, String> loadPools() {
    SequencedMap<PeerId, String> pools = new LinkedHashMap<>();
    try {
      database.forEachRow(
          sql.get("load_pools").with("limit", PeerNames.MAX_SIZE),
          row -> pools.putFirst(Columns.peer(row, "peer"), row.getString("pool")));
      return pools;
    } catch (DataAccessException broken) {
      throw new StoreException(
          "The pools of the peers cannot be read: " + broken.getMessage(), broken);
    }
  }

  @Override
  public void keepPool(PeerId peer, String pool) {
    write(sql.get("keep_pool").with("peer", peer).with("pool", pool));
  }

  @Override
  public void remove(PeerId peer) {
    write(sql.get("remove").with("peer", peer));
  }

  /** Writes in the background. A failure is harmless, because peers announce their names again. */
  private void write(Sql change) {
    var _ = database.writer().submit(rows -> rows.add(change));
  }
}
