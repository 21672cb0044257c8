package io.grapevine.network;

import io.grapevine.libp2p.host.ProtocolBinding;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.network.wire.WorkMessage;
import io.grapevine.worker.Assignment;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The worker's ends of all attempts. */
final class IncomingAttempts {
  private static final Logger LOG = LoggerFactory.getLogger(IncomingAttempts.class);
  private static final int STREAMS_PER_PEER = 256;
  private static final int ATTEMPTS_MAX = 1_024;

  /** Longest wait for the award on a new stream. */
  private static final Duration AWARD_LIMIT = Duration.ofSeconds(10);

  private final NetworkContext context;
  private final Map<Assignment, IncomingAttempt> attempts = new ConcurrentHashMap<>();
  private volatile boolean closed;

  IncomingAttempts(NetworkContext context) {
    this.context = context;
  }

  void start() {
    context
        .host()
        .register(
            new ProtocolBinding(
                Topics.WORK_PROTOCOL,
                STREAMS_PER_PEER,
                stream -> serve(new StreamAttemptExchange(stream))));
  }

  /** Opens a channel from this peer to its own worker. */
  AttemptExchange openLocal() {
    LocalAttemptExchange requester = new LocalAttemptExchange(context.host().peerId());
    LocalAttemptExchange worker = requester.otherEnd();
    Thread.ofVirtual()
        .name("grapevine-own-attempt")
        .start(
            () -> {
              try {
                serve(worker);
              } catch (IOException | RuntimeException failure) {
                LOG.debug("An attempt of this peer at itself broke", failure);
              }
            });
    return requester;
  }

  /** Serves the attempts of one stream. */
  void serve(AttemptExchange channel) throws IOException {
    try {
      if (closed || attempts.size() >= ATTEMPTS_MAX) {
        throw new IOException("this worker has too many attempts, or stops");
      }
      if (!(channel.read(AWARD_LIMIT) instanceof WorkMessage.Award award)) {
        throw new MalformedException("a work stream begins with the award");
      }
      serve(channel, award);
    } catch (MalformedException malformed) {
      context.observer().streamMalformed(Topics.WORK_PROTOCOL);
      throw malformed;
    } finally {
      if (!channel.isFinishing()) {
        channel.reset();
      }
    }
  }

  private void serve(AttemptExchange channel, WorkMessage.Award first) throws IOException {
    // Tag the protection by thread, because one attempt may get a second stream before the first
    // ends.
    String purpose = "work " + Thread.currentThread().threadId();
    context.host().protect(channel.remotePeer(), purpose);
    try {
      WorkMessage.Award award = first;
      while (award != null) {
        award = serveOne(channel, award);
        channel.renew();
      }
    } finally {
      context.host().unprotect(channel.remotePeer(), purpose);
    }
  }

  /** Serves one attempt; returns the award of the next one, if there is one. */
  private WorkMessage.@Nullable Award serveOne(AttemptExchange channel, WorkMessage.Award award)
      throws IOException {
    Assignment assignment =
        new Assignment(channel.remotePeer(), award.attempt(), award.reservation());
    IncomingAttempt attempt = new IncomingAttempt(context, assignment, award, channel);
    IncomingAttempt earlier = attempts.put(assignment, attempt);
    if (earlier != null) {
      earlier.replace();
    }
    try {
      return attempt.serve();
    } finally {
      attempts.remove(assignment, attempt);
    }
  }

  Optional<IncomingAttempt> find(Assignment assignment) {
    return Optional.ofNullable(attempts.get(assignment));
  }

  /** Applies the action to the attempt, if it exists. */
  void with(Assignment assignment, Consumer<IncomingAttempt> action) {
    find(assignment).ifPresent(action);
  }

  /**
   * Ends all attempts.
   *
   * @param deadline until which last messages may be written, by {@link System#nanoTime}
   */
  void close(long deadline) {
    closed = true;
    attempts
        .values()
        .forEach(attempt -> attempt.close(Duration.ofNanos(deadline - System.nanoTime())));
  }
}
