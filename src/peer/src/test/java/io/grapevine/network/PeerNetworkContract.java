package io.grapevine.network;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grapevine.coordination.NetworkSnapshot;
import io.grapevine.libp2p.host.ProtocolBinding;
import io.grapevine.libp2p.host.Stream;
import io.grapevine.libp2p.host.StreamHandler;
import io.grapevine.libp2p.identity.PeerRecord;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.libp2p.pubsub.TopicReader;
import java.io.EOFException;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** What every adapter of the port promises, tried over TCP on loopback. */
abstract class PeerNetworkContract {
  @SuppressWarnings("ArrayRecordComponent")
  private record HeardMessage(PeerId author, byte[] payload) {}

  static final Duration LIMIT = Duration.ofSeconds(10);
  static final String PROTOCOL = "/contract/1";
  private static final String TOPIC = "/contract/1/topic";
  private static final int MIB = 1 << 20;

  final CountDownLatch atTheEnd = new CountDownLatch(1);
  private final Networks networks;
  private final List<PeerNetwork> all = new ArrayList<>();
  final PeerNetwork alice;
  final PeerNetwork bob;

  PeerNetworkContract(Networks networks) throws IOException {
    this.networks = networks;
    alice = start();
    bob = start();
  }

  @AfterEach
  void stop() {
    atTheEnd.countDown();
    all.forEach(PeerNetwork::close);
  }

  @Test
  void bothEndsOfAStreamKnowEachOther() throws Exception {
    CompletableFuture<Stream> served = new CompletableFuture<>();
    serve(
        stream -> {
          served.complete(stream);
          holdUntil(atTheEnd);
        });
    Stream opened = open();
    opened.output().write(1);
    opened.output().flush();
    Stream accepted = served.get(LIMIT.toSeconds(), TimeUnit.SECONDS);
    assertThat(opened.remotePeer()).isEqualTo(bob.host().peerId());
    assertThat(accepted.remotePeer()).isEqualTo(alice.host().peerId());
    assertThat(List.of(opened.protocol(), accepted.protocol())).containsOnly(PROTOCOL);
  }

  @Test
  void oneDirectionEndsWhileTheOtherContinues() throws Exception {
    byte[] answer = bytes(MIB);
    serve(
        stream -> {
          byte[] question = stream.input().readAllBytes();
          stream.output().write(question);
          stream.output().write(answer);
        });
    Stream stream = open();
    stream.output().write("question".getBytes(UTF_8));
    stream.closeWrite();
    byte[] received = stream.input().readAllBytes();
    assertThat(received).startsWith("question".getBytes(UTF_8)).endsWith(answer);
    assertThat(received).hasSize(answer.length + "question".length());
    assertThatThrownBy(
            () -> {
              stream.output().write(1);
              stream.output().flush();
            })
        .isInstanceOf(IOException.class);
  }

  @Test
  void largeBodyIsEchoedUnchanged() throws Exception {
    byte[] body = bytes(20 * MIB);
    serve(PeerNetworkContract::echo);
    Stream stream = open();
    Thread writer =
        Thread.startVirtualThread(
            () -> {
              try {
                stream.output().write(body);
                stream.closeWrite();
              } catch (IOException failure) {
                stream.reset();
              }
            });
    assertThat(Arrays.equals(stream.input().readAllBytes(), body)).isTrue();
    writer.join();
  }

  @Test
  void writerWaitsForAReaderThatIsSlow() throws Exception {
    CountDownLatch reads = new CountDownLatch(1);
    CompletableFuture<Integer> count = new CompletableFuture<>();
    serve(
        stream -> {
          holdUntil(reads);
          count.complete(stream.input().readAllBytes().length);
        });
    Stream stream = open();
    stream.writeTimeout(Duration.ofMillis(300));
    int written = writeUntilThereIsNoRoom(stream);
    reads.countDown();
    stream.writeTimeout(LIMIT);
    stream.closeWrite();
    assertThat(count.get(LIMIT.toSeconds(), TimeUnit.SECONDS)).isGreaterThanOrEqualTo(written);
  }

