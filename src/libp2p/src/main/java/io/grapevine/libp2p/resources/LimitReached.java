package io.grapevine.libp2p.resources;

import org.jspecify.annotations.Nullable;

/**
 * Thrown when a resource limit is reached. A flood causes many of these exceptions, so they have no
 * stack trace and their message is built lazily.
 */
public final class LimitReached extends Exception {
  private final transient Limit limit;
  private final int count;
  private final transient @Nullable Object scope;

  LimitReached(Limit limit, int count, @Nullable Object scope) {
    super(null, null, false, false);
    this.limit = limit;
    this.count = count;
    this.scope = scope;
  }

  /** Returns the limit that was reached. */
  public Limit limit() {
    return limit;
  }

  /** One clause for the log, such as "8 inbound handshakes are running from 10.0.0.7". */
  @Override
  public String getMessage() {
    return limit.sentence(count, scope == null ? "" : scope.toString());
  }
}
