package io.grapevine.storage.jobs;

import io.grapevine.coordination.PeerNames;
import io.grapevine.coordination.PeerNames.Entry;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.storage.sql.Columns;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.StoreException;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import org.springframework.dao.DataAccessException;

/** The names of peers in SQL. Requesters on the same database share them. */
public final class SqlPeerNames implements PeerNames.Archive {
  private final Database database;

  public SqlPeerNames(Database database) {
    this.database = database;
  }

  /**
   * Reads the names.
   *
   * @throws StoreException if the database does not work
   */
  @Override
  public Map<PeerId, Entry> load() {
    SequencedMap<PeerId, Entry> names = new LinkedHashMap<>();
    try {
      database
          .reads()
          .sql(
              "SELECT peer, name, last_seen, departed FROM peer_names"
                  + " ORDER BY departed, last_seen DESC LIMIT ?")
          .param(2 * PeerNames.MAX_SIZE)
          .query(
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
    String sql = "SELECT name FROM peer_names WHERE peer = ?";
    try {
      return database.query(sql, (row, _) -> row.getString("name"), peer.toString()).optional();
    } catch (DataAccessException _) {
      return Optional.empty();
    }
  }

  @Override
  public void keep(PeerId peer, Entry entry) {
    write(
        "INSERT INTO peer_names (peer, name, last_seen, departed) VALUES (?, ?, ?, ?)"
            + " ON CONFLICT (peer) DO UPDATE SET name = excluded.name,"
            + " last_seen = excluded.last_seen, departed = excluded.departed",
        peer.toString(),
        entry.name(),
        entry.lastSeen() == null ? 0L : entry.lastSeen().toEpochMilli(),
        entry.hasDeparted() ? 1 : 0);
  }

  @Override
  public void remove(PeerId peer) {
    write("DELETE FROM peer_names WHERE peer = ?", peer.toString());
  }

  /** Writes in the background. A failure is harmless, because peers announce their names again. */
  private void write(String sql, Object... values) {
    var _ = database.writer().submit(rows -> rows.add(sql, values));
  }
}
