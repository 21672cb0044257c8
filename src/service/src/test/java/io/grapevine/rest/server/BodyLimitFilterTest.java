package io.grapevine.rest.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.job.data.Bytes;
import io.grapevine.limits.HeapBudget;
import io.grapevine.rest.ClientMemory;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.springframework.mock.web.MockHttpServletRequest;
import org.springframework.mock.web.MockHttpServletResponse;

/** The filter by itself, where it can be said which requests are answered at the same time. */
class BodyLimitFilterTest {
  private static final int UNIT = 100_000;
  private static final FilterChain READ_ALL =
      (request, _) -> request.getInputStream().readAllBytes();

  private final BodyLimitFilter filter =
      new BodyLimitFilter(new ClientMemory(15 * UNIT, Duration.ZERO));

  @Test
  void slowBodiesOfOneClientLeaveMemoryForAnotherClient() throws Exception {
    send(
        5,
        (request, _) -> {
          request.getInputStream().readAllBytes();
          assertThatThrownBy(() -> send(5, READ_ALL))
              .isInstanceOf(HeapBudget.NoMemoryException.class);
          send("192.0.2.2", 7, READ_ALL);
        });
  }

  @Test
  void memoryIsReleasedWhenARequestFails() throws Exception {
    for (int i = 0; i < 10; i++) {
      send(10, READ_ALL);
      assertThatThrownBy(
              () ->
                  send(
                      10,
                      (request, _) -> {
                        request.getInputStream().readAllBytes();
                        throw new IOException("the client is gone");
                      }))
          .hasMessage("the client is gone");
    }
    send(10, READ_ALL);
  }

  @Test
  void bodyWithTooLargeALengthIsNotRead() throws Exception {
    MockHttpServletRequest request = new MockHttpServletRequest();
    request.setContent(new byte[Bytes.MAX_ARRAY + 1]);
    MockHttpServletResponse response = new MockHttpServletResponse();

    filter.doFilter(
        request,
        response,
        (_, _) -> {
          throw new AssertionError("must not get here");
        });

    assertThat(response.getStatus()).isEqualTo(413);
    assertThat(response.getContentType()).isEqualTo("application/problem+json");
    assertThat(response.getContentAsString())
        .contains("/problems/content-too-large", Bytes.MAX_ARRAY + " bytes");
  }

  private void send(int size, FilterChain chain) throws IOException, ServletException {
    send("192.0.2.1", size, chain);
  }

  private void send(String address, int size, FilterChain chain)
      throws IOException, ServletException {
    MockHttpServletRequest request = new MockHttpServletRequest();
    request.setRemoteAddr(address);
    request.setContent(new byte[size * UNIT]);
    filter.doFilter(request, new MockHttpServletResponse(), chain);
  }
}
