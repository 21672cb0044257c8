package io.grapevine.network;

import io.grapevine.coordination.StoreAccessException;
import io.grapevine.job.AttemptId;
import io.grapevine.job.data.DamagedDataException;
import io.grapevine.libp2p.host.ProtocolBinding;
import io.grapevine.libp2p.host.Stream;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.network.wire.AttemptAnswer;
import io.grapevine.network.wire.AttemptRequest;
import io.grapevine.network.wire.WireFields;
import io.grapevine.worker.Assignment;
import io.grapevine.worker.WorkerEvent;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Client and server for the protocol that lets a worker ask whether an attempt is still needed.
 * Cancellations are sent on the work stream, so they are lost while the worker is unreachable. The
 * worker polls, rather than the requester resending the cancellation, because the response comes
 * from the store: it stays correct across restarts, and the requester need not track workers that
 * may never reconnect.
 *
 * <p>Thread-safe. All queries to one requester share a thread and a stream.
 */
final class AttemptChecks {
  private static final Logger LOG = LoggerFactory.getLogger(AttemptChecks.class);
  private static final int MAX_FRAME = 64;
  private static final int STREAMS_PER_PEER = 2;
  private static final int REQUESTS_PER_SECOND = 100;
  private static final Duration ANSWER_LIMIT = Duration.ofSeconds(5);

  private final NetworkContext context;

  /** The attempts queued for checking, for each requester that is currently being queried. */
  private final Map<PeerId, SequencedSet<Assignment>> waiting = new HashMap<>();

  AttemptChecks(NetworkContext context) {
    this.context = context;
  }

  /** Registers the handler for queries from workers. */
  void start() {
    var server =
        new FrameServer(
            MAX_FRAME, REQUESTS_PER_SECOND, ANSWER_LIMIT, context.observer(), this::answer);
    context.host().register(new ProtocolBinding(Topics.ATTEMPT_PROTOCOL, STREAMS_PER_PEER, server));
  }

  private AttemptAnswer answer(byte[] frame, PeerId worker) throws IOException {
    AttemptRequest request = WireFields.parse(AttemptRequest.parser(), frame);
    AttemptId attempt = WireFields.attemptId(request.getJobId(), request.getAttempt());
    return AttemptAnswer.newBuilder().setOver(isOver(attempt, worker)).build();
  }

  private boolean isOver(AttemptId attempt, PeerId worker) throws IOException {
    try {
      return !context.events().awaits(attempt, worker);
    } catch (StoreAccessException unreadable) {
      throw new IOException("the store cannot be read", unreadable);
    } catch (RuntimeException failure) {
      if (DamagedDataException.isCauseOf(failure)) {
        return true; // A job with a damaged history never continues.
      }
      throw failure;
    }
  }

  /**
   * Queries the attempt's requester, if it is connected, and cancels the attempt if the requester
   * no longer needs it. Never blocks.
   */
  synchronized void check(Assignment assignment, PeerId requester) {
    if (isSelf(requester) || context.host().isConnected(requester)) {
      boolean isFirst = !waiting.containsKey(requester);
      waiting.computeIfAbsent(requester, _ -> new LinkedHashSet<>()).add(assignment);
      if (isFirst) {
        Thread.ofVirtual().name("grapevine-attempt-check").start(() -> askAll(requester));
      }
    }
  }

  private boolean isSelf(PeerId peer) {
    return peer.equals(context.host().peerId());
  }

  private synchronized @Nullable Assignment next(PeerId requester) {
    SequencedSet<Assignment> left = waiting.get(requester);
    return left == null || left.isEmpty() ? null : left.removeFirst();
  }

  /** Discards a requester's queue. Dropping a check is safe, because the worker repeats it. */
  private synchronized void finished(PeerId requester) {
    waiting.remove(requester);
  }

  private void askAll(PeerId requester) {
    try (Stream stream = isSelf(requester) ? null : open(requester)) {
      for (Assignment each = next(requester); each != null; each = next(requester)) {
        if (stream == null ? isOver(each.attempt(), requester) : ask(stream, each.attempt())) {
          context.events().workerEvent(new WorkerEvent.CancelReceived(each));
        }
      }
    } catch (IOException unanswered) {
      LOG.debug(
          "Failed to check with peer {} whether its attempts are still needed",
          requester,
          unanswered);
    } finally {
      finished(requester);
    }
  }

  private Stream open(PeerId requester) throws IOException {
    Stream stream = context.host().open(requester, List.of(Topics.ATTEMPT_PROTOCOL), ANSWER_LIMIT);
    stream.readTimeout(ANSWER_LIMIT);
    return stream;
  }

  private static boolean ask(Stream stream, AttemptId attempt) throws IOException {
    WireFields.send(
        stream.output(),
        AttemptRequest.newBuilder()
            .setJobId(WireFields.jobId(attempt.job()))
            .setAttempt(attempt.number()));
    return WireFields.read(stream.input(), AttemptAnswer.parser(), MAX_FRAME).getOver();
  }
}
