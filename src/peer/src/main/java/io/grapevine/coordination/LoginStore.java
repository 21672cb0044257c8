package io.grapevine.coordination;

import io.grapevine.job.data.Digest;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Port: the tokens with which browsers are logged in. They are in the store, so that they work at
 * all requesters that share it. Safe for use by many threads. Each method waits for the store, and
 * throws a {@link JournalException} if that does not work.
 */
public interface LoginStore {
  /**
   * The maximum number of tokens per client. Adding one more evicts the token that expires first.
   */
  int PER_CLIENT_MAX = 256;

  /**
   * What is kept of a token.
   *
   * @param id the digest of the token
   * @param seal ties the token to the key that it stands for
   * @param login the id of the token from which it was derived, and with which it ends; null if it
   *     was issued for a key
   */
  record Token(Digest id, Digest seal, String client, @Nullable Digest login, Instant expiresAt) {}

  /** Stores a new token. */
  void add(Token token);

  /** Finds a token, which may have expired. */
  Optional<Token> find(Digest id);

  /** Removes a token. Of several callers that race, exactly one gets true. */
  boolean remove(Digest id);
}
