package io.grapevine.network;

import io.grapevine.job.AttemptId;
import io.grapevine.job.JobId;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.scheduler.SchedulerEffect;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/** Manages the requester side of all attempts, and the {@link WorkStream} to each worker. */
final class OutgoingAttempts {
  private static final Duration MAX_IDLE = Duration.ofSeconds(20);

  final Downloads results = new Downloads();
  final FileServer files;

  private final NetworkContext context;
  private final LinkOpener opener;
  private final Map<AttemptId, OutgoingAttempt> attempts = new ConcurrentHashMap<>();
  private final Set<WorkStream> streams = ConcurrentHashMap.newKeySet();

  /** The current stream to each worker, shared by new attempts. */
  private final Map<PeerId, WorkStream> shared = new ConcurrentHashMap<>();

  /** Opens links to workers, this peer included. */
  @FunctionalInterface
  interface LinkOpener {
    WorkLink open(PeerId worker, Duration limit) throws IOException;
  }

  OutgoingAttempts(NetworkContext context, FileServer files, LinkOpener opener) {
    this.context = context;
    this.opener = opener;
    this.files = files;
  }

  /**
   * Sends an award. If the award is being resent, the previous stream may be dead and is retired.
   */
  void dial(SchedulerEffect.Dial award) {
    with(
        award.attempt(),
        earlier -> {
          earlier.retireStream();
          earlier.detach();
        });
    OutgoingAttempt attempt = new OutgoingAttempt(context, award, this);
    attempts.put(award.attempt(), attempt);
    attempt.present();
  }

  /** Opens a channel to a worker, creating a stream if necessary. Never blocks. */
  synchronized WorkStream.Channel open(SchedulerEffect.Dial award, OutgoingAttempt attempt) {
    PeerId worker = award.worker();
    Optional<WorkStream.Channel> onShared =
        Optional.ofNullable(shared.get(worker)).flatMap(it -> it.open(attempt));
    if (onShared.isPresent()) {
      return onShared.get();
    }
    WorkStream stream = new WorkStream(context, worker, MAX_IDLE);
    WorkStream.Channel channel = stream.open(attempt).orElseThrow();
    shared.put(worker, stream);
    streams.add(stream);
    Duration limit = award.timeout();
    Thread.ofVirtual().name("grapevine-work").start(() -> run(stream, worker, limit));
    return channel;
  }

  private void run(WorkStream stream, PeerId worker, Duration dialLimit) {
    try {
      stream.run(
          () -> opener.open(worker, dialLimit),
          (_, award) -> {
            throw OutgoingAttempt.unexpected(award);
          });
    } finally {
      shared.remove(worker, stream);
      streams.remove(stream);
    }
  }

  void forget(AttemptId id, OutgoingAttempt attempt) {
    attempts.remove(id, attempt);
  }

  /** Applies the action to the attempt, unless the attempt has ended. */
  void with(AttemptId id, Consumer<OutgoingAttempt> action) {
    Optional.ofNullable(attempts.get(id)).ifPresent(action);
  }

  /** Detaches from a job's attempts without cancelling them, so their workers continue. */
  void detach(JobId job) {
    attempts.keySet().stream()
        .filter(id -> id.job().equals(job))
        .forEach(id -> with(id, OutgoingAttempt::detach));
  }

  /**
   * Ends all attempts.
   *
   * @param deadline the {@link System#nanoTime} deadline for writing final messages
   */
  void close(long deadline) {
    attempts.values().forEach(OutgoingAttempt::detach);
    streams.forEach(WorkStream::close);
    streams.stream().filter(WorkStream::wasOpened).forEach(stream -> stream.awaitEnd(deadline));
  }
}
