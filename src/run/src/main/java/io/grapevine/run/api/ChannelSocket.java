package io.grapevine.run.api;

import io.grapevine.rest.problem.ProblemException;
import io.grapevine.run.channel.ChannelException;
import io.grapevine.run.channel.JobChannel;
import jakarta.websocket.CloseReason;
import jakarta.websocket.Endpoint;
import jakarta.websocket.EndpointConfig;
import jakarta.websocket.Session;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.databind.json.JsonMapper;

/**
 * Joins a client's WebSocket to a channel. A binary message carries bytes, and an empty one ends
 * its direction. A text message from the peer reports an error. Both directions block instead of
 * buffering, so the window of the channel reaches the client as TCP's own back pressure.
 */
final class ChannelSocket extends Endpoint implements FrameDecoder.Listener {
  private static final Logger LOG = LoggerFactory.getLogger(ChannelSocket.class);

  /** Most bytes of a message to the client. */
  private static final int MESSAGE_MAX = 64 << 10;

  /** Keeps proxies from closing an idle connection, and finds a client that has vanished. */
  private static final long HEARTBEAT_SECONDS = 20;

  private static final String SEND_TIMEOUT = "org.apache.tomcat.websocket.BLOCKING_SEND_TIMEOUT";

  private interface Send {
    void run() throws IOException;
  }

  private final JobChannel channel;
  private final Function<IOException, ProblemException> explain;
  private final Runnable onEnd;
  private final Lock sending = new ReentrantLock();
  private final CountDownLatch ended = new CountDownLatch(1);
  private final AtomicBoolean isEnded = new AtomicBoolean();
  private volatile @Nullable Session session;
  private volatile boolean hasWorkerEnded;

  /**
   * @param explain tells the client why the channel broke
   * @param onEnd is called once
   */
  ChannelSocket(
      JobChannel channel, Function<IOException, ProblemException> explain, Runnable onEnd) {
    this.channel = channel;
    this.explain = explain;
    this.onEnd = onEnd;
    // The container never calls an endpoint whose client leaves during the handshake.
    Thread.ofVirtual().name("grapevine-channel-heartbeat").start(this::beat);
  }

  @Override
  public void onOpen(Session opened, EndpointConfig config) {
    session = opened;
    // A client may pause for as long as it likes, as a pager does.
    opened.getUserProperties().put(SEND_TIMEOUT, TimeUnit.DAYS.toMillis(20));
    Thread.ofVirtual().name("grapevine-channel-socket").start(() -> toClient(opened));
  }

  @Override
  public void onBytes(byte[] bytes, int offset, int length) throws IOException {
    if (isEnded.get()) {
      // Only the end of the connection stops a client that writes and does not read.
      throw new ClosedChannelException();
    }
    try {
      channel.output().write(bytes, offset, length);
    } catch (IOException broken) {
      // While the other direction is open, its reader reports the failure after the last bytes.
      if (hasWorkerEnded) {
        refuse(client());
      }
    }
  }

  @Override
  public void onEmptyMessage() {
    try {
      channel.closeWrite();
    } catch (IOException broken) {
      LOG.trace("A channel broke before its client had ended", broken);
    }
  }

  @Override
  public void onPing(byte[] body) {
    try {
      send(() -> client().getBasicRemote().sendPong(ByteBuffer.wrap(body)));
    } catch (IOException | IllegalStateException gone) {
      end();
    }
  }

  @Override
  public void onCloseFrame() throws IOException {
    client().close();
  }

  /** The container opens the session before it reads the first frame. */
  private Session client() {
    return Objects.requireNonNull(session);
  }

  private void refuse(Session client) {
    try {
      fail(client, new ChannelException("The other end of the channel takes no more bytes."));
    } catch (IOException | IllegalStateException gone) {
      end();
    }
  }

  private void toClient(Session client) {
    byte[] buffer = new byte[MESSAGE_MAX];
    try {
      for (int count = 0; count >= 0; ) {
        try {
          InputStream in = channel.input();
          count = in.read(buffer);
        } catch (IOException broken) {
          fail(client, broken);
          return;
        }
        ByteBuffer message = ByteBuffer.wrap(buffer, 0, Math.max(0, count));
        send(() -> client.getBasicRemote().sendBinary(message));
      }
      hasWorkerEnded = true;
    } catch (IOException | IllegalStateException gone) {
      end();
    }
  }

  private void fail(Session client, IOException broken) throws IOException {
    if (!isEnded.get()) {
      ProblemException problem = explain.apply(broken);
      var error = Map.of("status", problem.type().status(), "detail", problem.detail());
      channel.close();
      send(() -> client.getBasicRemote().sendText(JsonMapper.shared().writeValueAsString(error)));
      send(client::close);
      end();
    }
  }

  /**
   * An unsolicited pong needs no answer (RFC 6455, 5.5.3), which a blocked client could not give.
   */
  private void beat() {
    try {
      while (!ended.await(HEARTBEAT_SECONDS, TimeUnit.SECONDS)) {
        Session client = session;
        if (client == null) {
          break;
        }
        send(() -> client.getBasicRemote().sendPong(ByteBuffer.allocate(0)));
      }
    } catch (IOException | IllegalStateException | InterruptedException gone) {
      LOG.trace("The client of a channel has left", gone);
    }
    end();
  }

  private void send(Send write) throws IOException {
    sending.lock();
    try {
      write.run();
    } finally {
      sending.unlock();
    }
  }

  @Override
  public void onClose(Session closed, CloseReason reason) {
    end();
  }

  @Override
  public void onError(Session failed, Throwable error) {
    LOG.debug("The WebSocket of a channel has failed", error);
    end();
  }

  /** Closes the channel. It may be repeated. */
  void end() {
    if (isEnded.compareAndSet(false, true)) {
      ended.countDown();
      channel.close();
      onEnd.run();
    }
  }
}
