package io.grapevine.storage.peers;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.storage.sql.Columns;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.Sql;
import io.grapevine.storage.sql.Statements;
import io.grapevine.storage.sql.StoreFailures;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.springframework.jdbc.core.RowMapper;

/**
 * Stores an application's network keys and its peers' addresses, so that peers on the same store
 * find each other without configuration. Storing the keys adds little risk, because read access to
 * the store already exposes all jobs.
 *
 * <p>All methods block, and throw a {@link io.grapevine.coordination.StoreAccessException} if the
 * store is unavailable.
 */
public final class StoreNetwork {
  private static final Duration WRITE_TIMEOUT = Duration.ofSeconds(30);

  private final Database database;
  private final Statements sql;

  public StoreNetwork(Database database) {
    this.database = database;
    this.sql = database.statements(StoreNetwork.class, "network.sql");
  }

  /** A random UUID that identifies this store. */
  public String storeId() {
    return putIfAbsent("id", UUID.randomUUID().toString());
  }

  /**
   * Publishes the addresses of a peer that has opened its store, and returns those of the other
   * live peers. If two peers start concurrently, at least one sees the other.
   */
  public Map<PeerId, List<Multiaddr>> exchangeAddresses(PeerId self, List<Multiaddr> addresses) {
    String own = addresses.stream().map(Multiaddr::toString).collect(Collectors.joining(" "));
    write(sql.get("record_addresses").with("addresses", own).with("peer", self));
    RowMapper<Map.Entry<PeerId, List<Multiaddr>>> mapper =
        (row, _) -> Map.entry(Columns.peer(row, "peer"), parse(row.getString("addresses")));
    return select(sql.get("addresses_of_others").with("self", self), mapper)
        .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
  }

  /** Returns the peers that currently hold a lease on this store. */
  public List<PeerId> livingPeers() {
    return ofLiving("peer").flatMap(id -> PeerId.ofText(id).stream()).toList();
  }

  /**
   * Records the schedules that a peer's code declares. They apply as long as that peer holds its
   * lease.
   */
  public void declare(PeerId self, Collection<Declaration> schedules) {
    write(
        sql.get("record_schedules")
            .with(
                "schedules",
                schedules.stream().map(Declaration::toWord).collect(Collectors.joining(" ")))
            .with("peer", self));
  }

  /** Returns the schedules that the live peers declare. */
  public List<Declaration> declarations() {
    return ofLiving("schedules").flatMap(Declaration::parse).toList();
  }

  /** A scheduled method, with the name of its application, and its recurrence as text. */
  public record Declaration(String name, String application, String times) {
    String toWord() {
      return Stream.of(name, application, times)
          .map(it -> URLEncoder.encode(it, UTF_8))
          .collect(Collectors.joining("/"));
    }

    static Stream<Declaration> parse(String word) {
      List<String> parts =
          Stream.of(word.split("/", -1)).map(it -> URLDecoder.decode(it, UTF_8)).toList();
      return parts.size() == 3
          ? Stream.of(new Declaration(parts.get(0), parts.get(1), parts.get(2)))
          : Stream.empty();
    }
  }

  private Stream<String> ofLiving(String column) {
    String query =
        "SELECT %s FROM ${schema}.owners WHERE %<s <> '' AND lease_until > ${nowMillis}"
            .formatted(column);
    return select(database.sql(query), (row, _) -> row.getString(1).split(" ", -1))
        .flatMap(Stream::of);
  }

  /**
   * Returns the database schema of the first application that used this store. If none is recorded
   * yet, {@code own} is recorded and returned.
   */
  public String applicationSchema(String own) {
    return putIfAbsent("application schema", own);
  }

  private static List<Multiaddr> parse(String addresses) throws SQLException {
    List<Multiaddr> parsed = new ArrayList<>();
    try {
      for (String address : addresses.split(" ", -1)) {
        parsed.add(Multiaddr.parse(address));
      }
    } catch (MalformedException damaged) {
      throw new SQLException("the addresses of a peer are damaged", damaged);
    }
    return parsed;
  }

  /**
   * Performs a compare-and-set on a shared property. Returns whether the property now has the new
   * value.
   */
  public boolean replace(String name, String expected, String value) {
    Sql replace =
        sql.get("replace_fact").with("value", value).with("name", name).with("expected", expected);
    return database.call(batch -> batch.execute(replace)) > 0;
  }

  /** Stores a shared property unless it already exists, and returns the stored value. */
  public String putIfAbsent(String name, String value) {
    if (get(name).isEmpty()) {
      write(sql.get("insert_fact").with("name", name).with("value", value));
    }
    return get(name).orElseThrow();
  }

  /** Reads a property that all peers on this store share. */
  public Optional<String> get(String name) {
    return select(sql.get("find_fact").with("name", name), (row, _) -> row.getString("value"))
        .findFirst();
  }

  /**
   * Returns the values of the shared properties whose names start with the prefix, which must not
   * contain LIKE wildcards.
   */
  public List<String> allWithPrefix(String prefix) {
    return select(
            sql.get("find_facts").with("pattern", prefix + "%"), (row, _) -> row.getString("value"))
        .toList();
  }

  private <T> Stream<T> select(Sql statement, RowMapper<T> mapper) {
    return database.list(statement, mapper).stream();
  }

  private void write(Sql statement) {
    StoreFailures.await(database.writer().submit(batch -> batch.add(statement)), WRITE_TIMEOUT);
  }
}
