package io.grapevine.run.channel.stream;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.awaitility.Awaitility.await;

import io.grapevine.job.AttemptId;
import io.grapevine.job.selection.ReservationId;
import io.grapevine.libp2p.host.Host;
import io.grapevine.libp2p.host.HostBuilder;
import io.grapevine.libp2p.host.ProtocolBinding;
import io.grapevine.libp2p.host.Reachability;
import io.grapevine.libp2p.host.Relaying;
import io.grapevine.libp2p.host.Stream;
import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.pnet.PreSharedKey;
import io.grapevine.network.Networks;
import io.grapevine.network.wire.WireFields;
import io.grapevine.run.channel.ChannelException;
import io.grapevine.run.channel.ChannelHandler;
import io.grapevine.run.channel.JobChannel;
import io.grapevine.testing.Runners;
import io.grapevine.work.Runs;
import io.grapevine.work.WorkResult;
import io.grapevine.work.runner.HandlerCatalog;
import io.grapevine.work.runner.HandlerRunner;
import io.grapevine.work.runner.TestHandler;
import io.grapevine.worker.Assignment;
import io.grapevine.worker.WorkerEffect.StartRun;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Channels between real hosts, from a requester to the handler of a running attempt. */
@Tag("nightly")
@Timeout(180)
@SuppressWarnings("NullAway.Init") // Each test starts the hosts that it needs.
class AttemptChannelsTest {
  private static final Duration LONG = Duration.ofMinutes(1);
  private static final AttemptId ATTEMPT = Runs.assignment(1).attempt();
  private static final ChannelHandler ECHO =
      channel -> channel.input().transferTo(channel.output());

  private final List<AutoCloseable> resources = new ArrayList<>();
  private final CountDownLatch endOfJob = new CountDownLatch(1);
  private Host worker;
  private Host requester;
  private ChannelStreams channels;

  @AfterEach
  void stop() throws Exception {
    endOfJob.countDown();
    for (AutoCloseable resource : resources.reversed()) {
      resource.close();
    }
  }

  @Test
  void channelIsRefusedToEveryPeerButTheRequester() throws Exception {
    runDirectly(ECHO);
    Host stranger = own(Networks.host());
    stranger.connect(worker.peerId(), worker.addresses(), LONG);

    assertThat(echo("mine")).isEqualTo("mine");
    assertThatExceptionOfType(ChannelException.class)
        .isThrownBy(() -> clientAt(stranger).open(worker.peerId(), ATTEMPT, "test"))
        .withMessageContaining("does not run on this worker");
  }

  @Test
  void channelPassesThroughARelay() throws Exception {
    List<PreSharedKey> keys = List.of(PreSharedKey.generate(new SecureRandom()));
    List<Multiaddr> loopback = List.of(Multiaddr.parse("/ip4/127.0.0.1/tcp/0"));
    Host relay = start(Host.builder().listenAddresses(loopback), keys, Relaying.CLIENT_AND_RELAY);
    worker = start(Host.builder(), keys, Relaying.CLIENT);
    requester = start(Host.builder(), keys, Relaying.CLIENT);
    worker.connect(relay.peerId(), relay.addresses(), LONG);
    requester.connect(relay.peerId(), relay.addresses(), LONG);
    run(ECHO);

    await().atMost(LONG).ignoreExceptions().until(() -> echo("relayed"), "relayed"::equals);

    assertThat(requester.reachability().get(worker.peerId()))
        .extracting(Reachability::kind)
        .isEqualTo(Reachability.Kind.RELAYED);
  }

  @Test
  void writerStaysWithinAWindowOfASlowReaderAndHoldsNoOtherChannelUp() throws Exception {
    AtomicLong written = new AtomicLong();
    CompletableFuture<Thread> writer = new CompletableFuture<>();
    runDirectly(
        channel -> {
          if (channel.argument().isEmpty()) {
            ECHO.serve(channel);
            return;
          }
          OutputStream out = channel.output();
          writer.complete(Thread.currentThread());
          for (byte[] piece = new byte[64 << 10]; written.get() < 64 << 20; ) {
            out.write(piece);
            written.addAndGet(piece.length);
          }
        });

    try (JobChannel unread = open("test/flood")) {
      Thread thread = writer.get();
      await().atMost(LONG).until(() -> thread.getState() != Thread.State.RUNNABLE);
      assertThat(echo("beside")).isEqualTo("beside");

      assertThat(written).hasValueLessThan(20 << 20);
      assertThat(unread.input().transferTo(OutputStream.nullOutputStream())).isEqualTo(64 << 20);
    }
  }

  @Test
  void endOfTheJobBreaksItsChannelsAndInterruptsTheirHandlers() throws Exception {
    CountDownLatch interrupted = new CountDownLatch(1);
    runDirectly(
        channel -> {
          InputStream _ = channel.input();
          try {
            new CountDownLatch(1).await();
          } finally {
            interrupted.countDown();
          }
        });

    try (JobChannel channel = open("test")) {
      endOfJob.countDown();

      assertThatIOException().isThrownBy(() -> channel.input().read());
      interrupted.await();
    }
  }

