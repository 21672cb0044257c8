package io.grapevine.libp2p.transport;

import static io.grapevine.libp2p.noise.NoiseCipher.AES_GCM;
import static io.grapevine.libp2p.noise.NoiseCipher.CHACHA_POLY;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.multistream.MultistreamSelect;
import io.grapevine.libp2p.noise.NoiseHandshake;
import io.grapevine.libp2p.noise.NoiseIdentity;
import io.grapevine.libp2p.noise.NoiseSession;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.libp2p.pnet.Greeting;
import io.grapevine.libp2p.pnet.PreSharedKey;
import io.grapevine.libp2p.resources.ByteBudget;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("slow")
@Execution(ExecutionMode.CONCURRENT)
class UpgraderTest {
  private static final Duration SOON = Duration.ofSeconds(10);

  private final SecureRandom random = new SecureRandom();
  private final KeyPair dialerKey = KeyPair.generate(random);
  private final KeyPair listenerKey = KeyPair.generate(random);
  private final NoiseIdentity dialerIdentity = NoiseIdentity.create(dialerKey, random);
  private final Upgrader dialer = upgrader(dialerIdentity);
  private final Upgrader listener = upgrader(NoiseIdentity.create(listenerKey, random));
  private final Recorder recorder = new Recorder();
  private Socket near;
  private Socket far;

