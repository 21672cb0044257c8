package io.grapevine.rest.server;

import io.grapevine.job.ListTypes;
import io.grapevine.job.data.Bytes;
import io.grapevine.rest.ClientMemory;
import io.grapevine.rest.access.Access;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import io.grapevine.rest.problem.ProblemWriter;
import io.grapevine.work.http.FormReader;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ReadListener;
import jakarta.servlet.ServletException;
import jakarta.servlet.ServletInputStream;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletRequestWrapper;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.util.Arrays;
import java.util.Collections;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpHeaders;
import org.springframework.web.filter.OncePerRequestFilter;

/**
 * Rejects oversized request bodies, either up front by their {@code Content-Length}, or, if they
 * are chunked, once they exceed the limit. All bodies share a memory budget, of which each client
 * gets a share. Compressed bodies are rejected, since their real size is unknown. Job submissions
 * and file uploads have no size limit here, because they are spooled to disk.
 */
final class BodyLimitFilter extends OncePerRequestFilter {
  private static final Pattern SPOOLED =
      Pattern.compile("/api/v1/(jobs|queues/[^/]+/jobs|files/[0-9a-f]{64})");

  private final ClientMemory budget;

  BodyLimitFilter(ClientMemory budget) {
    this.budget = budget;
  }

  @Override
  protected void doFilterInternal(
      HttpServletRequest request, HttpServletResponse response, FilterChain chain)
      throws ServletException, IOException {
    String type = String.valueOf(request.getContentType());
    boolean isSpooled =
        SPOOLED.matcher(request.getServletPath()).matches()
            || (request.getServletPath().equals("/api/v1/batches")
                && (ListTypes.isChildren(type) || FormReader.isForm(type)));
    if (!isSpooled && request.getContentLengthLong() > Bytes.MAX_ARRAY) {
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
    try (LimitedRequest limited = new LimitedRequest(request, isSpooled)) {
      chain.doFilter(limited, response);
    }
  }

  /**
   * Whether the body is compressed. A {@code Content-Encoding} on a request without a body is
   * ignored.
   */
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

  private static ProblemException tooLarge() {
    return ProblemException.of(
        ProblemType.CONTENT_TOO_LARGE,
        "The body has more than " + Bytes.MAX_ARRAY + " bytes. Send it in several parts.");
  }

  /**
   * A request whose input stream throws once the body exceeds the size limit or the memory budget.
   */
  private final class LimitedRequest extends HttpServletRequestWrapper implements AutoCloseable {
    private final boolean isSpooled;

    /**
     * The body's memory reservation. It is opened on the first read, because this filter runs
     * before authentication.
     */
    private ClientMemory.@Nullable Body memory;

    private long read;

    LimitedRequest(HttpServletRequest request, boolean isSpooled) {
      super(request);
      this.isSpooled = isSpooled;
    }

    private void count(int arrived) {
      read += arrived;
      if (!isSpooled && read > Bytes.MAX_ARRAY) {
        throw tooLarge();
      }
      if (memory == null) {
        memory = budget.open(Access.accountOf(this));
      }
      memory.growTo(isSpooled ? Math.min(read, Bytes.MAX_PIECE) : read);
    }

    @Override
    public void close() {
      if (memory != null) {
        memory.close();
      }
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
