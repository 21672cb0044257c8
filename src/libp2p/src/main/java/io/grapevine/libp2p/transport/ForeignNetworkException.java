package io.grapevine.libp2p.transport;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Thrown when the remote has a different network key, or only one side has a key. */
public final class ForeignNetworkException extends IOException {

  ForeignNetworkException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }
}
