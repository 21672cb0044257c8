package io.grapevine.rest.access;

import io.grapevine.coordination.StoreAccessException;
import io.grapevine.job.data.Digest;
import io.grapevine.storage.jobs.StoreFailures;
import io.grapevine.storage.sql.Columns;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.Dialect;
import io.grapevine.storage.sql.Write;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * The tokens with which browsers are logged in. They are in the store, so that they work at all
 * requesters that share it. Safe for use by many threads. Each method waits for the store, and
 * throws a {@link StoreAccessException} if that does not work.
 */
public final class LoginStore {
  /**
   * The maximum number of tokens per client. Adding one more evicts the token that expires first.
   */
  public static final int MAX_PER_CLIENT = 256;

  /**
   * What is kept of a token.
   *
   * @param id the digest of the token
   * @param seal ties the token to the key that it stands for
   * @param login the id of the token from which it was derived, and with which it ends; null if it
   *     was issued for a key
   */
  public record Token(
      Digest id, Digest seal, String client, @Nullable Digest login, Instant expiresAt) {}

  private static final Duration WRITE_LIMIT = Duration.ofSeconds(10);

  private final Database database;

  private LoginStore(Database database) {
    this.database = database;
  }

  /**
   * Opens the table. On SQLite this deletes all tokens, because another program may have taken the
   * port while the peer was off, and collected tokens from open browser tabs.
   */
  public static LoginStore open(Database database) {
    LoginStore logins = new LoginStore(database);
    if (database.dialect() == Dialect.SQLITE) {
      logins.write(batch -> batch.query("DELETE FROM login_tokens RETURNING id", (_, _) -> true));
    }
    return logins;
  }

  /** Stores a new token. */
  public void add(Token token) {
    write(
        batch -> {
          batch.add(
              "INSERT INTO login_tokens (id, seal, client, login, expires_at) VALUES (?, ?, ?, ?,"
                  + " ?) ON CONFLICT DO NOTHING",
              token.id().hex(),
              token.seal().hex(),
              token.client(),
              token.login() == null ? null : token.login().hex(),
              Columns.nanos(token.expiresAt()));
          batch.add(
              "DELETE FROM login_tokens WHERE client = ? AND id <> ? AND id NOT IN (SELECT id FROM"
                  + " login_tokens WHERE client = ? AND id <> ? ORDER BY expires_at DESC LIMIT ?)",
              token.client(),
              token.id().hex(),
              token.client(),
              token.id().hex(),
              MAX_PER_CLIENT - 1);
        });
  }

  /** Finds a token, which may have expired. */
  public Optional<Token> find(Digest id) {
    return StoreFailures.read(
        () ->
            database
                .reads()
                .sql("SELECT seal, client, login, expires_at FROM login_tokens WHERE id = ?")
                .param(id.hex())
                .query(
                    (row, _) ->
                        new Token(
                            id,
                            new Digest(row.getString("seal")),
                            row.getString("client"),
                            row.getString("login") == null
                                ? null
                                : new Digest(row.getString("login")),
                            Columns.instant(row, "expires_at")))
                .optional());
  }

  /** Removes a token. Of several callers that race, exactly one gets true. */
  public boolean remove(Digest id) {
    AtomicBoolean isRemoved = new AtomicBoolean();
    String sql = "DELETE FROM login_tokens WHERE id = ? RETURNING id";
    write(batch -> isRemoved.set(!batch.query(sql, (_, _) -> true, id.hex()).isEmpty()));
    return isRemoved.get();
  }

  private void write(Write write) {
    StoreFailures.await(database.writer().submit(write), WRITE_LIMIT);
  }
}
