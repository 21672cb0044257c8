package io.grapevine.network;

import io.grapevine.coordination.machine.Spool;
import io.grapevine.job.Content;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.LogPiece;
import io.grapevine.job.Progress;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.KeyedDigest;
import io.grapevine.job.message.DeclineReason;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.network.wire.ReceiptCodec;
import io.grapevine.network.wire.WireFields;
import io.grapevine.network.wire.WorkMessage;
import io.grapevine.scheduler.SchedulerEffect;
import io.grapevine.worker.Assignment;
import io.grapevine.worker.WorkerEffect;
import io.grapevine.worker.WorkerEvent;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The worker's end of one attempt on one channel: it turns the requester's messages into events for
 * the worker core, and sends the core's answers back. {@link OutgoingAttempt} is the other end, and
 * shows the order of the messages.
 *
 * <p>An attempt can outlive its channel, because the handler keeps running when a connection
 * breaks. Suppose that the requester restarts while a job runs here. The channel breaks, and this
 * object reports that the requester is lost. The restarted requester presents the same award on a
 * new channel, for which there is a new {@code IncomingAttempt}. The core recognises the attempt,
 * confirms it, and sends the result that it has kept, so the job does not run twice. The same holds
 * for another requester that has taken the job over, which then gets the receipt in its own name.
 * Until that confirmation, heartbeats and results from the core were meant for the old channel, and
 * are dropped; the core repeats the result afterwards.
 *
 * <p>{@link #receive} runs on the thread that reads the channel, and may block. The core's answers
 * come from the event loop and never block, so signing results, and hashing and moving large ones,
 * happen on other threads. These renew the lease while they work.
 */
final class IncomingAttempt implements WorkStream.Receiver {
  private static final Logger LOG = LoggerFactory.getLogger(IncomingAttempt.class);

  /**
   * While a large payload or result moves, the lease is renewed this many times per lease period.
   */
  private static final int LEASE_PARTS = 6;

  /**
   * Limits the large results that are sent to one requester at once to 16. The semaphores are
   * striped by the requester's id. A hundred results at once would fill the buffers of the
   * connection, which then resets streams and holds up confirmations.
   */
  private static final List<Semaphore> TRANSFERS =
      Stream.generate(() -> new Semaphore(16, true)).limit(64).toList();

  /** A result that is not acknowledged within this time releases its permit for other results. */
  private static final Duration MAX_PERMIT_TIME = Duration.ofSeconds(30);

  private final CountDownLatch ended = new CountDownLatch(1);
  private final NetworkContext context;
  private final PeerId requester;
  private final Assignment assignment;
  private final WorkMessage.Award award;
  private final WorkStream.Channel channel;
  private final IncomingAttempts owner;
  private final KeyedDigest digest;
  private final Downloads.Rest restOfPayload;

  /**
   * How much of the log this channel has carried; the maximum once no more may follow. Guarded by
   * {@link #logLock}.
   */
  private long logSent;

  private final Object logLock = new Object();

  /** Whether the requester holds the attempt. If not, it only gets an answer to its award. */
  private final boolean isEntitled;

  /**
   * Whether the attempt was declined, acknowledged or cancelled, so that no requester will ask
   * again.
   */
  private volatile boolean isSettled;

  private volatile boolean confirmed;

  // When a cut link returns, several presentations of the award may arrive at once. The core
  // answers each, and all answers come to the latest channel, which must send only the first.
  private boolean hasSentConfirmation;
  private boolean hasSentResult;

  /** Whether the worker has reported a failure, in which case no acknowledgement follows. */
  private volatile boolean failed;

  private boolean payloadReceived;

  /** Whether the handler has not got the payload yet. */
  private volatile boolean awaitsPayload = true;

  /** When the arriving payload has last renewed the lease. */
  private volatile long renewedAt = System.nanoTime();

  IncomingAttempt(
      NetworkContext context,
      Assignment assignment,
      WorkMessage.Award award,
      WorkStream.Channel channel,
      boolean isEntitled,
      IncomingAttempts owner) {
    this.owner = owner;
    this.isEntitled = isEntitled;
    this.context = context;
    this.requester = channel.remotePeer();
    this.assignment = assignment;
    this.award = award;
    this.channel = channel;
    this.restOfPayload =
        owner.payloads.restOf(requester, award.attempt().job(), award.payloadDigest());
    this.digest = new KeyedDigest(award.digestKey());
  }

  /** Passes the award to the worker. */
  void begin() throws IOException {
    var received =
        new WorkerEvent.AwardReceived(
            assignment,
            award.type(),
            award.waiting(),
            award.payloadSize(),
            award.payloadDigest(),
            award.timeLeft(),
            award.lease(),
            award.submitter(),
            award.mayWait(),
            award.attempt().number() - award.unstarted(),
            award.labels());
    post(
        requester.equals(assignment.requester())
            ? received
            : new WorkerEvent.SuccessorArrived(received, isEntitled));
  }

  @Override
  public void receive(WorkStream.Channel same, WorkMessage message) throws IOException {
    switch (message) {
      case WorkMessage.Payload payload when mayCome(payload) -> {
        payloadReceived = true;
        WireFields.require(
            payload.size() == award.payloadSize() - restOfPayload.offset(),
            "the payload has another size than in the award");

        received(payload, readPayload());
      }
      case WorkMessage.Acknowledgement _ -> {
        isSettled = true;
        report(new WorkerEvent.ResultAcknowledged(assignment));
        end();
      }
      case WorkMessage.Cancel _ -> {
        restOfPayload.discard();
        isSettled = true;
        report(new WorkerEvent.CancelReceived(assignment));
        end();
      }
      default -> throw OutgoingAttempt.unexpected(message);
    }
  }

  private void end() {
    channel.drop();
    ended.countDown();
    owner.forget(this);
  }

  private void finish(WorkMessage last) {
    channel.finish(last);
    end();
  }

  private Bytes readPayload() throws IOException {
    try {
      return channel.readContent(restOfPayload);
    } catch (Spool.FullException full) {
      // The requester presents the award again, and so learns that the attempt will never begin.
      LOG.warn("Attempt {} goes back to its requester. {}", assignment, full.getMessage());
      report(new WorkerEvent.CancelReceived(assignment));
      throw full;
    }
  }

  private void received(WorkMessage.Payload payload, Bytes bytes) throws IOException {
    Content content = Content.of(payload.mediaType(), bytes, this::heard);
    awaitsPayload = false;
    if (payload.trace() != null) {
      context.tracing().awarded(assignment, payload.trace());
    }

    report(new WorkerEvent.PayloadReceived(assignment, content));
  }

  /** Renews the leases on both sides while the payload comes, or waits behind others. */
  @Override
  public void heard() {
    if (isEntitled
        && awaitsPayload
        && System.nanoTime() - renewedAt >= award.lease().toNanos() / LEASE_PARTS) {
      renewedAt = System.nanoTime();
      context.events().workerEvent(new WorkerEvent.PayloadArriving(assignment));
    }
  }

  /**
   * Whether the protocol allows a payload now. Only a small one may precede the award's
   * confirmation.
   */
  private boolean mayCome(WorkMessage.Payload payload) {
    return !payloadReceived
        && (confirmed || payload.size() <= SchedulerEffect.SendPayload.MAX_EARLY_SIZE);
  }

  private void report(WorkerEvent event) throws IOException {
    if (isEntitled) {
      post(event);
    }
  }

  private void post(WorkerEvent event) throws IOException {
    if (!context.events().workerEvent(event)) {
      throw new IOException("this peer is overloaded");
    }
  }

  /**
   * Tells the core that the channel broke, unless another one has replaced it. The requester may
   * present the award again.
   */
  @Override
  public void broke(IOException failure) {
    reportRequesterLost();
    end();
  }

  private synchronized void reportRequesterLost() {
    if (isEntitled && ended.getCount() > 0) {
      context.events().workerEvent(new WorkerEvent.RequesterLost(assignment));
    }
  }

  void confirm(boolean needsPayload) {
    if (hasSentConfirmation) {
      return;
    }
    hasSentConfirmation = true;
    synchronized (logLock) {
      confirmed = true;
      channel.send(new WorkMessage.Confirmation(!needsPayload, restOfPayload.offset()));
    }
    sendLog();
  }

  /** Sends the new lines of the log. On a slow link they wait, and the oldest may be dropped. */
  void sendLog() {
    LogTail tail = owner.logOf(assignment);
    if (tail != null && channel.isBusy()) {
      tail.sendLater();
    } else {
      flushLog(false);
    }
  }

  private void flushLog(boolean isLast) {
    LogTail tail = owner.logOf(assignment);
    synchronized (logLock) {
      LogPiece news = tail == null || !confirmed ? null : tail.after(logSent);
      if (news != null && news.text().size() > 0) {
        channel.send(new WorkMessage.Log(news));
        logSent = news.end();
      }
      if (isLast) {
        logSent = Long.MAX_VALUE;
      }
    }
  }

  boolean hasFailed() {
    return failed;
  }

  Assignment assignment() {
    return assignment;
  }

  boolean isSettled() {
    return isSettled;
  }

  void decline(DeclineReason reason, String detail) {
    isSettled = true;
    finish(new WorkMessage.Decline(reason, detail));
  }

  /** One heartbeat serves all attempts on the stream, and any other message is one too. */
  void sendHeartbeat(@Nullable Progress progress) {
    if (confirmed && progress != null) {
      channel.send(new WorkMessage.Progressed(progress));
    } else {
      channel.heartbeat(award.lease().dividedBy(LEASE_PARTS));
    }
  }

  /**
   * Sends a failure.
   *
   * @param slot how long the slot is reserved for the next award; zero if it is not
   */
  void sendFailure(Failure failure, boolean begun, Duration slot) {
    if (confirmed) {
      flushLog(true);
      failed = true;
      finish(new WorkMessage.WorkFailure(failure, begun, slot));
    }
  }

  /** Sends the result. Another thread signs the receipt. */
  void sendResult(WorkerEffect.SendResult done) {
    if (!confirmed || hasSentResult) {
      return;
    }
    hasSentResult = true;
    flushLog(true);
    Content result = done.result();
    if (result.size() > WorkStream.MAX_CONTENT && !award.onSideStream()) {
      // The channel stays until the side stream replaces it, so a lost requester is still noticed.
      confirmed = false;
      channel.send(new WorkMessage.LargeResult(done.slotFor()));
    } else if (result.size() <= Bytes.MAX_PIECE && result.bytes().source() == null) {
      digest.add(result.bytes());
      send(result, done);
    } else {
      Thread.ofVirtual().name("grapevine-receipt").start(() -> sendWhenPermitted(result, done));
    }
  }

  private void sendWhenPermitted(Content result, WorkerEffect.SendResult done) {
    Semaphore permits = TRANSFERS.get(Math.floorMod(requester.hashCode(), TRANSFERS.size()));
    long interval = Math.clamp(award.lease().toMillis() / LEASE_PARTS, 25, 10_000);
    try {
      do {
        if (!channel.isOpen()) {
          return;
        }
        sendHeartbeat(null);
      } while (!permits.tryAcquire(interval, TimeUnit.MILLISECONDS));
      try {
        sendLarge(result, done);
        var _ = ended.await(MAX_PERMIT_TIME.toSeconds(), TimeUnit.SECONDS);
      } finally {
        permits.release();
      }
    } catch (InterruptedException stopping) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Hashes and sends a large result. Hashing may outlast the lease, so heartbeats continue
   * meanwhile.
   */
  private void sendLarge(Content result, WorkerEffect.SendResult done) {
    try {
      digest.add(result.bytes(), () -> sendHeartbeat(null));
      send(result, done);
    } catch (IOException unreadable) {
      String detail = "the worker cannot read the result: " + unreadable.getMessage();
      sendFailure(Failure.transientFailure(FailureCode.WORK_FAILED, detail), true, done.slotFor());
    }
  }

  /** Sends a result whose bytes are all in the digest. */
  private void send(Content result, WorkerEffect.SendResult done) {
    long offset = Math.min(award.resultOffset(), result.size());
    channel.send(
        new WorkMessage.Result(result.mediaType(), result.size() - offset, done.slotFor()),
        offset == 0 ? result.bytes() : result.bytes().slice(offset, result.size()),
        new ReceiptCodec.Statement(assignment.attempt(), digest.finish(), done.usage()));
  }

  /** Resets this channel without notifying the worker core, because another channel replaces it. */
  void replace() {
    synchronized (this) {
      ended.countDown();
    }
    channel.abort(new WorkMessage.Reset());
  }

  PeerId requester() {
    return requester;
  }
}
