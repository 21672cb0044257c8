package io.grapevine.network;

import io.grapevine.job.message.DeclineReason;
import io.grapevine.libp2p.host.ProtocolBinding;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.limits.BoundedMap;
import io.grapevine.network.wire.WorkMessage;
import io.grapevine.worker.Assignment;
import io.grapevine.worker.AttemptHolders;
import io.grapevine.worker.WorkerEvent;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Manages the worker side of all attempts. */
final class IncomingAttempts {
  private static final int STREAMS_PER_PEER = 256;
  private static final int MAX_ATTEMPTS = 4_096;
  private static final int ATTEMPTS_PER_PEER = 1_024;
  private static final int MAX_LOGS = 1_024;

  /** The idle timeout of a stream. Requesters normally close an idle stream sooner. */
  private static final Duration MAX_IDLE = Duration.ofMinutes(1);

  final Downloads payloads = new Downloads();
  final FileServer files;
  private final NetworkContext context;
  private final Set<WorkStream> streams = ConcurrentHashMap.newKeySet();
  private final Map<Assignment, IncomingAttempt> attempts = new ConcurrentHashMap<>();

  /** Guarded by its own monitor, which also guards updates to {@link #attempts}. */
  private final AttemptHolders holders = new AttemptHolders();

  /** The log buffers of the attempts that have logged something. */
  private final Map<Assignment, LogTail> logs =
      Collections.synchronizedMap(new BoundedMap<>(MAX_LOGS));

  /** The code version that started each attempt, retained to be resent on a new channel. */
  private final Map<Assignment, String> codeVersions =
      Collections.synchronizedMap(new BoundedMap<>(MAX_ATTEMPTS));

  private volatile boolean closed;

  IncomingAttempts(NetworkContext context, FileServer files) {
    this.context = context;
    this.files = files;
  }

  void start() {
    context
        .host()
        .register(
            new ProtocolBinding(
                Topics.WORK_PROTOCOL,
                STREAMS_PER_PEER,
                stream -> serve(stream.remotePeer(), new WorkLink.Remote(stream))));
  }

  /** Opens a link from this peer to its own worker. */
  WorkLink openLocal() {
    WorkLink.Local link = new WorkLink.Local();
    Thread.ofVirtual()
        .name("grapevine-own-work")
        .start(() -> serve(context.host().peerId(), link.otherEnd()));
    return link;
  }

  /** Serves the attempts of one stream. */
  void serve(PeerId requester, WorkLink link) {
    WorkStream stream = new WorkStream(context, requester, MAX_IDLE);
    streams.add(stream);
    try {
      stream.run(() -> link, this::accept);
    } finally {
      streams.remove(stream);
    }
  }

  private boolean hasCapacityFor(PeerId requester) {
    return attempts.size() < ATTEMPTS_PER_PEER
        || (attempts.size() < MAX_ATTEMPTS
            && attempts.values().stream().filter(it -> it.requester().equals(requester)).count()
                < ATTEMPTS_PER_PEER);
  }

  /** Authorizes the sender of an award, and starts the attempt. */
  private void accept(WorkStream.Channel channel, WorkMessage.Award award) throws IOException {
    PeerId requester = channel.remotePeer();
    // Reset the channel instead of declining, so that the requester retries. It may be a new
    // application instance that looks restricted only because this peer has not yet read its lease
    // from the store.
    if (closed
        || !hasCapacityFor(requester)
        || context.config().permissions().isRestricted(requester)) {
      throw new IOException("this worker is not accepting attempts from this requester");
    }
    Assignment assignment =
        new Assignment(award.credential().awardedBy(), award.attempt(), award.reservation());
    IncomingAttempt attempt = attach(channel, assignment, award);
    if (attempt == null) {
      channel.finish(
          new WorkMessage.Decline(DeclineReason.NO_BID, "another requester owns this attempt"));
    } else {
      channel.deliverTo(attempt);
      attempt.begin();
    }
  }

  void forget(IncomingAttempt attempt) {
    synchronized (holders) {
      if (attempts.remove(attempt.assignment(), attempt)) {
        holders.left(attempt.assignment(), attempt.isSettled());
        if (attempt.isSettled() || attempt.hasFailed()) {
          logs.remove(attempt.assignment());
          codeVersions.remove(attempt.assignment());
        }
      }
    }
  }

  /**
   * Confirms an award on its latest channel. After a network partition, an older copy of the award
   * can reach the core after that channel has closed. The core must then be notified again that the
   * requester is lost, or a stopping worker would wait forever for an acknowledgement.
   */
  void confirm(Assignment assignment, boolean needsPayload) {
    IncomingAttempt attempt;
    synchronized (holders) {
      attempt = attempts.get(assignment);
      if (attempt == null) {
        context.events().workerEvent(new WorkerEvent.RequesterLost(assignment));
        return;
      }
    }
    attempt.confirm(needsPayload);
    Optional.ofNullable(codeVersions.get(assignment)).ifPresent(attempt::sendCodeVersion);
  }

  void runs(Assignment assignment, String codeVersion) {
    codeVersions.put(assignment, codeVersion);
    with(assignment, attempt -> attempt.sendCodeVersion(codeVersion));
  }

  /**
   * Binds an attempt to a channel, replacing the previous channel. Returns null if the attempt
   * stays with its current requester.
   */
  private @Nullable IncomingAttempt attach(
      WorkStream.Channel channel, Assignment assignment, WorkMessage.Award award) {
    IncomingAttempt attempt;
    IncomingAttempt earlier;
    synchronized (holders) {
      AttemptHolders.Verdict verdict =
          holders.present(assignment, channel.remotePeer(), award.credential());
      if (verdict == AttemptHolders.Verdict.REFUSED) {
        return null;
      }
      attempt =
          new IncomingAttempt(
              context, assignment, award, channel, verdict == AttemptHolders.Verdict.HOLDER, this);
      earlier = attempts.put(assignment, attempt);
    }
    if (earlier != null) {
      earlier.replace();
    }
    return attempt;
  }

  /** Returns the requester that currently owns an attempt. */
  PeerId holderOf(Assignment assignment) {
    synchronized (holders) {
      return holders.of(assignment);
    }
  }

  void log(Assignment assignment, String text) {
    logs.computeIfAbsent(
            assignment, _ -> new LogTail(() -> with(assignment, IncomingAttempt::sendLog)))
        .append(text);
  }

  @Nullable LogTail logOf(Assignment assignment) {
    return logs.get(assignment);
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
   * @param deadline the {@link System#nanoTime} deadline for writing final messages
   */
  void close(long deadline) {
    closed = true;
    streams.forEach(WorkStream::close);
    streams.forEach(stream -> stream.awaitEnd(deadline));
  }
}
