package io.grapevine.run.channel;

import io.grapevine.work.JobContext;

/** Port: registers the channels that a running attempt serves. Safe for use by many threads. */
@FunctionalInterface
public interface ChannelRegistry {
  /**
   * Lets the job's submitter open channels of one kind until the work handler returns. The kind
   * {@code port} serves the names {@code port} and {@code port/6006}. A second call for a kind
   * replaces its handler. An attempt has at most 128 open channels, and an item of a batch has
   * none.
   *
   * @param kind up to 32 lower-case letters, digits and hyphens
   */
  void serve(JobContext job, String kind, ChannelHandler handler);
}
