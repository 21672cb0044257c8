package io.grapevine.network;

import com.google.protobuf.MessageLite;
import io.grapevine.coordination.machine.MonotonicClock;
import io.grapevine.libp2p.host.Stream;
import io.grapevine.libp2p.host.StreamHandler;
import io.grapevine.libp2p.multiformats.LengthPrefixed;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.libp2p.transport.Sockets;
import io.grapevine.limits.RateLimit;
import java.io.EOFException;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import org.jspecify.annotations.Nullable;

/**
 * Serves streams of length-prefixed frames, one frame at a time. Each stream is rate-limited: it
 * may send one second's worth of frames in a burst, and further frames are delayed.
 */
public final class FrameServer implements StreamHandler {
  private final int maxFrame;
  private final int framesPerSecond;
  private final Duration maxSilence;
  private final NetworkObserver observer;
  private final FrameHandler handler;

  /** Processes the frames received on a stream. */
  @FunctionalInterface
  public interface FrameHandler {
    /** Returns the response, or null if the protocol has none. Throwing terminates the stream. */
    @Nullable MessageLite handle(byte[] frame, PeerId sender) throws IOException;
  }

  /**
   * Creates a server that passes each frame to the handler.
   *
   * @param maxFrame the maximum frame size, in bytes
   * @param framesPerSecond the sustained rate limit per stream
   * @param maxSilence the read timeout
   */
  public FrameServer(
      int maxFrame,
      int framesPerSecond,
      Duration maxSilence,
      NetworkObserver observer,
      FrameHandler handler) {
    this.maxFrame = maxFrame;
    this.framesPerSecond = framesPerSecond;
    this.maxSilence = maxSilence;
    this.observer = observer;
    this.handler = handler;
  }

  @Override
  public void handle(Stream stream) throws IOException {
    stream.readTimeout(maxSilence);
    InstantSource clock = new MonotonicClock();
    RateLimit rate = RateLimit.perSecond(framesPerSecond);
    try {
      while (true) {
        while (!rate.tryUse(clock.instant())) {
          Thread.sleep(rate.untilNext(clock.instant()));
        }
        MessageLite answer =
            handler.handle(LengthPrefixed.read(stream.input(), maxFrame), stream.remotePeer());
        if (answer != null) {
          LengthPrefixed.send(stream.output(), answer.toByteArray());
        }
      }
    } catch (EOFException end) {
      stream.close();
    } catch (MalformedException malformed) {
      observer.streamMalformed(stream.protocol());
      throw malformed;
    } catch (InterruptedException interrupted) {
      throw Sockets.interrupted(interrupted);
    }
  }
}
