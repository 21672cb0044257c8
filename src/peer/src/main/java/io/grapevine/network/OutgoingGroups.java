package io.grapevine.network;

import io.grapevine.job.AttemptEnd;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.network.wire.WorkMessage;
import io.grapevine.scheduler.SchedulerEffect;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The requester's ends of the {@link GroupStream}s to its workers. A stream is opened when a worker
 * gets its first short job, which does not wait for that, and it ends when it has been idle for a
 * while.
 */
final class OutgoingGroups {
  private static final Logger LOG = LoggerFactory.getLogger(OutgoingGroups.class);

  /** The idle timeout, in lease periods. The scheduler gives a silent attempt up before that. */
  private static final int SILENCE_LEASES = 5;

  /** A worker may not know groups. If a stream ends at once, the next one waits for this long. */
  private static final Duration RETRY_PAUSE = Duration.ofSeconds(5);

  private static final String PURPOSE = "groups";

  private final NetworkContext context;
  private final OutgoingAttempts.ChannelOpener opener;
  private final OutgoingAttempts owner;

  /** The streams by their workers. One that is being opened, or has just failed, is empty. */
  private final Map<PeerId, Optional<GroupStream>> streams = new ConcurrentHashMap<>();

  private final AtomicLong channels = new AtomicLong();

  OutgoingGroups(
      NetworkContext context, OutgoingAttempts.ChannelOpener opener, OutgoingAttempts owner) {
    this.context = context;
    this.opener = opener;
    this.owner = owner;
  }

  /** Sends an award in a group. Returns false if its worker's stream is not open, or is full. */
  boolean present(OutgoingAttempt attempt) {
    SchedulerEffect.Dial award = attempt.award();
    Optional<GroupStream> stream = streams.putIfAbsent(award.worker(), Optional.empty());
    if (stream == null) {
      Thread.ofVirtual().name("grapevine-groups").start(() -> run(award));
      return false;
    }
    return stream
        .map(it -> it.channel(channels.incrementAndGet()))
        .filter(channel -> new Member(attempt, channel).present())
        .isPresent();
  }

  private void run(SchedulerEffect.Dial first) {
    PeerId worker = first.worker();
    long retryAt = System.nanoTime() + RETRY_PAUSE.toNanos();
    context.host().protect(worker, PURPOSE);
    try {
      AttemptExchange exchange = opener.open(worker, first.timeout());
      exchange.send(WorkMessage.Group.OPENING);
      GroupStream stream = new GroupStream(exchange, context);
      streams.put(worker, Optional.of(stream));
      stream.serve(
          first.lease().multipliedBy(SILENCE_LEASES),
          (_, award) -> {
            throw OutgoingAttempt.outOfTurn(award);
          });
    } catch (IOException ended) {
      LOG.debug("The stream for groups to {} has ended: {}", worker, ended.toString());
    } finally {
      context.host().unprotect(worker, PURPOSE);
      streams.put(worker, Optional.empty());
      CompletableFuture.delayedExecutor(retryAt - System.nanoTime(), TimeUnit.NANOSECONDS)
          .execute(() -> streams.remove(worker));
    }
  }

  /**
   * Ends all streams.
   *
   * @param deadline until which last messages may be written, by {@link System#nanoTime}
   */
  void close(long deadline) {
    streams.values().stream()
        .flatMap(Optional::stream)
        .forEach(stream -> stream.close(Duration.ofNanos(deadline - System.nanoTime())));
  }

  /** An attempt with its channel. */
  final class Member implements AttemptCarrier, GroupStream.Receiver {
    private final OutgoingAttempt attempt;
    private final GroupStream.Channel channel;

    private Member(OutgoingAttempt attempt, GroupStream.Channel channel) {
      this.attempt = attempt;
      this.channel = channel;
    }

    private synchronized boolean present() {
      boolean isOpen = channel.open(this);
      if (isOpen) {
        owner.placed(attempt, this);
        attempt.present(channel);
      }
      return isOpen;
    }

    @Override
    public void receive(WorkMessage message) throws IOException {
      attempt.receive(channel, message, _ -> {});
      if (attempt.isOver()) {
        channel.close();
      }
    }

    @Override
    public synchronized void broke(IOException failure) {
      // The stream may have ended, for being idle, just before the award came.
      if (attempt.leaveStream()) {
        owner.streamMissed(attempt);
      } else {
        attempt.fail(failure);
      }
    }

    @Override
    public void ended() {
      owner.left(attempt, this);
    }

    @Override
    public void acknowledge(OutgoingAttempt same) {
      attempt.acknowledge(true);
    }

    @Override
    public void abandon(OutgoingAttempt same, AttemptEnd reason) {
      attempt.abandon(reason);
    }

    @Override
    public void detach(OutgoingAttempt same) {
      attempt.end();
      channel.reset();
    }
  }
}
