package io.grapevine.worker;

import io.grapevine.job.Client;
import io.grapevine.libp2p.peer.PeerId;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * A peer that may send work to this one.
 *
 * @param client the only client of that peer that may send work; null for all its clients
 */
public record AllowedRequester(PeerId peer, @Nullable String client) {
  /**
   * Parses {@code PEER-ID} or {@code client@PEER-ID}. Machine names are not accepted, since they
   * are not authenticated.
   *
   * @throws IOException if the string is in neither form
   */
  public static AllowedRequester parse(String text) throws IOException {
    int at = text.lastIndexOf('@');
    String client = at < 0 ? null : text.substring(0, at);
    if (client != null && !Client.isName(client)) {
      throw new IOException("expected a valid client name before the @");
    }
    return new AllowedRequester(PeerId.parse(text.substring(at + 1)), client);
  }
}