  @Test
  void resetIsNotAnOrderlyEnd() throws Exception {
    CompletableFuture<Integer> served = new CompletableFuture<>();
    CompletableFuture<Throwable> felt = new CompletableFuture<>();
    serve(
        stream -> {
          try {
            served.complete(stream.input().read());
            stream.input().readAllBytes();
            felt.complete(new EOFException("ended in order"));
          } catch (IOException reset) {
            felt.complete(reset);
          }
        });
    Stream stream = open();
    stream.output().write(1);
    stream.output().flush();
    // A reset that comes sooner may keep the handler from ever hearing of the stream.
    assertThat(served.get(LIMIT.toSeconds(), TimeUnit.SECONDS)).isEqualTo(1);
    stream.reset();
    assertThat(felt.get(LIMIT.toSeconds(), TimeUnit.SECONDS))
        .isInstanceOf(IOException.class)
        .isNotInstanceOf(EOFException.class)
        .isNotInstanceOf(SocketTimeoutException.class);
    assertThatThrownBy(() -> stream.input().read()).isInstanceOf(IOException.class);
  }

  @Test
  void failedHandlerResetsOnlyItsStream() throws Exception {
    serve(
        stream -> {
          if (stream.input().read() == 0) {
            throw new IOException("not like this");
          }
        });
    Stream failing = open();
    Stream fine = open();
    failing.output().write(0);
    failing.output().flush();
    assertThatThrownBy(() -> failing.input().read())
        .isInstanceOf(IOException.class)
        .isNotInstanceOf(SocketTimeoutException.class);
    fine.output().write(1);
    fine.output().flush();
    assertThat(fine.input().read()).isEqualTo(-1);
  }

  @Test
  void readThatWaitsTooLongHarmsNothing() throws Exception {
    serve(PeerNetworkContract::echo);
    Stream stream = open();
    stream.readTimeout(Duration.ofMillis(50));
    assertThatThrownBy(() -> stream.input().read()).isInstanceOf(SocketTimeoutException.class);
    stream.readTimeout(LIMIT);
    stream.output().write(7);
    stream.output().flush();
    assertThat(stream.input().read()).isEqualTo(7);
  }

  @Test
  void interruptedReadLeavesTheConnectionAlone() throws Exception {
    serve(PeerNetworkContract::echo);
    Stream stream = open();
    CompletableFuture<Throwable> failure = new CompletableFuture<>();
    Thread reader =
        Thread.startVirtualThread(
            () -> {
              try {
                failure.complete(new AssertionError("read " + stream.input().read()));
              } catch (IOException interrupted) {
                failure.complete(interrupted);
              }
            });
    reader.interrupt();
    assertThat(failure.get(LIMIT.toSeconds(), TimeUnit.SECONDS))
        .isInstanceOf(InterruptedIOException.class);
    Stream other = open();
    other.output().write(7);
    other.output().flush();
    assertThat(other.input().read()).isEqualTo(7);
  }

  @Test
  void streamsBeyondTheLimitOfTheirProtocolAreReset() throws Exception {
    bob.host().register(new ProtocolBinding(PROTOCOL, 2, PeerNetworkContract::echo));
    meet();
    Stream first = open();
    Stream second = open();
    answers(first);
    answers(second);
    assertThatThrownBy(() -> answers(open())).isInstanceOf(IOException.class);
    first.close();
    await().atMost(LIMIT).ignoreExceptions().untilAsserted(() -> answers(open()));
    answers(second);
  }

  @Test
  void protocolThatIsNotServedIsRefused() throws Exception {
    meet();
    assertThatThrownBy(
            () -> {
              Stream stream =
                  alice.host().open(bob.host().peerId(), List.of("/unheard-of/1"), LIMIT);
              stream.output().flush();
              stream.input().read();
            })
        .isInstanceOf(IOException.class);
  }

  @Test
  void dialOfAnUnreachablePeerFailsInTime() throws Exception {
    PeerNetwork gone = start();
    List<Multiaddr> addresses = gone.host().addresses();
    gone.close();
    assertThatThrownBy(() -> alice.host().connect(gone.host().peerId(), addresses, LIMIT))
        .isInstanceOf(IOException.class);
    assertThatThrownBy(() -> alice.host().open(gone.host().peerId(), List.of(PROTOCOL), LIMIT))
        .isInstanceOf(IOException.class);
  }

  @Test
  void anotherPeerAtTheAddressIsRefused() throws Exception {
    PeerNetwork carol = start();
    assertThatThrownBy(
            () -> alice.host().connect(carol.host().peerId(), bob.host().addresses(), LIMIT))
        .isInstanceOf(IOException.class);
    assertThat(alice.host().isConnected(carol.host().peerId())).isFalse();
  }

