package io.grapevine.testing;

import io.grapevine.job.AttemptId;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.run.channel.ChannelHandler;
import io.grapevine.run.channel.JobChannel;
import io.grapevine.run.channel.JobChannels;
import io.grapevine.run.channel.stream.ChannelStreams;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;

/** Real channels to handlers in this process, which stand for the workers. */
public final class FakeChannels implements JobChannels {
  /** The worker of an attempt without a handler cannot be reached. */
  public final Map<AttemptId, ChannelHandler> handlers = new ConcurrentHashMap<>();

  private final Map<AttemptId, Queue<JobChannel>> opened = new ConcurrentHashMap<>();

  @Override
  public JobChannel open(PeerId worker, AttemptId attempt, String name) throws IOException {
    ChannelHandler handler = handlers.get(attempt);
    if (handler == null) {
      throw new IOException("the worker is off");
    }
    return connect(
        name,
        channel -> {
          opened.computeIfAbsent(attempt, _ -> new ConcurrentLinkedQueue<>()).add(channel);
          handler.serve(channel);
        });
  }

  /** Breaks the open channels of an attempt, as a lost connection does. */
  public void disconnect(AttemptId attempt) {
    opened.getOrDefault(attempt, new ConcurrentLinkedQueue<>()).forEach(JobChannel::close);
  }

  /** Opens a channel to a handler. */
  public static JobChannel connect(String name, ChannelHandler handler) throws IOException {
    return ChannelStreams.openLocal(
        name,
        channel -> {
          try {
            handler.serve(channel);
          } catch (InterruptedException stopped) {
            throw new InterruptedIOException();
          }
        });
  }
}
