package io.grapevine.rest.server;

import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.Environment;

/**
 * Computes the maximum number of concurrent connections per port. Tomcat's default of 8192 would
 * need more than a gigabyte of heap, so clients that retry against a slow peer could make it run
 * out of memory. Connections above the limit wait in the socket's backlog.
 */
final class ConnectionLimit {
  /**
   * The size of Tomcat's buffers for one open request in bytes, as measured with a heap histogram:
   * 132 KiB, and the 32 KiB of {@code server.max-http-request-header-size}.
   */
  private static final int REQUEST_BYTES = 164 << 10;

  private static final int MIN_LIMIT = 64;
  private static final int MAX_LIMIT = 8192;

  private ConnectionLimit() {}

  /**
   * Returns {@code server.tomcat.max-connections} if it is set, or else the number of open requests
   * that fit in a quarter of the heap.
   */
  static int of(Environment settings, long heapBytes) {
    return Binder.get(settings)
        .bind("server.tomcat.max-connections", Integer.class)
        .orElseGet(() -> Math.clamp(heapBytes / 4 / REQUEST_BYTES, MIN_LIMIT, MAX_LIMIT));
  }
}
