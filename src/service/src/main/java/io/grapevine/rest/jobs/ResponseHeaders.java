package io.grapevine.rest.jobs;

import jakarta.servlet.http.HttpServletResponse;
import org.springframework.http.InvalidMediaTypeException;
import org.springframework.http.MediaType;

/** Headers for streams, and for content that comes from other peers. */
final class ResponseHeaders {
  private ResponseHeaders() {}

  /**
   * Tells browsers not to run scripts or sniff the content type. Content from a malicious peer
   * would otherwise have the same origin as this peer's web UI.
   */
  static void sandbox(HttpServletResponse response) {
    response.setHeader("Content-Security-Policy", "sandbox; default-src 'none'");
    response.setHeader("X-Content-Type-Options", "nosniff");
  }

  /** Tells proxies not to buffer or cache the response. */
  static void disableBuffering(HttpServletResponse response) {
    response.setHeader("Cache-Control", "no-store, no-transform");
    response.setHeader("X-Accel-Buffering", "no");
  }

  /**
   * Parses a worker's media type, and falls back on {@code application/octet-stream} if it is
   * malformed or a wildcard.
   */
  static MediaType contentType(String text) {
    try {
      MediaType type = MediaType.parseMediaType(text);
      return type.isConcrete() ? type : MediaType.APPLICATION_OCTET_STREAM;
    } catch (InvalidMediaTypeException malformed) {
      return MediaType.APPLICATION_OCTET_STREAM;
    }
  }
}
