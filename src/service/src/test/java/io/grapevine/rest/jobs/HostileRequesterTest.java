package io.grapevine.rest.jobs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.grapevine.coordination.channel.PeerHttp;
import io.grapevine.job.JobId;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.rest.FakeMembers;
import io.grapevine.rest.RestProperties;
import io.grapevine.rest.RestTest;
import io.grapevine.rest.access.AccessRules;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.testing.FakeCoordinationService.Peers;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.Map;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.MapConfigurationPropertySource;
import org.springframework.mock.web.MockHttpServletRequest;
import org.springframework.mock.web.MockHttpServletResponse;

class HostileRequesterTest extends RestTest {
  private static final String PAGE = "<script>fetch('api/v1/jobs')</script>";

  @Autowired private JobViews views;
  @Autowired private Callers callers;
  @Autowired private AccessRules rules;
  private final FakeMembers members = new FakeMembers();

  @Test
  void htmlOfAnotherPeerRunsNoScript() throws Exception {
    MockHttpServletResponse response = new MockHttpServletResponse();

    pass(
        Map.of("Content-Type", "text/html", "Content-Security-Policy", "default-src *"),
        new ByteArrayInputStream(PAGE.getBytes(UTF_8)),
        response);

    assertThat(response.getContentAsString()).isEqualTo(PAGE);
    assertThat(response.getHeader("Content-Security-Policy")).startsWith("sandbox;");
    assertThat(response.getHeader("X-Content-Type-Options")).isEqualTo("nosniff");
  }

  @Test
  void problemHasNothingOfABrokenResponse() {
    MockHttpServletResponse response = new MockHttpServletResponse();

    assertThatExceptionOfType(ProblemException.class)
        .isThrownBy(() -> pass(Map.of("Content-Length", "9999"), brokenAfter("<"), response));
    assertThat(response.getHeaderNames()).isEmpty();
  }

  @Test
  void eventStreamOfALostPeerEndsWithoutError() {
    MockHttpServletResponse response = new MockHttpServletResponse();
    response.setBufferSize(1);

    assertThatCode(
            () -> pass(Map.of("Content-Type", "text/event-stream"), brokenAfter(":\n"), response))
        .doesNotThrowAnyException();
    assertThat(response.isCommitted()).isTrue();
  }

  @Test
  void memberWhoseIdentityFitsTheJobsOfAnotherOneCannotAnswerForIt() {
    byte[] sameEnd = new byte[36];
    System.arraycopy(new byte[] {8, 1, 18, 32, 1}, 0, sameEnd, 0, 5);
    sameEnd[35] = 7;
    members.add(PeerId.ofPublicKey(sameEnd));
    InputStream forged = new ByteArrayInputStream("forged".getBytes(UTF_8));
    MockHttpServletResponse response = new MockHttpServletResponse();

    assertThatExceptionOfType(ProblemException.class)
        .isThrownBy(() -> pass(Map.of(), forged, response))
        .withMessageContaining("several machines");
    assertThat(response.getContentAsByteArray()).isEmpty();
  }

  private static InputStream brokenAfter(String beginning) {
    return new SequenceInputStream(
        new ByteArrayInputStream(beginning.getBytes(UTF_8)),
        new InputStream() {
          @Override
          public int read() throws IOException {
            throw new IOException("the peer is gone");
          }

          @Override
          public int read(byte[] bytes, int offset, int length) throws IOException {
            return read();
          }
        });
  }

  /** Asks a hostile peer for the result of its job. */
  private void pass(Map<String, String> headers, InputStream body, MockHttpServletResponse response)
      throws Exception {
    PeerId hostile = Peers.numbered(7);
    members.add(hostile);
    JobId job = JobId.of(hostile, 1_700_000_000_000L, 1, 1);
    String path = "/api/v1/jobs/" + job + "/result";
    MockHttpServletRequest request = new MockHttpServletRequest("GET", path);
    request.setServletPath(path);
    new RequesterForwarding(
            service.names(),
            views,
            members,
            new Answering(headers, body),
            callers,
            rules,
            properties())
        .forwardKnown(job, false, request, response);
  }

  private static RestProperties properties() {
    return new Binder(new MapConfigurationPropertySource(Map.of()))
        .bindOrCreate("grapevine.rest", RestProperties.class);
  }

  private record Answering(Map<String, String> sent, InputStream body) implements PeerHttp {
    @Override
    public Response call(
        PeerId peer, String method, String target, Map<String, String> headers, Duration limit) {
      return new Response(200, sent, body, () -> {});
    }

    @Override
    public void serve(Supplier<SocketAddress> server, String contextPath) {}
  }
}
