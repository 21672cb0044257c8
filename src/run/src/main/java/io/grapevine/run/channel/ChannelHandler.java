package io.grapevine.run.channel;

import java.io.IOException;
import java.time.Duration;

/** Serves the channels of one kind for a running job. See {@link ChannelRegistry}. */
@FunctionalInterface
public interface ChannelHandler {
  /**
   * Serves one channel, on a platform thread of its own. The first call of {@link JobChannel#input}
   * or {@link JobChannel#output} accepts the channel; the client waits for that for 30 seconds at
   * most. Returning ends the output gracefully, and discards further input, so do not close the
   * channel.
   *
   * @throws ChannelException to refuse the channel, or to end it later, with a message
   * @throws IOException ends the channel with an error, too
   */
  void serve(JobChannel channel) throws IOException, InterruptedException;

  /**
   * How long a channel may outlast its job, to deliver its last bytes. Then it is closed, and its
   * thread is interrupted.
   */
  default Duration linger() {
    return Duration.ofSeconds(2);
  }
}
