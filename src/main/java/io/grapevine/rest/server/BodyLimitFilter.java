package io.grapevine.rest.server;

import io.grapevine.job.Bytes;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import io.grapevine.rest.problem.ProblemWriter;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ReadListener;
import jakarta.servlet.ServletException;
import jakarta.servlet.ServletInputStream;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletRequestWrapper;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collections;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.springframework.http.HttpHeaders;
import org.springframework.util.unit.DataSize;
import org.springframework.web.filter.OncePerRequestFilter;

/**
 * Refuses bodies over a limit: by their declared length before anything is read, and chunked ones
 * when they pass the limit. The bodies of all requests together have a limit too, since many
 * clients could otherwise do what one may not. Compressed bodies can hide any size and are refused.
 * The body of a job may have any size, since only its beginning stays on the heap.
 */
final class BodyLimitFilter extends OncePerRequestFilter {
  private static final Duration RETRY_AFTER = Duration.ofSeconds(1);

  private static final Set<String> SPOOLED = Set.of("/api/v1/jobs", "/api/v1/jobs/live");

  private final long each;
  private final long together;
  private final AtomicLong inMemory = new AtomicLong();

  /**
   * @param each largest body
   * @param together largest sum of the bodies of all requests that are being answered
   */
  BodyLimitFilter(DataSize each, DataSize together) {
    this.each = each.toBytes();
    this.together = together.toBytes();
  }

  /** These bodies go to the disk as they come. */
  @Override
  protected boolean shouldNotFilter(HttpServletRequest request) {
    String path = request.getServletPath();
    return (path.equals("/api/v1/blocks") || path.equals("/api/v1/trees")) && !isEncoded(request);
  }

  @Override
  protected void doFilterInternal(
      HttpServletRequest request, HttpServletResponse response, FilterChain chain)
      throws ServletException, IOException {
    boolean isSpooled = SPOOLED.contains(request.getServletPath());
    if (!isSpooled && request.getContentLengthLong() > each) {
      ProblemWriter.write(request, response, tooLarge());
      return;
    }
    if (isEncoded(request)) {
      response.setHeader(HttpHeaders.ACCEPT_ENCODING, "identity");
      ProblemWriter.write(
          request,
          response,
          ProblemException.of(
              ProblemType.UNSUPPORTED_MEDIA_TYPE,
              "The body has a Content-Encoding. Send it uncompressed, without that header."));
      return;
    }
    LimitedRequest limited = new LimitedRequest(request, isSpooled);
    try {
      chain.doFilter(limited, response);
    } finally {
      inMemory.addAndGet(-limited.read);
    }
  }

  /** A header without a body does no harm. */
  private static boolean isEncoded(HttpServletRequest request) {
    boolean hasBody =
        request.getContentLengthLong() > 0
            || request.getHeader(HttpHeaders.TRANSFER_ENCODING) != null;
    return hasBody
        && Collections.list(request.getHeaders(HttpHeaders.CONTENT_ENCODING)).stream()
            .flatMap(codings -> Arrays.stream(codings.split(",", -1)))
            .map(String::trim)
            .anyMatch(coding -> !coding.isEmpty() && !coding.equalsIgnoreCase("identity"));
  }

  private ProblemException tooLarge() {
    return ProblemException.of(
        ProblemType.CONTENT_TOO_LARGE,
        "The body is larger than " + each + " bytes, the limit of this peer.");
  }

  /** A request whose body ends with a problem when it passes a limit. */
  private final class LimitedRequest extends HttpServletRequestWrapper {
    private final boolean isSpooled;
    private long read;

    LimitedRequest(HttpServletRequest request, boolean isSpooled) {
      super(request);
      this.isSpooled = isSpooled;
    }

    private void count(int arrived) {
      long more = isSpooled ? Math.min(arrived, Bytes.PIECE_MAX - read) : arrived;
      if (!isSpooled && read + more > each) {
        throw tooLarge();
      }
      if (inMemory.addAndGet(more) > together) {
        inMemory.addAndGet(-more);
        throw ProblemException.temporary(
            ProblemType.OVERLOADED,
            "This peer has no memory for more request bodies. Retry later or use another peer.",
            RETRY_AFTER);
      }
      read += more;
    }

    @Override
    public ServletInputStream getInputStream() throws IOException {
      ServletInputStream source = super.getInputStream();
      return new ServletInputStream() {
        @Override
        public int read() throws IOException {
          int next = source.read();
          if (next >= 0) {
            count(1);
          }
          return next;
        }

        @Override
        public int read(byte[] target, int offset, int length) throws IOException {
          int size = source.read(target, offset, length);
          if (size > 0) {
            count(size);
          }
          return size;
        }

        @Override
        public boolean isFinished() {
          return source.isFinished();
        }

        @Override
        public boolean isReady() {
          return source.isReady();
        }

        @Override
        public void setReadListener(ReadListener listener) {
          source.setReadListener(listener);
        }
      };
    }
  }
}
