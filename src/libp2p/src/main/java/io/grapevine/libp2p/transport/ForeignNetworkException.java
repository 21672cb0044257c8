package io.grapevine.libp2p.transport;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** The other end does not have the key of this network, or has one while this end has none. */
public final class ForeignNetworkException extends IOException {

  ForeignNetworkException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }
}
