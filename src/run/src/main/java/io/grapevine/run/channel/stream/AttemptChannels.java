package io.grapevine.run.channel.stream;

import io.grapevine.run.channel.ChannelException;
import io.grapevine.run.channel.ChannelHandler;
import io.grapevine.run.channel.JobChannel;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The kinds of channel that one attempt serves, and its open channels. Thread-safe. */
final class AttemptChannels {
  private static final Logger LOG = LoggerFactory.getLogger(AttemptChannels.class);

  /** The maximum number of open channels per attempt. Each has a platform thread. */
  static final int OPEN_MAX = 128;

  /**
   * How long a client waits for the handler to offer a channel. The handler may still be preparing
   * its work.
   */
  private static final long OFFER_WAIT_NANOS = TimeUnit.SECONDS.toNanos(5);

  private record Open(ChannelHandler handler, Future<?> task) {}

  private final Map<String, ChannelHandler> handlers = new HashMap<>();
  private final Map<JobChannel, Open> open = new HashMap<>();
  private boolean isEnded;

  synchronized void offer(String kind, ChannelHandler handler) {
    if (kind.contains("/") || !JobChannel.NAME.matcher(kind).matches()) {
      throw new IllegalArgumentException("not a kind of channel: " + kind);
    }
    handlers.put(kind, handler);
    notifyAll();
  }

  /** Runs the handler of a channel, and waits for it. */
  void serve(JobChannel channel) throws IOException {
    try {
      start(channel).get();
    } catch (InterruptedException stopping) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("the worker is shutting down");
    } catch (CancellationException ended) {
      throw ended();
    } catch (ExecutionException failed) {
      if (failed.getCause() instanceof IOException broken) {
        throw broken;
      }
      LOG.warn("The handler of the channel {} crashed", channel.kind(), failed.getCause());
      throw new ChannelException("The handler of the channel crashed. See the worker's log.");
    } finally {
      remove(channel);
    }
  }

  private synchronized Future<?> start(JobChannel channel)
      throws ChannelException, InterruptedException {
    long deadline = System.nanoTime() + OFFER_WAIT_NANOS;
    while (!isEnded && !handlers.containsKey(channel.kind()) && deadline - System.nanoTime() > 0) {
      TimeUnit.NANOSECONDS.timedWait(this, deadline - System.nanoTime());
    }
    ChannelHandler handler = handlers.get(channel.kind());
    if (isEnded) {
      throw ended();
    } else if (handler == null) {
      throw ChannelException.temporary(
          "The job has no channel \"%s\", or has not begun yet.".formatted(channel.kind()));
    } else if (open.size() >= OPEN_MAX) {
      throw ChannelException.temporary(
          "The job has %s open channels, which is the limit. Close some.".formatted(OPEN_MAX));
    }
    FutureTask<Boolean> task =
        new FutureTask<>(
            () -> {
              handler.serve(channel);
              return true;
            });
    Thread.ofPlatform().daemon().name("grapevine-channel-" + channel.kind()).start(task);
    open.put(channel, new Open(handler, task));
    return task;
  }

  private synchronized void remove(JobChannel channel) {
    open.remove(channel);
  }

  /** Refuses new channels, and closes each open one after the time that its handler asks for. */
  synchronized void end() {
    isEnded = true;
    handlers.clear();
    notifyAll();
    for (var entry : open.entrySet()) {
      JobChannel channel = entry.getKey();
      long millis = entry.getValue().handler().linger().toMillis();
      CompletableFuture.delayedExecutor(millis, TimeUnit.MILLISECONDS)
          .execute(() -> abort(channel));
    }
  }

  private synchronized void abort(JobChannel channel) {
    Open left = open.get(channel);
    if (left != null) {
      channel.close();
      left.task().cancel(true);
    }
  }

  /**
   * The refusal for an attempt that has ended. It is temporary, because the job may continue in
   * another attempt or after a restart of this peer.
   */
  static ChannelException ended() {
    return ChannelException.temporary("The job does not run on this worker any more.");
  }
}
