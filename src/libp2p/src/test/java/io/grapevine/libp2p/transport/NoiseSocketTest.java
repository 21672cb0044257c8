package io.grapevine.libp2p.transport;

import static io.grapevine.libp2p.noise.NoiseCipher.CHACHA_POLY;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.noise.CipherState;
import io.grapevine.libp2p.noise.NoiseException;
import io.grapevine.libp2p.noise.NoiseHandshake;
import io.grapevine.libp2p.noise.NoiseIdentity;
import io.grapevine.libp2p.noise.NoiseSession;
import io.grapevine.libp2p.pnet.NetworkCipher;
import io.grapevine.libp2p.pnet.PreSharedKey;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A channel sends a greeting and then bulk, and the tests read the recording of its socket. */
class NoiseSocketTest {
  private static final byte[] GREETING = {1, 2, 3};
  private static final byte[] BULK = new byte[5000];
  private static final int FRAMING = Short.BYTES + CipherState.TAG_BYTES;
  private static final int BULK_START = NetworkCipher.NONCE_BYTES + GREETING.length + FRAMING;

  private final SecureRandom random = new SecureRandom();
  private final PreSharedKey key = PreSharedKey.generate(random);
  private NoiseSession receiver;
  private byte[] wire;

  @BeforeEach
  void record() throws IOException {
    NoiseHandshake dialer = NoiseHandshake.initiator(CHACHA_POLY, identity(), List.of(), random);
    NoiseHandshake listener = NoiseHandshake.responder(CHACHA_POLY, identity(), List.of(), random);

    if (!(listener.receive(dialer.start()) instanceof NoiseHandshake.Step.Reply(byte[] second)
        && dialer.receive(second)
            instanceof NoiseHandshake.Step.Established(byte[] third, NoiseSession sender))) {
      throw new AssertionError("the handshake has three messages");
    }
    receiver = ((NoiseHandshake.Step.Established) listener.receive(third)).session();
    ByteArrayOutputStream recording = new ByteArrayOutputStream();
    NoiseSocket channel = channel(new Wire(InputStream.nullInputStream(), recording), sender);
    send(channel, GREETING);
    channel.encryptOnce();
    channel.handshakeOver();
    send(channel, BULK);
    wire = recording.toByteArray();
  }

  @Test
  void channelReadsAMessageThatArrivesTogetherWithTheGreeting() throws IOException {
    NoiseSocket channel =
        channel(
            new Wire(new ByteArrayInputStream(wire), OutputStream.nullOutputStream()), receiver);

    assertThat(new NoiseSocketStreams(channel).input().readNBytes(3)).isEqualTo(GREETING);
    channel.encryptOnce();
    channel.handshakeOver();

    assertThat(new NoiseSocketStreams(channel).input().readAllBytes()).isEqualTo(BULK);
  }

  @Test
  void messageIsEncryptedOnceAndOnlyItsLengthWithTheNetworkKey() throws IOException {
    int start = decryptUpToTheBulk();
    receiver.receiver().mixKey(key.toBytes());

    assertThat(ByteBuffer.wrap(wire).getShort(BULK_START)).isEqualTo((short) (wire.length - start));
    assertThat(receiver.receiver().decrypt(wire, start, wire.length - start, wire, start))
        .isEqualTo(BULK.length);
  }

  @Test
  void messageCannotBeReadWithTheKeysOfNoiseAlone() throws IOException {
    int start = decryptUpToTheBulk();

    assertThatThrownBy(
            () -> receiver.receiver().decrypt(wire, start, wire.length - start, wire, start))
        .isInstanceOf(NoiseException.class);
  }

  /** Returns where the ciphertext of the bulk begins. */
  private int decryptUpToTheBulk() throws IOException {
    int from = NetworkCipher.NONCE_BYTES;
    new NetworkCipher(key, Arrays.copyOf(wire, from))
        .apply(wire, from, BULK_START + Short.BYTES - from, wire, from);
    int greeting = from + Short.BYTES;
    receiver.receiver().decrypt(wire, greeting, BULK_START - greeting, wire, greeting);
    return BULK_START + Short.BYTES;
  }

  private NoiseIdentity identity() {
    return NoiseIdentity.create(KeyPair.generate(random), random);
  }

  private NoiseSocket channel(Wire raw, NoiseSession session) throws IOException {
    ProtectedSocket socket = ProtectedSocket.dialed(raw, key, random);
    long deadline = System.nanoTime() + Duration.ofDays(1).toNanos();
    return new NoiseSocket(socket, session, new DeadlineInput(socket.in(), deadline, _ -> {}));
  }

  private static void send(NoiseSocket channel, byte[] plaintext) throws IOException {
    NoiseSocketStreams streams = new NoiseSocketStreams(channel);
    streams.output().write(plaintext);
    streams.send();
  }

  private record Wire(InputStream input, OutputStream output) implements RawConnection {
    @Override
    public void readTimeout(Duration timeout) {}

    @Override
    public void closeWrite() {}

    @Override
    public InetSocketAddress local() {
      return new InetSocketAddress(0);
    }

    @Override
    public InetSocketAddress remote() {
      return new InetSocketAddress(0);
    }

    @Override
    public void close() {}
  }
}
