package io.grapevine.rest.server;

import io.grapevine.limits.HeapBudget;
import io.grapevine.rest.ClientMemory;
import io.grapevine.rest.access.Access;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemWriter;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.ServletOutputStream;
import jakarta.servlet.WriteListener;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import jakarta.servlet.http.HttpServletResponseWrapper;
import java.io.IOException;
import org.springframework.http.HttpHeaders;
import org.springframework.util.FastByteArrayOutputStream;
import org.springframework.web.filter.OncePerRequestFilter;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/**
 * Limits the memory that slow clients can hold with JSON responses. Each response is serialized
 * completely before it is sent, so the much larger objects behind it can be garbage collected while
 * the client reads. The buffers count against a shared budget.
 */
final class ResponseLimitFilter extends OncePerRequestFilter {

  private final ClientMemory budget;

  ResponseLimitFilter(ClientMemory budget) {
    this.budget = budget;
  }

  @Override
  protected void doFilterInternal(
      HttpServletRequest request, HttpServletResponse response, FilterChain chain)
      throws ServletException, IOException {
    BufferedJson answer = new BufferedJson(response);
    chain.doFilter(request, answer);
    int size = answer.content.size();
    if (size == 0) {
      return;
    }
    try (var _ = budget.open(Access.accountOf(request)).growTo(size)) {
      response.setContentLength(size);
      answer.content.writeTo(response.getOutputStream());
    } catch (HeapBudget.NoMemoryException none) {
      if (isAcceptance(response)) {
        JsonMapper json = JsonMapper.shared();
        byte[] brief =
            json.writeValueAsBytes(shortened(json.readTree(answer.content.getInputStream())));
        answer.content.reset();
        response.setStatus(HttpServletResponse.SC_ACCEPTED);
        response.setContentLength(brief.length);
        response.getOutputStream().write(brief);
      } else {
        response.reset();
        ProblemWriter.write(request, response, ProblemException.of(none));
      }
    }
  }

  /**
   * Whether the response reports that jobs were accepted. It must not be replaced with an error, or
   * the client would submit the jobs again.
   */
  private static boolean isAcceptance(HttpServletResponse response) {
    return response.getStatus() == HttpServletResponse.SC_ACCEPTED
        || (response.getStatus() < 300 && response.containsHeader(HttpHeaders.LOCATION));
  }

  /**
   * Strips a response down to the ids and statuses that the client needs to fetch the rest later.
   */
  private static JsonNode shortened(JsonNode answer) {
    if (answer instanceof ObjectNode object) {
      object.retain("id", "type", "status", "items", "skipped", "nextCursor");
    }
    answer.forEach(ResponseLimitFilter::shortened);
    return answer;
  }

  /**
   * Buffers JSON responses. Other types pass through, as do responses with a known length, such as
   * results.
   */
  private static final class BufferedJson extends HttpServletResponseWrapper {
    private final FastByteArrayOutputStream content = new FastByteArrayOutputStream();

    BufferedJson(HttpServletResponse response) {
      super(response);
    }

    @Override
    public ServletOutputStream getOutputStream() throws IOException {
      String type = getContentType();
      boolean isJson =
          type != null && (type.startsWith("application/json") || type.contains("+json"));
      return !isJson || containsHeader(HttpHeaders.CONTENT_LENGTH)
          ? super.getOutputStream()
          : new ToContent();
    }

    @Override
    public void flushBuffer() throws IOException {
      if (content.size() == 0) {
        super.flushBuffer();
      }
    }

    @Override
    public void resetBuffer() {
      super.resetBuffer();
      content.reset();
    }

    @Override
    public void reset() {
      super.reset();
      content.reset();
    }

    private final class ToContent extends ServletOutputStream {
      @Override
      public void write(int next) throws IOException {
        content.write(next);
      }

      @Override
      public void write(byte[] source, int offset, int length) throws IOException {
        content.write(source, offset, length);
      }

      @Override
      public boolean isReady() {
        return true;
      }

      @Override
      public void setWriteListener(WriteListener listener) {
        throw new IllegalStateException("non-blocking writes are not supported");
      }
    }
  }
}
