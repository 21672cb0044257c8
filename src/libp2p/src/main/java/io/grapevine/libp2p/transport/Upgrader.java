package io.grapevine.libp2p.transport;

import static java.util.Objects.requireNonNull;

import com.sun.management.HotSpotDiagnosticMXBean;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.multistream.MultistreamSelect;
import io.grapevine.libp2p.noise.NoiseCipher;
import io.grapevine.libp2p.noise.NoiseHandshake;
import io.grapevine.libp2p.noise.NoiseIdentity;
import io.grapevine.libp2p.noise.NoiseSession;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.libp2p.pnet.Greeting;
import io.grapevine.libp2p.pnet.PreSharedKey;
import io.grapevine.libp2p.resources.ByteBudget;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Upgrades a socket or circuit to a {@link MuxConnection}. The steps are private network encryption
 * (if there is a key), multistream-select, the Noise handshake, and Yamux. Yamux is negotiated
 * within the handshake or, if the remote does not support that, by multistream-select over the
 * encrypted channel. All steps share one deadline, and the socket is closed if any of them fails.
 */
public final class Upgrader {
  private static final String YAMUX = "/yamux/1.0.0";

  private final NoiseIdentity identity;
  private final SecureRandom random;
  private final ConnectionTimes times;
  private final ByteBudget memory;
  private final Optional<Greeting> greeting;
  private final List<String> muxers;

  /** The ciphers by their protocol ids, the preferred one first. */
  private final Map<String, NoiseCipher> ciphers = new LinkedHashMap<>();

  /**
   * @param memory the budget that the connections share
   * @param greeting the exchange that runs before Yamux with each peer that also supports it
   */
  public Upgrader(
      NoiseIdentity identity,
      SecureRandom random,
      ConnectionTimes times,
      ByteBudget memory,
      Optional<Greeting> greeting) {
    // Offer AES-GCM only if a greeting is configured. Other libp2p implementations support neither
    // feature, and their refusal of AES-GCM would cost an extra round trip.
    this(identity, random, times, memory, greeting, greeting.isPresent() && isAesAccelerated());
  }

  Upgrader(
      NoiseIdentity identity,
      SecureRandom random,
      ConnectionTimes times,
      ByteBudget memory,
      Optional<Greeting> greeting,
      boolean offersAes) {
    this.greeting = greeting;
    this.muxers = greeting.map(one -> List.of(one.protocol(), YAMUX)).orElse(List.of(YAMUX));
    this.memory = memory;
    this.identity = identity;
    this.random = random;
    this.times = times;
    if (offersAes) {
      ciphers.put(NoiseCipher.AES_GCM.protocolId(), NoiseCipher.AES_GCM);
    }
    ciphers.put(NoiseCipher.CHACHA_POLY.protocolId(), NoiseCipher.CHACHA_POLY);
  }

  /**
   * Whether AES is hardware-accelerated. This requires the C2 compiler and AES instructions, which
   * a Raspberry Pi 4 lacks, for example. Without them, ChaCha20 is faster.
   */
  private static boolean isAesAccelerated() {
    try {
      var jvm = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
      return jvm != null
          && Boolean.parseBoolean(jvm.getVMOption("UseAES").getValue())
          && jvm.getVMOption("TieredStopAtLevel").getValue().equals("4");
    } catch (IllegalArgumentException | LinkageError otherJvm) {
      return false;
    }
  }

  /**
   * Upgrades an outbound socket. The connection is not started yet.
   *
   * @param expected the peer that must answer; empty accepts any
   * @param key the key of the private network; empty if there is none
   * @throws ForeignNetworkException if the remote has a different key or no key
   * @throws io.grapevine.libp2p.noise.NoiseException if the handshake fails, for example because a
   *     different peer answers
   */
  public MuxConnection dialed(
      RawConnection socket,
      Optional<PeerId> expected,
      Optional<PreSharedKey> key,
      Duration timeout,
      ConnectionListener listener)
      throws IOException {
    return upgrade(
        socket,
        timeout,
        listener,
        true,
        _ ->
            key.isPresent()
                ? ProtectedSocket.dialed(socket, key.get(), random)
                : ProtectedSocket.plain(socket),
        (in, out) -> {
          NoiseCipher cipher = proposeSecurity(in, out);
          NoiseHandshake handshake =
              expected.isPresent()
                  ? NoiseHandshake.initiator(cipher, identity, expected.get(), muxers, random)
                  : NoiseHandshake.initiator(cipher, identity, muxers, random);
          return initiate(handshake, in, out);
        });
  }

  /**
   * Negotiates the cipher. A malformed reply indicates a different network key, since the
   * multistream header then decrypts to garbage.
   */
  private NoiseCipher proposeSecurity(InputStream in, OutputStream out) throws IOException {
    try {
      List<String> ids = List.copyOf(ciphers.keySet());
      return requireNonNull(ciphers.get(require(MultistreamSelect.propose(in, out, ids))));
    } catch (MalformedException unreadable) {
      throw new ForeignNetworkException("the remote has another network key", unreadable);
    }
  }

