package io.grapevine.storage.sql;

import io.grapevine.coordination.StoreTrouble;
import java.net.UnknownHostException;
import org.jspecify.annotations.Nullable;

/** The store failed. The message is a sentence for an operator. */
public final class StoreException extends RuntimeException {
  private static final int REASON_MAX = 300;

  private final StoreTrouble trouble;

  public StoreException(StoreTrouble trouble, String message, @Nullable Throwable cause) {
    super(message, cause);
    this.trouble = trouble;
  }

  public StoreException(String message, Throwable cause) {
    this(StoreTrouble.UNAVAILABLE, message, cause);
  }

  public StoreException(String message) {
    this(StoreTrouble.UNAVAILABLE, message, null);
  }

  /** What clients are told. */
  public StoreTrouble trouble() {
    return trouble;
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
    String reason = String.valueOf(cause.getMessage()).strip().replaceAll("\\s+", " ");
    if (cause instanceof UnknownHostException) {
      // This exception's message is only the host name.
      reason = "there is no host " + reason;
    }
    if (reason.length() > REASON_MAX) {
      return reason.substring(0, REASON_MAX) + "…";
    }
    return reason.endsWith(".") ? reason : reason + ".";
  }
}
