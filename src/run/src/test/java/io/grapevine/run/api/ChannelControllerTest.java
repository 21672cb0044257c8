package io.grapevine.run.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

import io.grapevine.job.AttemptId;
import io.grapevine.job.Job;
import io.grapevine.rest.RestTest;
import io.grapevine.run.channel.ChannelException;
import io.grapevine.run.channel.ChannelHandler;
import io.grapevine.run.channel.JobChannel;
import io.grapevine.testing.FakeChannels;
import io.grapevine.testing.JobStories;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.WebSocket;
import java.net.http.WebSocketHandshakeException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.annotation.Import;

/** Channels from a client through the real web server to a handler. */
@Import(RunSlice.class)
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("slow")
class ChannelControllerTest extends RestTest {
  private static final ChannelHandler ECHO =
      channel -> channel.input().transferTo(channel.output());

  @Autowired private FakeChannels channels;

  @Test
  void channelCarriesBothDirectionsAtOnceAndEndsEachByItself() throws Exception {
    byte[] sent = new byte[20 << 20];
    new Random(1).nextBytes(sent);

    try (Client client = new Client(running(ECHO), "echo")) {
      client.send(sent);
      client.send(new byte[0]);

      assertThat(ByteBuffer.wrap(client.received.get())).isEqualTo(ByteBuffer.wrap(sent));
    }
  }

  @Test
  void refusalOfTheHandlerReachesTheClientWithoutControlCharacters() {
    Job job =
        running(
            channel -> {
              throw new ChannelException("No\033port " + channel.argument() + ".");
            });

    assertThatExceptionOfType(ExecutionException.class)
        .isThrownBy(() -> new Client(job, "port/80").close())
        .havingCause()
        .isInstanceOfSatisfying(
            WebSocketHandshakeException.class,
            refusal -> {
              assertThat(refusal.getResponse().statusCode()).isEqualTo(409);
              assertThat(refusal.getResponse().body()).asString().contains("\"No port 80.\"");
            });
  }

  @Test
  void lostWorkerEndsTheChannelWithAnErrorAndNotInOrder() throws Exception {
    Job job = running(ECHO);
    try (Client client = new Client(job, "echo")) {
      channels.disconnect(new AttemptId(job.id(), 1));

      assertThat(client.error.get())
          .contains("\"The connection to the worker")
          .containsPattern("\"status\":50[23]");
      assertThat(client.received).isNotDone();
    }
  }

  @Test
  void stopOfThePeerEndsItsChannelsAndSaysWhy(@Autowired RequestWatches watches) throws Exception {
    try (Client client = new Client(running(ECHO), "echo")) {
      watches.stop();

      assertThat(client.error.get()).contains("is stopping", "\"status\":503");
    } finally {
      watches.start();
    }
  }

  @Test
  void clientThatLeavesBreaksTheChannelAtTheHandler() throws Exception {
    CompletableFuture<IOException> seen = new CompletableFuture<>();
    Job job =
        running(
            channel -> {
              try {
                ECHO.serve(channel);
              } catch (IOException broken) {
                seen.complete(broken);
              }
            });

    new Client(job, "echo").close();

    assertThat(seen.get()).isNotInstanceOf(ChannelException.class);
  }

  @Test
  void clientThatWritesOnAfterTheHandlerHasReturnedGetsAnError() throws Exception {
    try (Client client = new Client(running(JobChannel::closeWrite), "port/80")) {
      assertThat(client.received.get()).isEmpty();

      await()
          .atMost(Duration.ofMinutes(1))
          .untilAsserted(
              () ->
                  assertThatExceptionOfType(ExecutionException.class)
                      .isThrownBy(() -> client.send(new byte[9])));
    }
  }

  @Test
  void channelWorksWithAStandardWebSocketClientButNotForAForeignPage() throws Exception {
    URI uri =
        URI.create(
            "ws://localhost:%d/api/v1/jobs/%s/channel?name=echo"
                .formatted(port, running(ECHO).id()));
    CompletableFuture<String> echo = new CompletableFuture<>();
    CompletableFuture<Integer> closed = new CompletableFuture<>();
    WebSocket.Listener listener =
        new WebSocket.Listener() {
          @Override
          public @Nullable CompletionStage<?> onBinary(
              WebSocket from, ByteBuffer data, boolean last) {
            echo.complete(UTF_8.decode(data).toString());
            from.request(1);
            return null;
          }

          @Override
          public @Nullable CompletionStage<?> onClose(WebSocket from, int status, String reason) {
            closed.complete(status);
            return null;
          }
        };
    HttpClient http = HttpClient.newHttpClient();
    try {
      WebSocket socket = http.newWebSocketBuilder().buildAsync(uri, listener).get();
      socket.sendBinary(UTF_8.encode("x"), true).get();
      assertThat(echo.get()).isEqualTo("x");
      var _ = socket.sendClose(WebSocket.NORMAL_CLOSURE, "");
      assertThat(closed.get()).isEqualTo(WebSocket.NORMAL_CLOSURE);

      var foreign = http.newWebSocketBuilder().header("Origin", "https://evil.example");
      assertThatExceptionOfType(ExecutionException.class)
          .isThrownBy(() -> foreign.buildAsync(uri, listener).get())
          .havingCause()
          .matches(
              cause -> ((WebSocketHandshakeException) cause).getResponse().statusCode() == 403);
    } finally {
      http.shutdownNow();
    }
  }

  @Test
  void callWithoutAnUpgradeOrWithAMalformedNameIsRefused() throws Exception {
    String path = "/api/v1/jobs/" + running(ECHO).id() + "/channel?name=";

    assertThat(get(path + "echo").body()).contains("channel-refused", "WebSocket");
    assertThat(get(path + "Port%2F1").statusCode()).isEqualTo(400);
  }

  private Job running(ChannelHandler handler) {
    Job job = service.given("run", "{}", Map.of());
    channels.handlers.put(new AttemptId(job.id(), 1), handler);
    JobStories.start(service, job);
    return job;
  }

  /** The JDK's WebSocket client at a channel. */
  private final class Client implements WebSocket.Listener, AutoCloseable {
    /** Completes when the worker has ended its direction in order. */
    final CompletableFuture<byte[]> received = new CompletableFuture<>();

    final CompletableFuture<String> error = new CompletableFuture<>();
    private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    private final WebSocket socket;
    private int messageStart;

    Client(Job job, String name) throws Exception {
      URI uri =
          URI.create(
              "ws://localhost:%d/api/v1/jobs/%s/channel?name=%s".formatted(port, job.id(), name));
      socket = CLIENT.newWebSocketBuilder().buildAsync(uri, this).get();
    }

    void send(byte[] message) throws Exception {
      socket.sendBinary(ByteBuffer.wrap(message), true).get();
    }

    @Override
    public @Nullable CompletionStage<?> onBinary(WebSocket from, ByteBuffer data, boolean last) {
      byte[] piece = new byte[data.remaining()];
      data.get(piece);
      bytes.writeBytes(piece);
      if (last && bytes.size() == messageStart) {
        received.complete(bytes.toByteArray());
      }
      messageStart = last ? bytes.size() : messageStart;
      from.request(1);
      return null;
    }

    @Override
    public @Nullable CompletionStage<?> onText(WebSocket from, CharSequence text, boolean last) {
      error.complete(text.toString());
      from.request(1);
      return null;
    }

    @Override
    public void close() {
      socket.abort();
    }
  }
}