  @Test
  void peerIsDialledAtTheAddressesThatItSigned() throws Exception {
    serve(PeerNetworkContract::echo);
    PeerRecord signed = PeerRecord.open(bob.host().signedRecord().encoded());
    assertThat(signed.peerId()).isEqualTo(bob.host().peerId());
    assertThat(signed.addresses()).isEqualTo(bob.host().addresses());
    PeerNetwork carol = start();
    carol.host().remember(signed, Duration.ofMinutes(1));
    carol.host().remember(new PeerRecord(bob.host().peerId(), 0, List.of()), Duration.ofMinutes(1));
    answers(carol.host().open(bob.host().peerId(), List.of(PROTOCOL), LIMIT));
  }

  @Test
  void lossOfAConnectionIsNoticed() throws Exception {
    serve(PeerNetworkContract::echo);
    Stream stream = open();
    answers(stream);
    bob.close();
    assertThatThrownBy(() -> stream.input().readAllBytes())
        .isInstanceOf(IOException.class)
        .isNotInstanceOf(SocketTimeoutException.class);
    await().atMost(LIMIT).until(() -> !alice.host().isConnected(bob.host().peerId()));
  }

  @Test
  void viewShowsConnectionsAndTopics() throws Exception {
    alice.gossip().subscribe(TOPIC, hearing(new LinkedBlockingQueue<>()));
    bob.gossip().subscribe(TOPIC, hearing(new LinkedBlockingQueue<>()));
    meet();
    await()
        .atMost(LIMIT)
        .untilAsserted(
            () -> {
              NetworkSnapshot view = alice.view();
              assertThat(view.connections())
                  .singleElement()
                  .satisfies(
                      connection -> {
                        assertThat(connection.peerId()).isEqualTo(bob.host().peerId());
                        assertThat(connection.outbound()).isTrue();
                        assertThat(connection.agent()).isNotEmpty();
                      });
              assertThat(view.topics())
                  .containsExactly(
                      new NetworkSnapshot.Topic(
                          TOPIC, List.of(bob.host().peerId()), List.of(bob.host().peerId())));
            });
    assertThat(alice.view().addresses())
        .isNotEmpty()
        .allMatch(address -> address.endsWith("/p2p/" + alice.host().peerId()));
  }

  @Test
  void messageReachesItsSubscribersAndNotItsAuthor() throws Exception {
    BlockingQueue<HeardMessage> atAlice = new LinkedBlockingQueue<>();
    BlockingQueue<HeardMessage> atBob = new LinkedBlockingQueue<>();
    alice.gossip().subscribe(TOPIC, hearing(atAlice));
    bob.gossip().subscribe(TOPIC, hearing(atBob));
    bob.gossip().subscribe(TOPIC + "/other", hearing(atBob));
    meet();
    await().atMost(LIMIT).until(() -> alice.gossip().subscribers(TOPIC).size() == 1);
    assertThat(alice.gossip().publish(TOPIC, "hello".getBytes(UTF_8))).isEqualTo(1);
    HeardMessage heard = heard(atBob);
    assertThat(heard.author()).isEqualTo(alice.host().peerId());
    assertThat(heard.payload()).isEqualTo("hello".getBytes(UTF_8));
    bob.gossip().publish(TOPIC, "back".getBytes(UTF_8));
    assertThat(heard(atAlice).payload()).isEqualTo("back".getBytes(UTF_8));
    assertThat(atAlice).isEmpty();
    assertThat(atBob).isEmpty();
  }

  @Test
  void messagePublishedRightAfterConnectingIsDelivered() throws Exception {
    BlockingQueue<HeardMessage> atBob = new LinkedBlockingQueue<>();
    bob.gossip().subscribe(TOPIC, hearing(atBob));
    meet();
    await().atMost(LIMIT).until(() -> alice.gossip().publish(TOPIC, new byte[] {1}) > 0);
    assertThat(heard(atBob).author()).isEqualTo(alice.host().peerId());
  }

  @Test
  void messageWithoutSubscribersHasNoRecipients() throws Exception {
    meet();
    assertThat(alice.gossip().publish(TOPIC, new byte[] {1})).isZero();
    assertThat(alice.gossip().subscribers(TOPIC)).isEmpty();
  }