  /**
   * Upgrades an inbound socket. The connection is not started yet.
   *
   * @param keys the keys of the private network; empty if there is none
   * @throws ForeignNetworkException if the remote has none of these keys
   */
  public MuxConnection accepted(
      RawConnection socket, List<PreSharedKey> keys, Duration timeout, ConnectionListener listener)
      throws IOException {
    return upgrade(
        socket,
        timeout,
        listener,
        false,
        limited ->
            keys.isEmpty()
                ? ProtectedSocket.plain(socket)
                : ProtectedSocket.accepted(socket, keys, limited, random),
        (in, out) -> {
          NoiseCipher cipher =
              requireNonNull(ciphers.get(MultistreamSelect.answer(in, out, ciphers::containsKey)));
          NoiseHandshake handshake = NoiseHandshake.responder(cipher, identity, muxers, random);
          return complete(handshake, in, out);
        });
  }

  /** Wraps the socket in the private network's encryption, if there is any. */
  @FunctionalInterface
  private interface Protection {
    ProtectedSocket apply(DeadlineInput limited) throws IOException;
  }

  /** The part of a handshake that differs between the two sides. */
  @FunctionalInterface
  private interface Handshake {
    NoiseSession run(DeadlineInput in, OutputStream out) throws IOException;
  }

  private MuxConnection upgrade(
      RawConnection socket,
      Duration timeout,
      ConnectionListener listener,
      boolean outbound,
      Protection protection,
      Handshake handshake)
      throws IOException {
    try {
      long deadline = System.nanoTime() + timeout.toNanos();
      ProtectedSocket wire =
          protection.apply(
              DeadlineInput.of(socket, socket.input(), OutputStream.nullOutputStream(), deadline));
      OutputStream out = new BufferedOutputStream(wire.out());
      DeadlineInput in = DeadlineInput.of(socket, wire.in(), out, deadline);
      NoiseSession session = handshake.run(in, out);
      out.flush();
      NoiseSocket channel = new NoiseSocket(wire, session, in);
      byte[] early =
          session.muxer().isPresent()
              ? greet(channel, outbound)
              : negotiateMuxer(channel, outbound);
      channel.handshakeOver();
      return new MuxConnection(
          channel, early, outbound, times, listener, memory.open(session.remotePeer()));
    } catch (IOException | RuntimeException e) {
      Sockets.closeQuietly(socket);
      throw e;
    }
  }

  /** Runs the greeting if both sides chose it, and returns any bytes received after it. */
  private byte[] greet(NoiseSocket channel, boolean outbound) throws IOException {
    if (greeting.isEmpty() || channel.noise().muxer().equals(Optional.of(YAMUX))) {
      return new byte[0];
    }
    NoiseSocketStreams streams = new NoiseSocketStreams(channel);
    PeerId peer = channel.noise().remotePeer();
    greeting.get().exchange(peer, outbound, streams.input(), streams.output());
    streams.send();
    channel.encryptOnce();
    return streams.unread();
  }

  /**
   * Negotiates Yamux with multistream-select, and returns any bytes received after the negotiation.
   */
  private static byte[] negotiateMuxer(NoiseSocket channel, boolean outbound) throws IOException {
    NoiseSocketStreams streams = new NoiseSocketStreams(channel);
    if (outbound) {
      require(MultistreamSelect.propose(streams.input(), streams.output(), List.of(YAMUX)));
    } else {
      MultistreamSelect.answer(streams.input(), streams.output(), YAMUX::equals);
      streams.send();
    }
    return streams.unread();
  }

  /** Sends the first message of a Noise handshake and completes it. */
  static NoiseSession initiate(NoiseHandshake handshake, InputStream in, OutputStream out)
      throws IOException {
    writeMessage(out, handshake.start());
    return complete(handshake, in, out);
  }

  private static NoiseSession complete(NoiseHandshake handshake, InputStream in, OutputStream out)
      throws IOException {
    DataInputStream source = new DataInputStream(in);
    try {
      while (true) {
        byte[] message = new byte[source.readUnsignedShort()];
        source.readFully(message);
        switch (handshake.receive(message)) {
          case NoiseHandshake.Step.Reply(byte[] reply) -> writeMessage(out, reply);
          case NoiseHandshake.Step.Established(byte[] last, NoiseSession session) -> {
            if (last.length > 0) {
              writeMessage(out, last);
            }
            return session;
          }
        }
      }
    } catch (IOException e) {
      handshake.abort();
      throw e;
    }
  }

  /** Writes a handshake message with its length prefix in a single write. */
  private static void writeMessage(OutputStream out, byte[] message) throws IOException {
    out.write(
        ByteBuffer.allocate(Short.BYTES + message.length)
            .putShort((short) message.length)
            .put(message)
            .array());
  }

  private static String require(Optional<String> agreed) throws IOException {
    return agreed.orElseThrow(
        () -> new IOException("remote supports none of our security protocols or multiplexers"));
  }
}
