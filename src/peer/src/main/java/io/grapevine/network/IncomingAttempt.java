package io.grapevine.network;

import io.grapevine.files.DiskFullException;
import io.grapevine.files.FileFolder;
import io.grapevine.job.Content;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.LogPiece;
import io.grapevine.job.Progress;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.Digest;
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
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The worker's end of one attempt on one channel: it turns the requester's messages into events for
 * the worker core, and sends the core's replies back. {@link OutgoingAttempt} is the other end, and
 * documents the message sequence.
 *
 * <p>An attempt can outlive its channel, because the handler keeps running when a connection
 * breaks. Suppose that the requester restarts while a job runs here. The channel breaks, and this
 * object reports that the requester is lost. The restarted requester resends the same award on a
 * new channel, which gets a new {@code IncomingAttempt}. The core recognizes the attempt, confirms
 * it, and sends the retained result, so the job does not run twice. The same applies if another
 * requester has taken over the job, except that the receipt is then issued to the new requester.
 * Heartbeats and results that the core sends before the confirmation were meant for the old
 * channel, so they are dropped. The core resends the result afterwards.
 *
 * <p>{@link #receive} runs on the thread that reads the channel, and may block. The core's replies
 * run on the event loop and must not block, so signing and file transfers happen on other threads.
 */
final class IncomingAttempt implements WorkStream.Receiver {
  private static final Logger LOG = LoggerFactory.getLogger(IncomingAttempt.class);

  /** Number of lease renewals per lease period while a large payload is being transferred. */
  private static final int LEASE_PARTS = 6;

  private final NetworkContext context;
  private final PeerId requester;
  private final Assignment assignment;
  private final WorkMessage.Award award;
  private final WorkStream.Channel channel;
  private final IncomingAttempts owner;

  // These three fields are guarded by this.
  private boolean isOver;
  private @Nullable Fetch fetch;
  private FileServer.@Nullable Ticket ticket;

  /**
   * The log offset sent so far on this channel, or {@code Long.MAX_VALUE} after the final flush.
   * Guarded by {@link #logLock}.
   */
  private long logSent;

  private final Object logLock = new Object();

  /**
   * Whether this requester currently owns the attempt. If not, it only gets a reply to its award,
   * and its other messages are ignored.
   */
  private final boolean isEntitled;

  /**
   * Whether the attempt was declined, acknowledged or cancelled, so that no requester will resend
   * the award.
   */
  private volatile boolean isSettled;

  private volatile boolean confirmed;

  // After a network partition heals, several copies of the award may arrive together. The core
  // confirms each copy, and all confirmations are routed to the latest channel, which must send
  // only the first one.
  private boolean hasSentConfirmation;
  private boolean hasSentResult;

  /** Whether the worker has reported a failure, in which case no acknowledgement follows. */
  private volatile boolean failed;

  private boolean payloadReceived;

  /** Whether the payload has yet to be received in full. */
  private volatile boolean awaitsPayload = true;

  /** The {@code nanoTime} at which the payload transfer last renewed the lease. */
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
            award.labels(),
            award.mayRetry());
    post(
        requester.equals(assignment.requester())
            ? received
            : new WorkerEvent.SuccessorArrived(received, isEntitled));
  }

  @Override
  public void receive(WorkStream.Channel same, WorkMessage message) throws IOException {
    switch (message) {
      case WorkMessage.Payload payload when acceptsPayload() -> {
        payloadReceived = true;
        receivePayload(payload, channel.readContent());
      }
      case WorkMessage.Acknowledgement _ -> {
        isSettled = true;
        report(new WorkerEvent.ResultAcknowledged(assignment));
        end();
      }
      case WorkMessage.Cancel _ -> {
        abandonFetch();
        isSettled = true;
        report(new WorkerEvent.CancelReceived(assignment));
        end();
      }
      default -> throw OutgoingAttempt.unexpected(message);
    }
  }

  private void end() {
    channel.drop();
    endTransfers();
    owner.forget(this);
  }

  private void finish(WorkMessage last) {
    channel.finish(last);
    end();
  }

  private synchronized void endTransfers() {
    isOver = true;
    Optional.ofNullable(fetch).ifPresent(Fetch::stop);
    Optional.ofNullable(ticket).ifPresent(FileServer.Ticket::close);
  }

  private synchronized void abandonFetch() {
    Optional.ofNullable(fetch).ifPresent(Fetch::abandon);
  }

  private synchronized void receivePayload(WorkMessage.Payload payload, Bytes bytes)
      throws IOException {
    PeerId self = context.host().peerId();
    if (payload.ticket() == 0) {
      WireFields.require(
          bytes.size() == award.payloadSize(),
          "the payload size differs from the size in the award");
      received(payload, Content.of(payload.mediaType(), bytes.array()));
    } else if (requester.equals(self)) {
      received(payload, owner.files.redeemOwn(payload.ticket()));
    } else if (isEntitled && !isOver) {
      // Each requester has its own cache. Use the current requester's, which differs from the
      // original one's after a takeover.
      FileFolder.Scope cache =
          context
              .config()
              .folder()
              .of(new Assignment(requester, award.attempt(), award.reservation()), self);
      fetch =
          new Fetch(
              context,
              owner.payloads,
              requester,
              payload.ticket(),
              cache,
              new PayloadFiles(payload, cache));
      fetch.start(payload.mediaType(), bytes, award.payloadSize(), award.lease());
    }
  }

  private void received(WorkMessage.Payload payload, Content content) throws IOException {
    awaitsPayload = false;
    if (payload.trace() != null) {
      context.tracing().awarded(assignment, payload.trace());
    }

    report(new WorkerEvent.PayloadReceived(assignment, content));
  }

  /** Renews the lease on both sides while the payload is in transit or queued behind others. */
  @Override
  public void onActivity() {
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
  private boolean acceptsPayload() {
    return !payloadReceived
        && (confirmed || award.payloadSize() <= SchedulerEffect.SendPayload.MAX_EARLY_SIZE);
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
   * Notifies the worker core that the channel broke, unless another channel has replaced it. The
   * requester may resend the award.
   */
  @Override
  public void onBroken(IOException failure) {
    reportRequesterLost();
    end();
  }

  private synchronized void reportRequesterLost() {
    if (isEntitled && !isOver) {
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
      channel.send(new WorkMessage.Confirmation(!needsPayload));
    }
    sendLog();
  }

  void sendCodeVersion(String version) {
    if (confirmed && !hasSentResult) {
      channel.send(new WorkMessage.Running(version));
    }
  }

  void announceStop() {
    if (confirmed && !hasSentResult) {
      channel.send(new WorkMessage.Stopping());
    }
  }

  /**
   * Sends new log lines. If the channel is backed up, the send is deferred and the oldest lines may
   * be dropped.
   */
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
      LogPiece newLines = tail == null || !confirmed ? null : tail.after(logSent);
      if (newLines != null && newLines.text().size() > 0) {
        channel.send(new WorkMessage.Log(newLines));
        logSent = newLines.end();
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

  /**
   * Sends progress or a heartbeat. A heartbeat covers all attempts on the stream, and is skipped if
   * any other message was sent recently.
   */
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
    if (result.isDamaged()) {
      sendUnreadable(done, "one of its files is damaged");
    } else if (FileServer.needsTicket(result)) {
      share(done);
    } else {
      send(done, 0, result.bytes());
    }
  }

  private synchronized void share(WorkerEffect.SendResult done) {
    if (!isOver) {
      ticket = owner.files.share(requester, done.result(), false, () -> {}, _ -> {});
      long number = ticket.number;
      ticket.pack(
          manifest -> send(done, number, manifest),
          failure -> sendUnreadable(done, failure.getMessage()));
    }
  }

  private void sendUnreadable(WorkerEffect.SendResult done, @Nullable String reason) {
    String detail = "the worker cannot read the result: " + reason;
    sendFailure(Failure.transientFailure(FailureCode.WORK_FAILED, detail), true, done.slotFor());
    // The requester never acknowledges a failure, so cancel the attempt locally. Otherwise the
    // worker would retain the result and its files for days.
    context.events().workerEvent(new WorkerEvent.CancelReceived(assignment));
  }

  private void send(WorkerEffect.SendResult done, long ticketNumber, Bytes bytes) {
    Content result = done.result();
    channel.send(
        new WorkMessage.Result(result.mediaType(), bytes.size(), ticketNumber, done.slotFor()),
        bytes,
        new ReceiptCodec.Statement(
            assignment.attempt(), result.fingerprint().keyed(award.digestKey()), done.usage()));
  }

  /** Resets this channel without notifying the worker core, because another channel replaces it. */
  void replace() {
    endTransfers();
    channel.abort(new WorkMessage.Reset());
  }

  PeerId requester() {
    return requester;
  }

  /** Receives the payload's files, reusing cached copies where possible. */
  private final class PayloadFiles implements Fetch.Receiver {
    private final WorkMessage.Payload payload;
    private final FileFolder.Scope cache;

    PayloadFiles(WorkMessage.Payload payload, FileFolder.Scope cache) {
      this.payload = payload;
      this.cache = cache;
    }

    /**
     * Verifies a cached blob now, while a corrupt one can still be refetched without failing the
     * job.
     */
    @Override
    public boolean has(Digest digest, long size) throws IOException {
      return cache.pinIfIntact(digest, size);
    }

    @Override
    public Bytes open(Digest digest, long size) {
      return cache.open(digest, size);
    }

    @Override
    public void renewLease() {
      onActivity();
    }

    @Override
    public void fetched(Content content) throws IOException {
      synchronized (IncomingAttempt.this) {
        if (!isOver) {
          received(payload, content);
        }
      }
    }

    @Override
    public void failed(IOException failure) {
      if (failure instanceof DiskFullException && channel.isOpen()) {
        // Cancel the attempt locally. The requester will resend the award, and learn from the reply
        // that the attempt will never start.
        LOG.warn(
            "Attempt {} is handed back to its requester. {}", assignment, failure.getMessage());
        context.events().workerEvent(new WorkerEvent.CancelReceived(assignment));
      }
      channel.fail(failure);
    }
  }
}
