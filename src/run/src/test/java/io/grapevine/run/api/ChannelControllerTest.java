package io.grapevine.run.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.awaitility.Awaitility.await;

import io.grapevine.cli.client.ChannelClient;
import io.grapevine.cli.client.PeerClient;
import io.grapevine.cli.client.PeerException;
import io.grapevine.cli.client.Settings;
import io.grapevine.coordination.channel.ChannelException;
import io.grapevine.coordination.channel.JobChannel;
import io.grapevine.job.AttemptId;
import io.grapevine.job.Job;
import io.grapevine.rest.RestTest;
import io.grapevine.testing.FakeChannels;
import io.grapevine.testing.JobStories;
import io.grapevine.work.ChannelHandler;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.WebSocket;
import java.net.http.WebSocketHandshakeException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.annotation.Import;

/** Channels from a client through the real web server to a handler. */
@Import(RunSlice.class)
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ChannelControllerTest extends RestTest {
  private static final ChannelHandler ECHO =
      channel -> channel.input().transferTo(channel.output());

  @Autowired private FakeChannels channels;

  @Test
  void channelCarriesBothDirectionsAtOnceAndEndsEachByItself() throws Exception {
    byte[] sent = new byte[20 << 20];
    new Random(1).nextBytes(sent);
    try (JobChannel channel = open(running(ECHO), "echo")) {
      FutureTask<Boolean> writer =
          new FutureTask<>(
              () -> {
                channel.output().write(sent);
                channel.closeWrite();
                return true;
              });
      Thread.ofPlatform().daemon().start(writer);

      assertThat(ByteBuffer.wrap(channel.input().readAllBytes())).isEqualTo(ByteBuffer.wrap(sent));
      writer.get();
    }
  }

  @Test
  void refusalOfTheHandlerReachesTheClientWithoutControlCharacters() {
    Job job =
        running(
            channel -> {
              throw new ChannelException("No\033port " + channel.argument() + ".");
            });

    assertThatExceptionOfType(PeerException.class)
        .isThrownBy(() -> open(job, "port/80"))
        .withMessage("No port 80.")
        .matches(refusal -> !refusal.isTemporary());
  }

  @Test
  void lostWorkerEndsTheChannelWithAnErrorAndNotInOrder() throws IOException {
    Job job = running(ECHO);
    try (JobChannel channel = open(job, "echo")) {
      channels.disconnect(new AttemptId(job.id(), 1));

      assertThatExceptionOfType(PeerException.class)
          .isThrownBy(() -> channel.input().read())
          .withMessageStartingWith("The connection to the worker")
          .matches(PeerException::isTemporary);
    }
  }

  @Test
  void stopOfThePeerEndsItsChannelsAndSaysWhy(@Autowired RequestWatches watches)
      throws IOException {
    try (JobChannel channel = open(running(ECHO), "echo")) {
      watches.stop();

      assertThatExceptionOfType(PeerException.class)
          .isThrownBy(() -> channel.input().read())
          .withMessageContaining("is stopping")
          .matches(PeerException::isTemporary);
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

    open(job, "echo").close();

    assertThat(seen.get()).isNotInstanceOf(ChannelException.class);
  }

  @Test
  @Tag("slow")
  void clientThatWritesOnAfterTheHandlerHasReturnedGetsAnError() throws IOException {
    try (JobChannel channel = open(running(JobChannel::closeWrite), "port/80")) {
      assertThat(channel.input().read()).isEqualTo(-1);

      await()
          .atMost(Duration.ofMinutes(1))
          .untilAsserted(
              () -> assertThatIOException().isThrownBy(() -> channel.output().write(new byte[9])));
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

  private JobChannel open(Job job, String name) throws IOException {
    var settings = new Settings(List.of(), Map.of(PeerClient.URL, "http://localhost:" + port));
    return new ChannelClient(new PeerClient(settings)).open(job.id().toString(), name);
  }
}
