package io.grapevine.libp2p.host;

import java.io.IOException;

/** Serves the inbound streams of one protocol, each on its own virtual thread. */
@FunctionalInterface
public interface StreamHandler {
  /**
   * Serves one stream, and may block. The stream is closed gracefully when this method returns. If
   * it throws, the stream is reset and the failure is counted as {@link
   * HostRefusal#HANDLER_FAILED}.
   */
  void handle(Stream stream) throws IOException;
}