  @Test
  void workerThatIsGoneBreaksTheChannel() throws Exception {
    runDirectly(ECHO);

    try (JobChannel channel = open("test")) {
      worker.close();

      assertThatIOException().isThrownBy(() -> channel.input().read());
    }
  }

  @Test
  void attemptRefusesChannelsBeyondItsLimit() throws Exception {
    runDirectly(ECHO);
    for (int count = 0; count < AttemptChannels.OPEN_MAX; count++) {
      own(open("test"));
    }

    assertThatExceptionOfType(ChannelException.class)
        .isThrownBy(() -> open("test"))
        .withMessageContaining("limit")
        .matches(ChannelException::isTemporary);
  }

  /** An unknown type, empty data, an end with a body, a second acceptance, too long a body. */
  @ParameterizedTest
  @ValueSource(strings = {"090161", "0000", "010161", "0200", "00818004"})
  void malformedFrameOfARequesterIsAnErrorForTheHandler(String frame) throws Exception {
    CompletableFuture<IOException> seen = new CompletableFuture<>();
    runDirectly(
        channel -> {
          try {
            ECHO.serve(channel);
          } catch (IOException failed) {
            seen.complete(failed);
          }
        });

    Stream stream = own(requester.open(worker.peerId(), List.of(ChannelStreams.PROTOCOL), LONG));
    WireFields.send(
        stream.output(),
        ChannelRequest.newBuilder()
            .setJobId(WireFields.jobId(ATTEMPT.job()))
            .setAttempt(ATTEMPT.number())
            .setName("test"));
    stream.output().write(HexFormat.of().parseHex(frame));
    stream.output().flush();

    assertThat(seen.get()).isInstanceOf(MalformedException.class);
  }

  /** Data before the acceptance, a stream that ends without an end, and one within a frame. */
  @ParameterizedTest
  @ValueSource(strings = {"000161", "0200000161", "0200000561"})
  void incompleteAnswerOfAWorkerNeverPassesForAWholeOne(String frames) throws Exception {
    worker = own(Networks.host());
    requester = own(Networks.host());
    worker.register(
        new ProtocolBinding(
            ChannelStreams.PROTOCOL,
            1,
            stream -> stream.output().write(HexFormat.of().parseHex(frames))));
    requester.connect(worker.peerId(), worker.addresses(), LONG);
    channels = clientAt(requester);

    assertThatIOException().isThrownBy(() -> own(open("test")).input().readAllBytes());
  }

  private Host start(HostBuilder builder, List<PreSharedKey> keys, Relaying part)
      throws IOException {
    KeyPair identity = KeyPair.generate(new SecureRandom());
    Host host = own(builder.keyPair(identity).network(() -> keys).relaying(part).build());
    host.start();
    return host;
  }

  private void runDirectly(ChannelHandler handler) throws Exception {
    worker = own(Networks.host());
    requester = own(Networks.host());
    requester.connect(worker.peerId(), worker.addresses(), LONG);
    run(handler);
  }

  private void run(ChannelHandler handler) throws InterruptedException {
    CountDownLatch serves = new CountDownLatch(1);
    CompletableFuture<WorkerChannels> served = new CompletableFuture<>();
    TestHandler work =
        TestHandler.of(
            job -> {
              served.join().serve(job, "test", handler);
              serves.countDown();
              endOfJob.await();
              return WorkResult.of("text/plain", new byte[0]);
            });
    HandlerRunner runner =
        own(Runners.of(new HandlerCatalog(List.of(work)), Map.of(TestHandler.TYPE, 1)));
    served.complete(new WorkerChannels(runner));
    var _ = new ChannelStreams(worker, served.join());
    channels = clientAt(requester);
    Assignment assignment = new Assignment(requester.peerId(), ATTEMPT, ReservationId.NONE);
    Duration limit = Duration.ofHours(1);
    runner.start(
        new StartRun(assignment, TestHandler.TYPE, Runs.json("{}"), limit, null), new Runs());
    serves.await();
  }

  private static ChannelStreams clientAt(Host host) {
    return new ChannelStreams(host, (_, _, _) -> {});
  }

  private JobChannel open(String name) throws IOException {
    return channels.open(worker.peerId(), ATTEMPT, name);
  }

  private String echo(String text) throws IOException {
    try (JobChannel channel = open("test")) {
      channel.output().write(text.getBytes(UTF_8));
      channel.closeWrite();
      return new String(channel.input().readAllBytes(), UTF_8);
    }
  }

  private <T extends AutoCloseable> T own(T resource) {
    resources.add(resource);
    return resource;
  }
}
