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

/** The worker's ends of all attempts. */
final class IncomingAttempts {
  private static final int STREAMS_PER_PEER = 256;
  private static final int MAX_ATTEMPTS = 4_096;
  private static final int ATTEMPTS_PER_PEER = 1_024;
  private static final int MAX_LOGS = 1_024;

  /** A requester closes an idle stream before this. */
  private static final Duration MAX_IDLE = Duration.ofMinutes(1);

  final Downloads payloads = new Downloads();
  final FileServer files;
  private final NetworkContext context;
  private final Set<WorkStream> streams = ConcurrentHashMap.newKeySet();
  private final Map<Assignment, IncomingAttempt> attempts = new ConcurrentHashMap<>();

  /** Guarded by itself, together with the changes of {@link #attempts}. */
  private final AttemptHolders holders = new AttemptHolders();

  /** The logs of the attempts that have written any. */
  private final Map<Assignment, LogTail> logs =
      Collections.synchronizedMap(new BoundedMap<>(MAX_LOGS));

  /** The version of the code that has begun each attempt, which a new channel has to hear again. */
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

  private boolean hasRoomFor(PeerId requester) {
    return attempts.size() < ATTEMPTS_PER_PEER
        || (attempts.size() < MAX_ATTEMPTS
            && attempts.values().stream().filter(it -> it.requester().equals(requester)).count()
                < ATTEMPTS_PER_PEER);
  }

  /** Checks who presents an award, and begins its attempt. */
  private void accept(WorkStream.Channel channel, WorkMessage.Award award) throws IOException {
    PeerId requester = channel.remotePeer();
    // Unlike a decline, this lets an instance try again whose lease is not known here yet.
    if (closed
        || !hasRoomFor(requester)
        || context.config().permissions().isRestricted(requester)) {
      throw new IOException("this worker takes no attempt of this requester now");
    }
    Assignment assignment =
        new Assignment(award.credential().awardedBy(), award.attempt(), award.reservation());
    if (!requester.equals(assignment.requester())
        && !context.events().allows(requester, award.submitter())) {
      channel.finish(
          new WorkMessage.Decline(
              DeclineReason.NOT_ALLOWED, "this requester is not allowed to take over work here"));
      return;
    }
    IncomingAttempt attempt = attach(channel, assignment, award);
    if (attempt == null) {
      channel.finish(
          new WorkMessage.Decline(DeclineReason.NO_BID, "another requester has this attempt"));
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
   * Confirms an award on its latest channel. After a cut link, an older presentation can reach the
   * core when that channel has already ended. The core must then hear of the loss again, or a
   * stopping worker would wait for an acknowledgement that never comes.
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

  /** Gives an attempt to a channel, in place of its earlier one; null if that one keeps it. */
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

  /** The requester that this worker obeys for an attempt. */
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
   * @param deadline the time until which last messages may be written, by {@link System#nanoTime}
   */
  void close(long deadline) {
    closed = true;
    streams.forEach(WorkStream::close);
    streams.forEach(stream -> stream.awaitEnd(deadline));
  }
}
