package io.grapevine.storage.sql;

import io.grapevine.coordination.StoreFault;
import java.net.UnknownHostException;
import java.sql.SQLException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Signals a storage failure. The message is intended for operators. */
public final class StoreException extends RuntimeException {
  private static final int MAX_REASON = 300;

  private final StoreFault fault;

  public StoreException(StoreFault fault, String message, @Nullable Throwable cause) {
    super(message, cause);
    this.fault = fault;
  }

  public StoreException(String message, Throwable cause) {
    this(StoreFault.UNAVAILABLE, message, cause);
  }

  public StoreException(String message) {
    this(StoreFault.UNAVAILABLE, message, null);
  }

  /** Returns the fault that is reported to clients. */
  public StoreFault fault() {
    return fault;
  }

  /**
   * Maps an error from either JDBC driver to the fault that is reported to clients. It compares
   * class names, because the SQLite driver may not be on the class path.
   */
  public static StoreFault faultOf(Throwable error) {
    return error instanceof SQLException failure
            && failure.getClass().getName().startsWith("org.sqlite.")
        ? Dialect.SQLITE.forClients(failure)
        : StoreFault.UNAVAILABLE;
  }

  /**
   * Returns the root cause's message on one line. The wrapping exceptions only repeat the SQL
   * statement.
   */
  public static String reason(Throwable failure) {
    Throwable cause = failure;
    for (Throwable next = cause.getCause(); next != null; next = cause.getCause()) {
      cause = next;
    }
    String message = Objects.requireNonNullElse(cause.getMessage(), cause.toString());
    String reason = message.strip().replaceAll("\\s+", " ");
    if (cause instanceof UnknownHostException) {
      // This exception's message is only the host name.
      reason = "unknown host " + reason;
    }
    if (reason.length() > MAX_REASON) {
      return reason.substring(0, MAX_REASON) + "…";
    }
    return reason.endsWith(".") ? reason : reason + ".";
  }

  /**
   * Returns whether the server is unreachable, starting up or busy, so that a later retry may
   * succeed.
   */
  public boolean isTransient() {
    return hasState("0800[136]|57P0[123]|53300|55P03|40...");
  }

  /** Whether the server rejected the write because of its data, so that a retry would fail too. */
  public boolean isRejection() {
    return hasState("(22|23|54|P0)...");
  }

  private boolean hasState(String pattern) {
    return getCause() instanceof SQLException cause
        && String.valueOf(cause.getSQLState()).matches(pattern);
  }
}
