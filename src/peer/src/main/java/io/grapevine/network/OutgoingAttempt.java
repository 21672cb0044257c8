package io.grapevine.network;

import static io.grapevine.network.wire.WireFields.require;

import io.grapevine.coordination.machine.Spool;
import io.grapevine.job.AttemptEnd;
import io.grapevine.job.Client;
import io.grapevine.job.Content;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.JobSpec;
import io.grapevine.job.ListTypes;
import io.grapevine.job.LogPiece;
import io.grapevine.job.Progress;
import io.grapevine.job.Receipt;
import io.grapevine.job.TraceParent;
import io.grapevine.job.WorkType;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.Digest;
import io.grapevine.job.data.KeyedDigest;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.network.wire.WorkMessage;
import io.grapevine.scheduler.SchedulerEffect;
import io.grapevine.scheduler.SchedulerEvent.AttemptEvent;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The requester's end of one attempt: it sends the award and the payload to a worker, and turns the
 * worker's messages into events for the scheduler. {@link IncomingAttempt} is the other end. A
 * successful attempt looks like this:
 *
 * <pre>
 * requester                        worker
 *   Award, with a lease     --&gt;
 *                           &lt;--    Confirmation
 *   Payload                 --&gt;
 *                           &lt;--    Progress, Log, ...
 *                           &lt;--    Result, with a signed receipt
 *   Acknowledgement         --&gt;    (once the result is durable)
 * </pre>
 *
 * A small payload may follow the award at once, which saves a round trip. Instead of confirming,
 * the worker may send a {@code Decline}, and instead of a result a {@code WorkFailure}. The
 * requester may send a {@code Cancel} at any time.
 *
 * <p>This class decides nothing about retries or timeouts; the scheduler does. Its task is to
 * distrust the worker. An unexpected message breaks the channel, and a result counts only if the
 * worker's receipt names this attempt and has the digest of the bytes that really came. Whatever
 * arrives on the stream counts as a heartbeat, so a result that takes a minute does not expire a
 * lease of five seconds.
 *
 * <p>{@link #receive} runs on the thread that reads the stream, and may block. The scheduler's
 * commands come from the event loop, and never block. Either side can end the attempt, and from
 * then on nothing more is sent or reported.
 */
final class OutgoingAttempt implements WorkStream.Receiver {
  private static final Logger LOG = LoggerFactory.getLogger(OutgoingAttempt.class);

  /**
   * Reports of progress that arrive faster than this are dropped, so that a worker cannot flood the
   * event loop.
   */
  private static final Duration MIN_PROGRESS_INTERVAL = Duration.ofMillis(20);

  /** The lease is renewed at most this many times per lease period. */
  private static final int LEASE_PARTS = 8;

  /** So many pieces of the log may come ahead of their interval, such as the first and the last. */
  private static final int SPARE_LOG_PIECES = 4;

  private static final SecureRandom RANDOM = new SecureRandom();

  private final NetworkContext context;
  private final SchedulerEffect.Dial award;
  private final JobSpec job;
  private final OutgoingAttempts owner;
  private final Downloads.Rest restOfResult;
  private volatile boolean workerHasPayload;

  /** How many bytes of the payload the worker has from earlier streams. */
  private volatile long payloadOffset;

  /**
   * The HMAC key for the digest in the receipt. Receipts are gossiped, and a plain hash would let
   * others guess a short result. Each award has its own key, which is never stored.
   */
  private final Bytes digestKey = randomKey();

  // These fields are confined to the thread that reads the stream.
  private long heartbeatAt = System.nanoTime();
  private long progressAt = heartbeatAt - MIN_PROGRESS_INTERVAL.toNanos();
  private boolean confirmed;
  private long nextLogAt = System.nanoTime() - SPARE_LOG_PIECES * LogTail.SEND_INTERVAL.toNanos();
  private boolean lastReceived;

  /** Present once the worker has said that its result needs a side stream. */
  private WorkMessage.@Nullable LargeResult largeResult;

  private boolean isRepeated;

  // Guarded by this: one thread opens the channel while another may end the attempt.
  private WorkStream.@Nullable Channel channel;
  private WorkMessage.@Nullable Payload payload;

  /** The first channel, while a side stream fetches the result. */
  private WorkStream.@Nullable Channel sharedChannel;

  private boolean isPayloadSent;
  private boolean delivered;
  private boolean over;

  OutgoingAttempt(NetworkContext context, SchedulerEffect.Dial award, OutgoingAttempts owner) {
    this.context = context;
    this.owner = owner;
    this.award = award;
    this.job = award.job();
    this.restOfResult = owner.results.restOf(award.worker(), job.id(), award.attempt());
  }

  private static Bytes randomKey() {
    byte[] key = new byte[Digest.SIZE_BYTES];
    RANDOM.nextBytes(key);
    return Bytes.wrap(key);
  }

  // From the loop thread

  /** Sends the award on a new channel, unless the attempt is over. */
  synchronized void present() {
    if (!over) {
      channel = owner.open(award, this, needsSideStream());
      if (!context.config().permissions().mayDo(award.worker(), job.type())) {
        // The slot dates from a time when this worker had more rights.
        reportLast(
            new AttemptEvent.DialFailed(
                award.attempt(), context.config().permissions().objectionTo(award.worker())));
        return;
      }
      channel.send(message());
      isPayloadSent = false;
      sendPayloadIfDue();
    }
  }

  /**
   * On a new stream the payload waits for the worker's first frame, which verifies the connection.
   * A worker that has only just started may answer too late, and the job would then run twice.
   */
  private synchronized void sendPayloadIfDue() {
    if (!over
        && payload != null
        && !isPayloadSent
        && !workerHasPayload
        && channel().stream().wasAnswered()) {
      isPayloadSent = true;
      WorkStream.Channel open = channel();
      Bytes whole = job.payload().bytes();
      Bytes rest = payloadOffset == 0 ? whole : whole.slice(payloadOffset, whole.size());
      WorkMessage head = payload;
      if (rest.size() > WorkStream.MAX_CONTENT) {
        owner.sendWhenPermitted(award, open, () -> open.send(head, rest, null));
      } else {
        open.send(head, rest, null);
      }
    }
  }

  private boolean needsSideStream() {
    return job.payload().size() > WorkStream.MAX_CONTENT
        || largeResult != null
        || restOfResult.offset() > 0;
  }

  private WorkMessage.Award message() {
    String client = job.client();

    return new WorkMessage.Award(
        award.attempt(),
        award.reservation(),
        award.credential(),
        job.type(),
        job.payload().size(),
        job.payload().digest(),
        digestKey,
        award.timeLeft(),
        award.lease(),
        award.waiting(),
        Client.isName(client) ? client : null,
        award.mayWait(),
        needsSideStream(),
        award.attempt().number() - award.number(),
        restOfResult.offset(),
        job.options().labels());
  }

  /** Sends the payload after the award, unless the worker has it from an earlier stream. */
  synchronized void sendPayload(Content content, @Nullable TraceParent trace) {
    if (workerHasPayload) {
      return;
    }

    payload = new WorkMessage.Payload(content.mediaType(), content.size() - payloadOffset, trace);
    sendPayloadIfDue();
  }

  /** Tells the worker that its result is stored. */
  synchronized void acknowledge() {
    channel().finish(new WorkMessage.Acknowledgement());
    end();
  }

  /** Tells the worker to stop. */
  synchronized void abandon(AttemptEnd reason) {
    if (reason == AttemptEnd.DIAL_FAILED || reason == AttemptEnd.HEARTBEATS_MISSED) {
      distrustStream();
    }
    channel().abort(new WorkMessage.Cancel(reason.name()));
    restOfResult.discard();
    end();
  }

  /** Ends the attempt here without cancelling it, so that its worker continues. */
  synchronized void detach() {
    channel().abort(new WorkMessage.Reset());
    end();
  }

  /** The stream was silent for too long, so later attempts get a new one. */
  void distrustStream() {
    channel().stream().retire();
  }

  private synchronized WorkStream.Channel channel() {
    return Objects.requireNonNull(channel);
  }

  /** Ends the attempt without telling the worker or the scheduler. */
  private synchronized void end() {
    over = true;
    channel().drop();
    if (sharedChannel != null) {
      sharedChannel.abort(new WorkMessage.Reset());
    }
    owner.forget(award.attempt(), this);
  }

  private synchronized boolean isOver() {
    return over;
  }

  // From the thread of the stream

  @Override
  public void receive(WorkStream.Channel open, WorkMessage message) throws IOException {
    if (lastReceived) {
      throw unexpected(message);
    }
    switch (message) {
      case WorkMessage.Confirmation(boolean hasPayload, long offset) when !confirmed -> {
        require(
            offset == 0
                || (offset <= job.payload().size()
                    && job.payload().size() > WorkStream.MAX_CONTENT),
            "the payload has no such offset");
        payloadOffset = offset;
        workerHasPayload = hasPayload;
        confirmed = true;
        report(new AttemptEvent.AwardConfirmed(award.attempt()));
      }
      case WorkMessage.Decline(var reason, String detail) when !confirmed ->
          reportLast(new AttemptEvent.AwardDeclined(award.attempt(), reason, detail));
      case WorkMessage.Progressed(Progress progress) when confirmed -> receiveProgress(progress);

      case WorkMessage.Log(LogPiece piece) when confirmed -> receiveLog(piece);
      case WorkMessage.Result result when confirmed -> receiveResult(open, result);
      case WorkMessage.LargeResult it when confirmed && !needsSideStream() -> fetch(open, it);
      case WorkMessage.WorkFailure it when confirmed ->
          reportLast(
              new AttemptEvent.WorkFailed(award.attempt(), it.failure(), it.begun(), it.slotFor()));
      default -> throw unexpected(message);
    }
  }

  /**
   * Each piece is a write to the store, so those of a worker that floods the stream are dropped.
   */
  private void receiveLog(LogPiece piece) {
    if (!isOver() && System.nanoTime() - nextLogAt >= 0) {
      nextLogAt += LogTail.SEND_INTERVAL.toNanos() / 2;
      context.events().logReceived(award.attempt(), piece);
    }
  }

  @Override
  public void heard() {
    sendPayloadIfDue();
    if (System.nanoTime() - heartbeatAt >= award.lease().toNanos() / LEASE_PARTS) {
      heartbeatAt = System.nanoTime();
      report(new AttemptEvent.HeartbeatReceived(award.attempt(), null));
    }
  }

  private void receiveProgress(Progress progress) {
    if (System.nanoTime() - progressAt >= MIN_PROGRESS_INTERVAL.toNanos()) {
      progressAt = System.nanoTime();
      report(new AttemptEvent.HeartbeatReceived(award.attempt(), progress));
    }
  }

  /** Presents the award again on a side stream, on which the worker sends the whole result. */
  private synchronized void fetch(WorkStream.Channel open, WorkMessage.LargeResult result) {
    open.deliverTo(null);
    sharedChannel = open;

    confirmed = false;
    largeResult = result;
    payload = null;
    present();
  }

  private void receiveResult(WorkStream.Channel open, WorkMessage.Result result)
      throws IOException {
    lastReceived = true;
    try {

      require(
          needsSideStream() || result.size() <= WorkStream.MAX_CONTENT,
          "the result is too large for a shared stream");
      Optional<String> objection =
          ListTypes.isChildren(result.mediaType())
              ? context.config().permissions().objectionToChildrenOf(award.worker())
              : Optional.empty();
      if (objection.isPresent()) {
        refuseList(objection.get());
        return;
      }
      if (!hasRoomFor(result.size())) {
        leaveResultAtWorker(open);
        return;
      }
      if (result.size() > Bytes.MAX_PIECE) {
        report(new AttemptEvent.ResultAnnounced(award.attempt(), true));
      }
      Bytes bytes = open.readContent(restOfResult);
      Content content = Content.of(result.mediaType(), bytes, this::heard);
      Receipt receipt = receipt(open);
      KeyedDigest digest = new KeyedDigest(digestKey);
      digest.add(bytes, this::heard);
      require(
          receipt.usage().resultSize() == bytes.size() && receipt.result().equals(digest.finish()),
          "the result is not the one in the receipt");
      Optional<WorkType> forbidden =
          context.config().permissions().forbiddenChild(award.worker(), job.type(), content);
      if (forbidden.isPresent()) {
        refuseList("its worker was not invited for the type %s.".formatted(forbidden.get()));
        return;
      }
      synchronized (this) {
        delivered = true;
      }
      Duration slotFor = largeResult == null ? result.slotFor() : largeResult.slotFor();
      report(new AttemptEvent.ResultReceived(award.attempt(), content, receipt, slotFor));
    } catch (MalformedException malformed) {
      context.observer().streamMalformed(Topics.WORK_PROTOCOL);
      open.abort(new WorkMessage.Reset());
      reportLast(new AttemptEvent.InvalidResultReceived(award.attempt(), describe(malformed)));
    } catch (Spool.FullException full) {
      leaveResultAtWorker(open);
    } catch (UncheckedIOException unreadable) {
      throw new IOException(unreadable);
    }
  }

  /** A large result of another peer passes through the spool, which may be on the store's disk. */
  private boolean hasRoomFor(long size) {
    boolean isSpooled = size > Bytes.MAX_PIECE && !award.worker().equals(context.host().peerId());
    return isSpooled
        ? size <= context.config().spool().room()
            && context.events().canStore(2 * size + restOfResult.offset())
        : context.events().canStore(size + restOfResult.offset());
  }

  /** A worker keeps the result of a channel that is reset, until the award is presented again. */
  private void leaveResultAtWorker(WorkStream.Channel open) {
    open.abort(new WorkMessage.Reset());
    reportLast(new AttemptEvent.ResultAnnounced(award.attempt(), false));
  }

  /** Fails this attempt only, because another worker may have the right that this one lacks. */
  private void refuseList(String reason) {
    Failure refusal =
        Failure.transientFailure(
            FailureCode.WORK_FAILED, "The list of children was refused: " + reason);
    report(new AttemptEvent.WorkFailed(award.attempt(), refusal, true, Duration.ZERO));
    abandon(AttemptEnd.INVALID_RESULT);
  }

  private Receipt receipt(WorkStream.Channel open) throws MalformedException {
    Receipt receipt = open.receipts().get(job.id());
    if (receipt == null
        || !receipt.worker().equals(award.worker())
        || !receipt.requester().equals(context.host().peerId())
        || !receipt.attempt().equals(award.attempt())) {
      throw new MalformedException("the receipt is for another attempt, requester or worker");
    }
    return receipt;
  }

  /**
   * An unanswered award is repeated once, since the worker may have it, or the stream may only have
   * been stale.
   */
  @Override
  public synchronized void broke(IOException failure) {
    LOG.debug("Attempt {} at {} broke", award.attempt(), award.worker(), failure);
    if (delivered) {
      end();
    } else if (confirmed || largeResult != null) {
      reportLast(new AttemptEvent.ConnectionLost(award.attempt(), describe(failure)));
    } else if (isRepeated
        || needsSideStream()
        || !channel().stream().wasOpened()
        || failure instanceof MalformedException) {
      reportLast(new AttemptEvent.DialFailed(award.attempt(), describe(failure)));
    } else {
      isRepeated = true;
      present();
    }
  }

  /** Reports an event, unless the attempt is over. */
  private void report(AttemptEvent event) {
    if (!isOver() && !context.events().schedulerEvent(event)) {
      LOG.warn("Attempt {} ends because this peer is overloaded", award.attempt());
      detach();
    }
  }

  private synchronized void reportLast(AttemptEvent event) {
    report(event);
    end();
  }

  static MalformedException unexpected(WorkMessage message) {
    return new MalformedException(
        message.getClass().getSimpleName() + " is not what comes next on this stream");
  }

  private static String describe(IOException failure) {
    return Objects.requireNonNullElse(failure.getMessage(), failure.getClass().getSimpleName());
  }
}