  @BeforeEach
  void connect() throws IOException {
    try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      near = new Socket(server.getInetAddress(), server.getLocalPort());
      far = server.accept();
    }
  }

  @AfterEach
  void close() throws IOException {
    near.close();
    far.close();
  }

  @Test
  void connectionProvesBothIdentitiesAndAgreesOnTheSameTranscript() throws IOException {
    CompletableFuture<MuxConnection> accepted = accept();
    MuxConnection dialed =
        dialer.dialed(
            RawConnection.of(near),
            Optional.of(listenerKey.peerId()),
            Optional.empty(),
            SOON,
            new Recorder());

    assertThat(dialed.remotePeer()).isEqualTo(listenerKey.peerId());
    assertThat(accepted.join().remotePeer()).isEqualTo(dialerKey.peerId());
    assertThat(dialed.noise().transcript()).isEqualTo(accepted.join().noise().transcript());
  }

  @ParameterizedTest
  @CsvSource({"true, true", "true, false", "false, true"})
  void connectionUsesAesOnlyIfBothSidesOfferIt(boolean atDialer, boolean atListener)
      throws Exception {
    var key = PreSharedKey.generate(random);
    Upgrader answering = upgrader(NoiseIdentity.create(listenerKey, random), atListener);
    var accepted =
        new FutureTask<>(
            () -> answering.accepted(RawConnection.of(far), List.of(key), SOON, recorder));
    Thread.startVirtualThread(accepted);

    MuxConnection dialed =
        upgrader(dialerIdentity, atDialer)
            .dialed(
                RawConnection.of(near), Optional.empty(), Optional.of(key), SOON, new Recorder());

    assertThat(List.of(dialed.noise().sender(), accepted.get().noise().receiver()))
        .extracting("kind")
        .containsOnly(atDialer && atListener ? AES_GCM : CHACHA_POLY);
  }

  @Test
  void connectionNegotiatesTheMuxerWithARemoteThatKnowsNoExtensions() throws Exception {
    CompletableFuture<MuxConnection> accepted = accept();
    DeadlineInput in =
        DeadlineInput.of(
            RawConnection.of(near),
            near.getInputStream(),
            near.getOutputStream(),
            System.nanoTime() + SOON.toNanos());
    MultistreamSelect.propose(in, near.getOutputStream(), List.of("/noise"));
    NoiseHandshake handshake =
        NoiseHandshake.initiator(CHACHA_POLY, dialerIdentity, List.of(), random);
    NoiseSession session = Upgrader.initiate(handshake, in, near.getOutputStream());
    NoiseSocket channel =
        new NoiseSocket(ProtectedSocket.plain(RawConnection.of(near)), session, in);
    NoiseSocketStreams streams = new NoiseSocketStreams(channel);
    // A yamux frame right behind the proposal must reach the session.
    MultistreamSelect.begin(streams.output(), "/yamux/1.0.0");
    streams.output().write(new byte[] {0, 0, 0, 1, 0, 0, 0, 1, 0, 0, 0, 2, 'h', 'i'});

    assertThat(MultistreamSelect.confirm(streams.input(), "/yamux/1.0.0")).isTrue();
    MuxConnection connection = accepted.join();
    connection.start();
    MuxStream stream = recorder.opened.poll(10, TimeUnit.SECONDS);
    assertThat(stream.input().readNBytes(2)).isEqualTo("hi".getBytes(UTF_8));
    connection.abort();
  }

  @Test
  void connectionClosesTheSocketWhenTheHandshakeFails() throws IOException {
    CompletableFuture<MuxConnection> accepted = accept();
    near.getOutputStream().write("GET / HTTP/1.1\r\n\r\n".getBytes(UTF_8));

    assertThatThrownBy(accepted::join).isInstanceOf(CompletionException.class);
    assertThat(far.isClosed()).isTrue();
  }

  @Test
  void connectionSaysGoodbyeBeforeItCloses() throws IOException {
    CompletableFuture<MuxConnection> accepted = accept();
    Recorder dialerSide = new Recorder();
    MuxConnection dialed =
        dialer.dialed(RawConnection.of(near), Optional.empty(), Optional.empty(), SOON, dialerSide);
    MuxConnection inbound = accepted.join();
    dialed.start();
    inbound.start();
    MuxStream stream = dialed.open(SOON);
    stream.output().write(1);
    stream.output().flush();
    dialed.close();

    assertThat(dialerSide.ended.join().kind()).isEqualTo(CloseReason.Kind.LOCAL);
    assertThat(recorder.ended.join().kind()).isEqualTo(CloseReason.Kind.REMOTE);
  }

  @Test
  void connectionReadsWhatAClosedRemoteHadSent() throws Exception {
    MuxStream stream = leftBehind("bye".getBytes(UTF_8), true);

    assertThat(stream.input().readAllBytes()).isEqualTo("bye".getBytes(UTF_8));
    assertThatThrownBy(() -> stream.output().write(1)).isInstanceOf(SocketException.class);
  }

  @Test
  void remoteThatEndsWithinAStreamIsReported() throws Exception {
    MuxStream stream = leftBehind("by".getBytes(UTF_8), false);

    assertThat(stream.input().readNBytes(2)).isEqualTo("by".getBytes(UTF_8));
    assertThatThrownBy(() -> stream.input().read()).isInstanceOf(SocketException.class);
  }

  @Test
  void abortedConnectionDropsUnreadBytes() throws Exception {
    CompletableFuture<MuxConnection> accepted = accept();
    MuxConnection dialed =
        dialer.dialed(
            RawConnection.of(near), Optional.empty(), Optional.empty(), SOON, new Recorder());
    dialed.start();
    accepted.join().start();
    MuxStream sent = dialed.open(SOON);
    sent.output().write(1);
    sent.closeWrite();
    MuxStream stream = recorder.opened.poll(10, TimeUnit.SECONDS);
    accepted.join().abort();

    assertThatThrownBy(() -> stream.input().read()).isInstanceOf(SocketException.class);
  }

  /** A stream that was not read before the remote closed the connection. */
  private MuxStream leftBehind(byte[] sent, boolean finished) throws Exception {
    CompletableFuture<MuxConnection> accepted = accept();
    MuxConnection dialed =
        dialer.dialed(
            RawConnection.of(near), Optional.empty(), Optional.empty(), SOON, new Recorder());
    dialed.start();
    accepted.join().start();
    MuxStream stream = dialed.open(SOON);
    stream.output().write(sent);
    stream.output().flush();
    if (finished) {
      stream.closeWrite();
    }
    dialed.close();
    assertThat(recorder.ended.get(10, TimeUnit.SECONDS).kind()).isEqualTo(CloseReason.Kind.REMOTE);
    return recorder.opened.remove();
  }

  @Test
  void silentRemoteIsDisconnected() throws IOException {
    CompletableFuture<MuxConnection> accepted = accept();
    dialer.dialed(RawConnection.of(near), Optional.empty(), Optional.empty(), SOON, new Recorder());
    MuxConnection inbound = accepted.join();
    inbound.start();
    inbound.tick(System.nanoTime() + Duration.ofSeconds(6).toNanos());
    assertThat(recorder.ended).isNotDone();
    inbound.tick(System.nanoTime() + Duration.ofSeconds(20).toNanos());

    assertThat(recorder.ended.join().kind()).isEqualTo(CloseReason.Kind.UNRESPONSIVE);
  }

  @Test
  void connectionEndsIfTheRemoteBreaksTheMultiplexer() throws Exception {
    CompletableFuture<MuxConnection> accepted = accept();
    DeadlineInput in =
        DeadlineInput.of(
            RawConnection.of(near),
            near.getInputStream(),
            near.getOutputStream(),
            System.nanoTime() + SOON.toNanos());
    MultistreamSelect.propose(in, near.getOutputStream(), List.of("/noise"));
    NoiseHandshake handshake =
        NoiseHandshake.initiator(CHACHA_POLY, dialerIdentity, List.of("/yamux/1.0.0"), random);
    NoiseSession session = Upgrader.initiate(handshake, in, near.getOutputStream());
    accepted.join().start();
    NoiseSocket channel =
        new NoiseSocket(ProtectedSocket.plain(RawConnection.of(near)), session, in);
    channel.handshakeOver();
    channel.sendBuffer(12)[channel.plaintextStart()] = 9;
    channel.send(channel.plaintextStart() + 12);

    assertThat(recorder.ended.get(10, TimeUnit.SECONDS).kind())
        .isEqualTo(CloseReason.Kind.VIOLATION);
    byte[][] goodbye = new byte[1][];
    int unused =
        channel.receive(
            (buffer, offset, length) -> {
              goodbye[0] = java.util.Arrays.copyOfRange(buffer, offset, offset + length);
            });
    assertThat(unused).isPositive();
    assertThat(goodbye[0]).containsExactly(0, 3, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1);
  }

  @Test
  void networkKeyIsFoundByTheAcceptingSide() throws Exception {
    PreSharedKey older = PreSharedKey.generate(random);
    PreSharedKey newer = PreSharedKey.generate(random);
    CompletableFuture<MuxConnection> accepted = accept(List.of(newer, older));
    MuxConnection dialed =
        dialer.dialed(
            RawConnection.of(near), Optional.empty(), Optional.of(older), SOON, new Recorder());
    dialed.start();
    accepted.join().start();

    assertThat(accepted.join().networkKey()).contains(older);
    byte[] large = new byte[300_000];
    random.nextBytes(large);
    MuxStream sending = dialed.open(SOON);
    Thread.ofVirtual().start(() -> write(sending, large));
    MuxStream received = recorder.opened.poll(10, TimeUnit.SECONDS);
    assertThat(received.input().readNBytes(large.length)).isEqualTo(large);
    dialed.abort();
  }

  private static void write(MuxStream stream, byte[] content) {
    try {
      stream.output().write(content);
      stream.output().flush();
    } catch (IOException broken) {
      throw new UncheckedIOException(broken);
    }
  }

  @Test
  void wrongNetworkKeyIsNamedInTheFailure() {
    CompletableFuture<MuxConnection> accepted = accept(List.of(PreSharedKey.generate(random)));
    Optional<PreSharedKey> other = Optional.of(PreSharedKey.generate(random));

    assertThatThrownBy(
            () ->
                dialer.dialed(
                    RawConnection.of(near), Optional.empty(), other, SOON, new Recorder()))
        .isInstanceOf(ForeignNetworkException.class);
    assertThatThrownBy(accepted::join).hasCauseInstanceOf(ForeignNetworkException.class);
  }

  @Test
  void dialWithoutANetworkKeySaysThatOneIsNeeded() {
    CompletableFuture<MuxConnection> accepted = accept(List.of(PreSharedKey.generate(random)));

    assertThatThrownBy(
            () ->
                dialer.dialed(
                    RawConnection.of(near),
                    Optional.empty(),
                    Optional.empty(),
                    SOON,
                    new Recorder()))
        .isInstanceOf(ForeignNetworkException.class);
    assertThatThrownBy(accepted::join).isInstanceOf(CompletionException.class);
  }

  @Test
  void strangerGetsNothingButANonce() throws Exception {
    CompletableFuture<MuxConnection> accepted = accept(List.of(PreSharedKey.generate(random)));
    near.getOutputStream().write(new byte[44]);

    assertThat(near.getInputStream().readAllBytes()).hasSize(24);
    assertThatThrownBy(accepted::join).hasCauseInstanceOf(ForeignNetworkException.class);
  }

  private CompletableFuture<MuxConnection> accept() {
    return accept(List.of());
  }

  private CompletableFuture<MuxConnection> accept(List<PreSharedKey> keys) {
    CompletableFuture<MuxConnection> result = new CompletableFuture<>();
    Thread.ofVirtual()
        .start(
            () -> {
              try {
                result.complete(listener.accepted(RawConnection.of(far), keys, SOON, recorder));
              } catch (IOException e) {
                result.completeExceptionally(e);
              }
            });
    return result;
  }

  private record SilentGreeting(String protocol) implements Greeting {
    @Override
    public void exchange(PeerId peer, boolean outbound, InputStream in, OutputStream out) {}
  }

  private Upgrader upgrader(NoiseIdentity identity) {
    return upgrader(identity, false);
  }

  private Upgrader upgrader(NoiseIdentity identity, boolean greets) {
    ConnectionTimes times =
        new ConnectionTimes(Duration.ofSeconds(5), Duration.ofSeconds(15), SOON, SOON);
    return new Upgrader(
        identity,
        random,
        times,
        new ByteBudget(1 << 30, 1 << 30),
        greets ? Optional.of(new SilentGreeting("/greeting")) : Optional.empty(),
        greets);
  }

  /** Notes what a connection reports. */
  private static final class Recorder implements ConnectionListener {
    private final BlockingQueue<MuxStream> opened = new ArrayBlockingQueue<>(16);
    private final CompletableFuture<CloseReason> ended = new CompletableFuture<>();

    @Override
    public void streamOpened(MuxConnection connection, MuxStream stream) {
      opened.add(stream);
    }

    @Override
    public void closed(MuxConnection connection, CloseReason reason) {
      ended.complete(reason);
    }

    @Override
    public void streamRefused(MuxConnection connection, StreamRefusal refusal) {}

    @Override
    public void bytesIn(long bytes) {}

    @Override
    public void bytesOut(long bytes) {}
  }
}
