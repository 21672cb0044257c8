package io.grapevine.network;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.job.LogPiece;
import io.grapevine.job.data.Bytes;
import java.io.ByteArrayOutputStream;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Buffers the tail of an attempt's log on the worker. The buffer outlives the attempt's stream, so
 * a requester that reconnects also receives what was logged in the meantime. Thread-safe.
 */
final class LogTail {
  /** How long new lines are buffered before they are sent. */
  static final Duration SEND_INTERVAL = Duration.ofMillis(500);

  private static final Executor LATER =
      CompletableFuture.delayedExecutor(
          SEND_INTERVAL.toMillis(), TimeUnit.MILLISECONDS, Thread::startVirtualThread);

  private final Runnable send;
  private final AtomicBoolean isSendDue = new AtomicBoolean();
  private ByteArrayOutputStream buffer = new ByteArrayOutputStream();
  private long end;

  /**
   * @param send a callback that sends the new lines if the requester is connected
   */
  LogTail(Runnable send) {
    this.send = send;
  }

  synchronized void append(String text) {
    byte[] bytes = text.getBytes(UTF_8);
    buffer.writeBytes(bytes);
    end += bytes.length;
    if (buffer.size() > 2 * LogPiece.MAX_SIZE) {
      byte[] kept = after(0).text().array();
      buffer = new ByteArrayOutputStream();
      buffer.writeBytes(kept);
    }
    sendLater();
  }

  void sendLater() {
    if (isSendDue.compareAndSet(false, true)) {
      LATER.execute(
          () -> {
            isSendDue.set(false);
            send.run();
          });
    }
  }

  synchronized LogPiece after(long position) {
    return new LogPiece(end, Bytes.wrap(buffer.toByteArray())).after(position);
  }
}
