package io.grapevine.rest.access;

import io.grapevine.coordination.StoreAccessException;
import io.grapevine.job.data.Digest;
import io.grapevine.storage.sql.Columns;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.Dialect;
import io.grapevine.storage.sql.Statements;
import io.grapevine.storage.sql.StoreFailures;
import io.grapevine.storage.sql.Write;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Stores the login tokens of browsers. They are kept in the database, so that they work on all
 * requesters that share it. This class is thread-safe. Each method blocks on the database, and
 * throws a {@link StoreAccessException} if the access fails.
 */
public final class LoginStore {
  /**
   * The maximum number of tokens per client. Adding one more evicts the token that expires first.
   */
  public static final int MAX_PER_CLIENT = 256;

  /**
   * The stored form of a token.
   *
   * @param id the digest of the token
   * @param seal a digest that binds the token to the key that it was issued for
   * @param login the id of the token from which this one was derived, and which must still be
   *     valid; null if it was issued directly for a key
   */
  public record Token(
      Digest id, Digest seal, String client, @Nullable Digest login, Instant expiresAt) {}

  private static final Duration WRITE_LIMIT = Duration.ofSeconds(10);

  private final Database database;
  private final Statements sql;

  private LoginStore(Database database) {
    this.database = database;
    this.sql = database.statements(LoginStore.class, "logins.sql");
  }

  /**
   * Opens the store. On SQLite this deletes all tokens, because another program may have listened
   * on the port while the peer was down, and collected tokens from open browser tabs.
   */
  public static LoginStore open(Database database) {
    LoginStore logins = new LoginStore(database);
    if (database.dialect() == Dialect.SQLITE) {
      logins.write(
          batch ->
              batch.query(
                  database.sql("DELETE FROM ${schema}.login_tokens RETURNING id"), (_, _) -> true));
    }
    return logins;
  }

  /** Stores a new token. */
  public void add(Token token) {
    write(
        batch -> {
          batch.add(
              sql.get("insert")
                  .with("id", token.id().hex())
                  .with("seal", token.seal().hex())
                  .with("client", token.client())
                  .with("login", token.login() == null ? null : token.login().hex())
                  .with("expires_at", token.expiresAt()));
          batch.add(
              sql.get("delete_surplus")
                  .with("client", token.client())
                  .with("id", token.id().hex())
                  .with("limit", MAX_PER_CLIENT - 1));
        });
  }

  /** Finds a token, which may have expired. */
  public Optional<Token> find(Digest id) {
    return StoreFailures.read(
        () ->
            database
                .query(
                    sql.get("find").with("id", id.hex()),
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

  /** Removes a token. If several callers race, this returns true for exactly one of them. */
  public boolean remove(Digest id) {
    AtomicBoolean isRemoved = new AtomicBoolean();
    write(
        batch ->
            isRemoved.set(
                !batch.query(sql.get("delete").with("id", id.hex()), (_, _) -> true).isEmpty()));
    return isRemoved.get();
  }

  private void write(Write write) {
    StoreFailures.await(database.writer().submit(write), WRITE_LIMIT);
  }
}
