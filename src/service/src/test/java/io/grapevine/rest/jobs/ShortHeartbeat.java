package io.grapevine.rest.jobs;

import java.time.Duration;

/** A bean that shortens the heartbeat, so that a stream soon notices that its client has left. */
public final class ShortHeartbeat {
  ShortHeartbeat(EventStreams streams) {
    streams.heartbeat = Duration.ofMillis(50);
  }
}
