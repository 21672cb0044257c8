package io.grapevine.storage.maintenance;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The total size of the stored files, by client and state. A file counts once for each client that
 * uses it.
 */
public record FileAccounts(List<Account> all) {
  static final FileAccounts EMPTY = new FileAccounts(List.of());

  public record Account(String client, FileState state, long bytes) {
    public static Account of(ResultSet row, int number) throws SQLException {
      return new Account(row.getString("client"), FileState.of(row), row.getLong("bytes"));
    }
  }

  long bytes(Set<FileState> states) {
    return in(states).mapToLong(Account::bytes).sum();
  }

  public Map<String, Long> byClient(Set<FileState> states) {
    return in(states).collect(Collectors.toMap(Account::client, Account::bytes, Long::sum));
  }

  private Stream<Account> in(Set<FileState> states) {
    return all.stream().filter(it -> states.contains(it.state()));
  }

  /**
   * Returns the account to evict from next. Disposable files are evicted before all others. Within
   * that order, the client that uses the most space is chosen, and its dead jobs' payloads are
   * evicted last.
   *
   * @param states the file states to consider, of which at least one has files
   */
  Account nextToEvict(Set<FileState> states) {
    FileState lowest = in(states).map(Account::state).min(Comparator.naturalOrder()).orElseThrow();
    Set<FileState> first = FileState.DISPOSABLE.contains(lowest) ? Set.of(lowest) : states;
    String client =
        Collections.max(byClient(first).entrySet(), Map.Entry.comparingByValue()).getKey();
    return in(first)
        .filter(it -> it.client().equals(client))
        .min(Comparator.comparing(Account::state))
        .orElseThrow();
  }
}
