package io.grapevine.rest;

import java.nio.channels.SocketChannel;
import org.apache.coyote.Processor;
import org.apache.coyote.http11.Http11NioProtocol;
import org.apache.tomcat.util.net.NioEndpoint;
import org.apache.tomcat.util.net.SocketWrapperBase;

/**
 * Tomcat's HTTP/1.1, whose timers run only while something can time out. Otherwise each connector
 * wakes three times a second to look at connections and asynchronous requests that do not exist.
 *
 * <p>Tomcat creates this class by its name, so it is public and has no arguments.
 */
public class QuietHttpProtocol extends Http11NioProtocol {
  private final Object timer = new Object();
  private boolean isTimerAllowed;

  /** Creates the protocol with its endpoint. */
  public QuietHttpProtocol() {
    super(new Endpoint());
  }

  @Override
  public void addWaitingProcessor(Processor processor) {
    super.addWaitingProcessor(processor);
    synchronized (timer) {
      if (isTimerAllowed) {
        super.startAsyncTimeout();
      }
    }
  }

  /** Tomcat calls this at the start and then once a minute, which ends a needless timer. */
  @Override
  protected void startAsyncTimeout() {
    synchronized (timer) {
      isTimerAllowed = true;
      if (getWaitingProcessorCount() > 0) {
        super.startAsyncTimeout();
      } else {
        super.stopAsyncTimeout();
      }
    }
  }

  @Override
  protected void stopAsyncTimeout() {
    synchronized (timer) {
      isTimerAllowed = false;
      super.stopAsyncTimeout();
    }
  }

  /** A new connection wakes the poller, which then reads its timeout again. */
  public static final class Endpoint extends NioEndpoint {
    private static final long BUSY_MILLIS = 1_000;
    private static final long IDLE_MILLIS = 60_000;

    private final Object changing = new Object();

    Endpoint() {
      setSelectorTimeout(IDLE_MILLIS);
    }

    @Override
    protected boolean setSocketOptions(SocketChannel socket) {
      synchronized (changing) {
        setSelectorTimeout(BUSY_MILLIS);
        return super.setSocketOptions(socket);
      }
    }

    @Override
    protected long countDownConnection() {
      synchronized (changing) {
        // The connection that ends is still listed.
        if (connections.values().stream().allMatch(SocketWrapperBase::isClosed)) {
          setSelectorTimeout(IDLE_MILLIS);
        }
      }
      return super.countDownConnection();
    }
  }
}
