package io.grapevine.libp2p.noise;

import io.grapevine.libp2p.identity.PublicKey;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.noise.NoiseException.Reason;
import io.grapevine.libp2p.peer.PeerId;
import java.security.SecureRandom;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * One side of the Noise handshake, as a state machine over complete messages. The driver sends the
 * messages that {@link #start} and {@link #receive} return, each with a two-byte length prefix, and
 * passes received messages to {@link #receive}.
 *
 * <p>The remote's signature and, if a specific peer is expected, its peer id are verified before
 * the rest of its payload is used. After a failure, all keys are discarded and the instance is
 * unusable. Not thread-safe.
 */
public final class NoiseHandshake {

  private static final byte[] NO_BYTES = {};

  private final NoiseIdentity identity;
  private final @Nullable PeerId expectedPeer;
  private final List<String> muxers;
  private final XxHandshake xx;
  private final boolean initiator;
  private Stage stage;

  /** The step that this side performs next. */
  private enum Stage {
    SENDS_FIRST,
    AWAITS_FIRST,
    AWAITS_SECOND,
    AWAITS_THIRD,
    ENDED
  }

  /** What to do after a message. */
  public sealed interface Step {

    /** Send this message and wait for the next one. */
    // The array is an immutable value by contract.
    @SuppressWarnings("ArrayRecordComponent")
    record Reply(byte[] message) implements Step {}

    /**
     * The handshake is complete once this message has been sent.
     *
     * @param message the last message, empty if there is none to send
     */
    // The array is an immutable value by contract.
    @SuppressWarnings("ArrayRecordComponent")
    record Established(byte[] message, NoiseSession session) implements Step {}
  }

  private NoiseHandshake(
      NoiseCipher cipher,
      NoiseIdentity identity,
      @Nullable PeerId expectedPeer,
      List<String> muxers,
      SecureRandom random,
      boolean initiator) {
    if (muxers.size() > NoisePayload.MAX_MUXERS) {
      throw new IllegalArgumentException(muxers.size() + " multiplexers exceed the limit");
    }
    this.identity = identity;
    this.expectedPeer = expectedPeer;
    this.muxers = List.copyOf(muxers);
    this.xx =
        new XxHandshake(cipher, NO_BYTES, identity.staticKey(), () -> DhKeyPair.generate(random));
    this.initiator = initiator;
    this.stage = initiator ? Stage.SENDS_FIRST : Stage.AWAITS_FIRST;
  }

  /**
   * Creates the dialling side of a handshake with a specific peer.
   *
   * @param muxers our multiplexers in order of preference; if empty, the multiplexer is negotiated
   *     after the handshake
   */
  public static NoiseHandshake initiator(
      NoiseCipher cipher,
      NoiseIdentity identity,
      PeerId expectedPeer,
      List<String> muxers,
      SecureRandom random) {
    return new NoiseHandshake(cipher, identity, expectedPeer, muxers, random, true);
  }

  /** Creates the dialling side of a handshake that accepts any peer. */
  public static NoiseHandshake initiator(
      NoiseCipher cipher, NoiseIdentity identity, List<String> muxers, SecureRandom random) {
    return new NoiseHandshake(cipher, identity, null, muxers, random, true);
  }

  /** Creates the listening side of a handshake. */
  public static NoiseHandshake responder(
      NoiseCipher cipher, NoiseIdentity identity, List<String> muxers, SecureRandom random) {
    return new NoiseHandshake(cipher, identity, null, muxers, random, false);
  }

  /** Returns the first message. Only the initiator calls this, exactly once. */
  public byte[] start() throws NoiseException {
    if (stage != Stage.SENDS_FIRST) {
      throw new IllegalStateException("cannot start a handshake in state " + stage);
    }
    stage = Stage.AWAITS_SECOND;
    return xx.writeFirst(NO_BYTES);
  }

  /**
   * Processes the remote's next message, without its length prefix.
   *
   * @throws NoiseException if the message is malformed or not authentic, the remote is not the
   *     expected peer, or there is no common multiplexer; the connection must be closed
   */
  public Step receive(byte[] message) throws NoiseException {
    boolean completed = false;
    try {
      Step step = advance(message);
      completed = true;
      return step;
    } catch (MalformedException e) {
      throw new NoiseException(Reason.MALFORMED, "Noise payload: " + e.getMessage(), e);
    } finally {
      if (!completed) {
        abort();
      }
    }
  }

  /** Aborts the handshake and discards all keys, for example after a timeout. */
  public void abort() {
    stage = Stage.ENDED;
    xx.destroy();
  }

  private Step advance(byte[] message) throws NoiseException, MalformedException {
    return switch (stage) {
      case AWAITS_FIRST -> {
        // The first message is not encrypted, so it should have no payload. Any payload is ignored.
        xx.readFirst(message);
        stage = Stage.AWAITS_THIRD;
        yield new Step.Reply(xx.writeSecond(identity.payload(muxers).encode()));
      }
      case AWAITS_SECOND -> {
        NoisePayload payload = NoisePayload.decode(xx.readSecond(message));
        PublicKey remoteKey = verify(payload);
        String muxer = chooseMuxer(muxers, payload.muxers());
        byte[] third = xx.writeThird(identity.payload(muxers).encode());
        yield new Step.Established(third, establish(remoteKey, muxer, payload.incarnation()));
      }
      case AWAITS_THIRD -> {
        NoisePayload payload = NoisePayload.decode(xx.readThird(message));
        PublicKey remoteKey = verify(payload);
        String muxer = chooseMuxer(payload.muxers(), muxers);
        yield new Step.Established(NO_BYTES, establish(remoteKey, muxer, payload.incarnation()));
      }
      case SENDS_FIRST, ENDED ->
          throw new IllegalStateException("cannot receive a message in state " + stage);
    };
  }

  private PublicKey verify(NoisePayload payload) throws NoiseException, MalformedException {
    PublicKey key = PublicKey.decode(payload.identityKey());
    if (!key.verify(NoiseIdentity.signedBytes(xx.remoteStatic()), payload.signature())) {
      throw new NoiseException(
          Reason.NOT_AUTHENTIC, "Noise key is not signed by the peer's identity key");
    }
    PeerId expected = expectedPeer;
    if (expected != null && !expected.equals(key.peerId())) {
      throw new NoiseException(
          Reason.IDENTITY_MISMATCH, "peer is " + key.peerId() + ", expected " + expected);
    }
    return key;
  }

  /**
   * Returns the initiator's first multiplexer that the responder supports, or null if either side
   * listed none.
   */
  private static @Nullable String chooseMuxer(List<String> initiators, List<String> responders)
      throws NoiseException {
    if (initiators.isEmpty() || responders.isEmpty()) {
      return null;
    }
    for (String muxer : initiators) {
      if (responders.contains(muxer)) {
        return muxer;
      }
    }
    throw new NoiseException(Reason.NO_COMMON_MUXER, "peers have no multiplexer in common");
  }

  private NoiseSession establish(
      PublicKey remoteKey, @Nullable String muxer, @Nullable Incarnation incarnation) {
    stage = Stage.ENDED;
    byte[] transcript = xx.hash();
    CipherState[] ciphers = xx.split();
    return new NoiseSession(
        remoteKey.peerId(),
        transcript,
        ciphers[initiator ? 0 : 1],
        ciphers[initiator ? 1 : 0],
        Optional.ofNullable(muxer),
        Optional.ofNullable(incarnation));
  }
}