  @Test
  void messageIsForwardedOnlyIfItIsAccepted() throws Exception {
    PeerNetwork carol = start();
    BlockingQueue<HeardMessage> atCarol = new LinkedBlockingQueue<>();
    CountDownLatch rejected = new CountDownLatch(1);
    alice.gossip().subscribe(TOPIC, hearing(new LinkedBlockingQueue<>()));
    bob.gossip()
        .subscribe(
            TOPIC,
            (_, message) -> {
              if (message[0] == 0) {
                rejected.countDown();
                throw new MalformedException("not like this");
              }
              return () -> {};
            });
    carol.gossip().subscribe(TOPIC, hearing(atCarol));
    meet();
    carol.host().connect(bob.host().peerId(), bob.host().addresses(), LIMIT);
    await()
        .atMost(LIMIT)
        .until(
            () ->
                alice.gossip().subscribers(TOPIC).size() == 1
                    && bob.view().topics().getFirst().mesh().size() == 2);
    alice.gossip().publish(TOPIC, new byte[] {0});
    assertThat(rejected.await(LIMIT.toSeconds(), TimeUnit.SECONDS)).isTrue();
    alice.gossip().publish(TOPIC, new byte[] {1});
    HeardMessage first = heard(atCarol);
    assertThat(first.payload()).containsExactly(1);
    assertThat(first.author()).isEqualTo(alice.host().peerId());
  }

  @Test
  void duplicateProtocolRegistrationOrTopicSubscriptionIsRefused() {
    bob.host().register(new ProtocolBinding(PROTOCOL, 1, PeerNetworkContract::echo));
    assertThatIllegalStateException()
        .isThrownBy(() -> bob.host().register(new ProtocolBinding(PROTOCOL, 1, _ -> {})));
    bob.gossip().subscribe(TOPIC, hearing(new LinkedBlockingQueue<>()));
    assertThatIllegalStateException()
        .isThrownBy(() -> bob.gossip().subscribe(TOPIC, hearing(new LinkedBlockingQueue<>())));
  }

  final PeerNetwork start() throws IOException {
    PeerNetwork network = networks.start();
    all.add(network);
    return network;
  }

  final void meet() throws IOException {
    alice.host().connect(bob.host().peerId(), bob.host().addresses(), LIMIT);
  }

  final void serve(StreamHandler handler) throws IOException {
    bob.host().register(new ProtocolBinding(PROTOCOL, 16, handler));
    meet();
  }

  final Stream open() throws IOException {
    Stream stream = alice.host().open(bob.host().peerId(), List.of(PROTOCOL), LIMIT);
    stream.readTimeout(LIMIT);
    return stream;
  }

  /** Writes until there is no room, and returns the number of bytes. */
  static int writeUntilThereIsNoRoom(Stream stream) throws IOException {
    byte[] piece = new byte[64 << 10];
    int written = 0;
    while (written < 64 * MIB) {
      try {
        stream.output().write(piece);
        stream.output().flush();
        written += piece.length;
      } catch (SocketTimeoutException full) {
        return written;
      }
    }
    throw new AssertionError(written + " bytes are stored that are not read");
  }

  static void holdUntil(CountDownLatch latch) throws IOException {
    try {
      if (!latch.await(30, TimeUnit.SECONDS)) {
        throw new IOException("waited in vain");
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException(interrupted.getMessage());
    }
  }

  private static void answers(Stream stream) throws IOException {
    stream.readTimeout(LIMIT);
    stream.output().write(42);
    stream.output().flush();
    if (stream.input().read() != 42) {
      throw new IOException("no echo");
    }
  }

  private static void echo(Stream stream) throws IOException {
    byte[] piece = new byte[16 << 10];
    int count;
    while ((count = stream.input().read(piece)) >= 0) {
      stream.output().write(piece, 0, count);
      stream.output().flush();
    }
  }

  private static TopicReader hearing(BlockingQueue<HeardMessage> heard) {
    return (author, payload) -> () -> heard.add(new HeardMessage(author, payload));
  }

  private static HeardMessage heard(BlockingQueue<HeardMessage> queue) throws InterruptedException {
    @Nullable HeardMessage message = queue.poll(LIMIT.toSeconds(), TimeUnit.SECONDS);
    assertThat(message).isNotNull();
    return message;
  }

  private static byte[] bytes(int count) {
    byte[] bytes = new byte[count];
    new Random(count).nextBytes(bytes);
    return bytes;
  }
}
