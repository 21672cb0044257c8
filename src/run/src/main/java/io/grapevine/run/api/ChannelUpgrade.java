package io.grapevine.run.api;

import jakarta.servlet.ServletException;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletRequestWrapper;
import jakarta.servlet.http.HttpUpgradeHandler;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Objects;
import org.apache.tomcat.util.net.AbstractEndpoint.Handler.SocketState;
import org.apache.tomcat.util.net.SocketEvent;
import org.apache.tomcat.util.net.SocketWrapperBase;
import org.apache.tomcat.websocket.server.WsHttpUpgradeHandler;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tomcat's WebSocket with a {@link FrameDecoder} in place of its own. Tomcat unmasks with a
 * volatile write for each byte, which costs more than the whole further way to the worker. It still
 * does the handshake, the sending and the closing.
 *
 * <p>Tomcat creates this class, so it is public and has no arguments.
 */
public final class ChannelUpgrade extends WsHttpUpgradeHandler {
  private static final Logger LOG = LoggerFactory.getLogger(ChannelUpgrade.class);
  private static final int BUFFER_SIZE = 64 << 10;

  private final ByteBuffer input = ByteBuffer.allocate(BUFFER_SIZE);
  private volatile @Nullable SocketWrapperBase<?> socket;
  private volatile @Nullable FrameDecoder decoder;

  /** A request whose upgrade to a WebSocket passes the client's frames to a listener. */
  static HttpServletRequest of(HttpServletRequest request, FrameDecoder.Listener listener) {
    return new HttpServletRequestWrapper(request) {
      @Override
      public <T extends HttpUpgradeHandler> T upgrade(Class<T> type)
          throws IOException, ServletException {
        ChannelUpgrade handler = super.upgrade(ChannelUpgrade.class);
        handler.decoder = new FrameDecoder(listener);
        return type.cast(handler);
      }
    };
  }

  @Override
  public void setSocketWrapper(SocketWrapperBase<?> wrapper) {
    super.setSocketWrapper(wrapper);
    socket = wrapper;
  }

  @Override
  public SocketState upgradeDispatch(SocketEvent event) {
    if (event != SocketEvent.OPEN_READ) {
      return super.upgradeDispatch(event);
    }
    try {
      if (readAvailable(Objects.requireNonNull(socket), Objects.requireNonNull(decoder))) {
        return SocketState.UPGRADED;
      }
    } catch (IOException ended) {
      LOG.trace("The client of a channel has left, or has sent a malformed frame", ended);
    }
    return super.upgradeDispatch(SocketEvent.ERROR);
  }

  /** Tomcat reads 8 KiB at a time. They are collected, so that the channel gets large frames. */
  private boolean readAvailable(SocketWrapperBase<?> from, FrameDecoder to) throws IOException {
    int count;
    do {
      try {
        count = from.read(false, input.array(), input.position(), input.remaining());
      } catch (IOException ended) {
        count = -1;
      }
      input.position(input.position() + Math.max(0, count));
      if (count <= 0 || !input.hasRemaining()) {
        if (!to.decode(input.flip())) {
          return false;
        }
        input.compact();
      }
    } while (count > 0);
    return count == 0;
  }
}
