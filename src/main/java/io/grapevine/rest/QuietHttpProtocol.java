package io.grapevine.rest;

import java.nio.channels.SocketChannel;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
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
  private final Set<Processor> waiting = ConcurrentHashMap.newKeySet();
  private final AtomicBoolean isScheduled = new AtomicBoolean();

  /** Creates the protocol with its endpoint. */
  public QuietHttpProtocol() {
    super(new Endpoint());
  }

  @Override
  public void addWaitingProcessor(Processor processor) {
    super.addWaitingProcessor(processor);
    waiting.add(processor);
    startAsyncTimeout();
  }

  @Override
  public void removeWaitingProcessor(Processor processor) {
    super.removeWaitingProcessor(processor);
    waiting.remove(processor);
  }

  /** Replaces Tomcat's own timer, which cannot be started again after a stop. */
  @Override
  protected void startAsyncTimeout() {
    if (!waiting.isEmpty() && getEndpoint().isRunning() && isScheduled.compareAndSet(false, true)) {
      try {
        Future<?> _ = getUtilityExecutor().schedule(this::checkTimeouts, 1, TimeUnit.SECONDS);
      } catch (RejectedExecutionException stopping) {
        isScheduled.set(false);
      }
    }
  }

  private void checkTimeouts() {
    try {
      long now = System.currentTimeMillis();
      waiting.forEach(processor -> processor.timeoutAsync(now));
    } finally {
      isScheduled.set(false);
      startAsyncTimeout();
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
