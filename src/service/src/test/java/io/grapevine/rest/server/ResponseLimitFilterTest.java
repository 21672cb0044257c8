package io.grapevine.rest.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.rest.ClientMemory;
import jakarta.servlet.FilterChain;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.springframework.mock.web.MockHttpServletRequest;
import org.springframework.mock.web.MockHttpServletResponse;

class ResponseLimitFilterTest {
  private static final int UNIT = 100_000;

  private final ResponseLimitFilter filter =
      new ResponseLimitFilter(new ClientMemory(15 * UNIT, Duration.ZERO));

  @Test
  void jsonIsSentWhenItIsComplete() throws Exception {
    MockHttpServletResponse response = new MockHttpServletResponse();

    answer(
        response,
        (_, answer) -> {
          answer.setContentType("application/json");
          answer.getOutputStream().write(new byte[10]);
          answer.flushBuffer();
          assertThat(response.getContentAsByteArray()).isEmpty();
        });

    assertThat(response.getContentAsByteArray()).hasSize(10);
    assertThat(response.getContentLength()).isEqualTo(10);
  }

  @Test
  void streamsAndResultsAreSentAsTheyAreWritten() throws Exception {
    MockHttpServletResponse stream = new MockHttpServletResponse();
    answer(
        stream,
        (_, answer) -> {
          answer.setContentType("application/x-ndjson");
          answer.getOutputStream().write(1);
          assertThat(stream.getContentAsByteArray()).hasSize(1);
        });
    MockHttpServletResponse result = new MockHttpServletResponse();
    answer(
        result,
        (_, answer) -> {
          answer.setContentType("application/json");
          answer.setContentLengthLong(100);
          answer.getOutputStream().write(1);
          assertThat(result.getContentAsByteArray()).hasSize(1);
        });
  }

  @Test
  void answersTogetherHaveALimit() throws Exception {
    AtomicReference<MockHttpServletResponse> second = new AtomicReference<>();
    MockHttpServletResponse first =
        new MockHttpServletResponse() {
          @Override
          public void setContentLength(int length) {
            super.setContentLength(length);
            second.set(json(6));
          }
        };

    answer(first, jsonOf(10));

    assertThat(first.getContentAsByteArray()).hasSize(10 * UNIT);
    assertThat(second.get().getStatus()).isEqualTo(503);
    assertThat(second.get().getHeader("Retry-After")).isEqualTo("5");
    assertThat(json(6).getStatus()).isEqualTo(200);
  }

  @Test
  void acceptedJobGetsAShortAnswerIfMemoryIsExhausted() throws Exception {
    ClientMemory memory = new ClientMemory(UNIT, Duration.ZERO);
    MockHttpServletResponse response = new MockHttpServletResponse();
    response.setHeader("Location", "/api/v1/jobs/7");
    String job = "{\"id\":\"7\",\"result\":\"" + "x".repeat(UNIT) + "\"}";
    FilterChain chain =
        (_, answer) -> {
          answer.setContentType("application/json");
          answer.getOutputStream().write(job.getBytes(UTF_8));
        };
    try (var _ = memory.await("ada", UNIT);
        var _ = memory.await("bob", UNIT)) {
      new ResponseLimitFilter(memory).doFilter(new MockHttpServletRequest(), response, chain);
    }

    assertThat(response.getStatus()).isEqualTo(202);
    assertThat(response.getHeader("Location")).isEqualTo("/api/v1/jobs/7");
    assertThat(response.getContentAsString()).isEqualTo("{\"id\":\"7\"}");
  }

  private static FilterChain jsonOf(int size) {
    return (_, answer) -> {
      answer.setContentType("application/json");
      answer.getOutputStream().write(new byte[size * UNIT]);
    };
  }

  private MockHttpServletResponse json(int size) {
    MockHttpServletResponse response = new MockHttpServletResponse();
    try {
      answer(response, jsonOf(size));
    } catch (Exception failed) {
      throw new AssertionError(failed);
    }
    return response;
  }

  private void answer(MockHttpServletResponse response, FilterChain chain) throws Exception {
    filter.doFilter(new MockHttpServletRequest(), response, chain);
  }
}
