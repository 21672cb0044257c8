package io.grapevine.network.requesters;

import com.google.protobuf.MessageLite;
import io.grapevine.coordination.FilesArrivingException;
import io.grapevine.coordination.HandOverException;
import io.grapevine.coordination.HandOverStore;
import io.grapevine.coordination.HandOverStore.SizedJob;
import io.grapevine.coordination.HandOverStore.Transfer;
import io.grapevine.coordination.HandOverStore.WholeJob;
import io.grapevine.job.Bytes;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.network.wire.HandOverJobs;
import io.grapevine.network.wire.RequesterAnswer;
import io.grapevine.network.wire.RequesterCall;
import io.grapevine.network.wire.RequesterCodec;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends jobs to a successor. The sender gives the jobs up before it sends them, and the successor
 * stores its verdict together with the jobs. The sender deletes the jobs or continues them only
 * when it knows that verdict. So one peer at most runs a job, whatever crashes. For one thread at a
 * time.
 */
final class HandOverSender {
  private static final Logger LOG = LoggerFactory.getLogger(HandOverSender.class);

  /** A transfer ends after so many jobs or bytes, unless it has one job or batch only. */
  private static final int JOBS_USUAL = 200;

  private static final int BYTES_USUAL = 4 << 20;

  private static final String TOO_LARGE =
      "A job is too large for a hand-over. Wait for its outcome, or cancel it.";

  private final RequestersContext context;
  private final HandOverStore store;
  private final KeyClaims claims;

  HandOverSender(RequestersContext context, KeyClaims claims) {
    this.context = context;
    this.store = context.store();
    this.claims = claims;
  }

  /**
   * Hands unfinished jobs and batches over, as far as the time lasts.
   *
   * @throws HandOverException if some are left, or wait for the verdict of the successor
   */
  void handOver(List<SizedJob> jobs, PeerId successor, Instant end) throws HandOverException {
    HandOverException first = null;
    for (List<SizedJob> some : split(jobs)) {
      requireTime(end);
      Transfer transfer =
          new Transfer(UUID.randomUUID(), successor, some.stream().map(SizedJob::id).toList());
      store.send(transfer);
      context.local().suspend(transfer.jobs());
      context.local().handingOver(transfer.jobs(), successor);
      try {
        deliver(transfer, some, end);
        settled(transfer, true);
      } catch (HandOverException refused) {
        // Only the stored verdict counts. If it cannot be had, no further job is given up.
        if (!settle(transfer) && first == null) {
          first = refused;
        }
      }
    }
    if (first != null) {
      throw first;
    }
  }

  /** Copies finished jobs, so that the successor can answer for them, as far as the time lasts. */
  void copy(List<SizedJob> jobs, PeerId successor, Instant end) throws HandOverException {
    for (List<SizedJob> some :
        split(jobs.stream().filter(job -> job.bytes() <= Bytes.ARRAY_MAX).toList())) {
      deliver(
          new Transfer(UUID.randomUUID(), successor, some.stream().map(SizedJob::id).toList()),
          some,
          end);
    }
  }

  /**
   * The finished shares of a batch go first, since their results may be too large for one transfer.
   */
  private void deliver(Transfer transfer, List<SizedJob> jobs, Instant end)
      throws HandOverException {
    List<SizedJob> all = new ArrayList<>(jobs);
    for (SizedJob job : jobs) {
      if (job.isBatch()) {
        List<SizedJob> shares = store.shares(job.id());
        copy(shares.stream().filter(SizedJob::isOver).toList(), transfer.successor(), end);
        shares.stream().filter(share -> !share.isOver()).forEach(all::add);
      }
    }
    requireTime(end);
    if (all.stream().anyMatch(job -> job.bytes() > Bytes.ARRAY_MAX)) {
      throw new HandOverException(TOO_LARGE);
    }
    List<WholeJob> whole = all.stream().flatMap(job -> store.read(job.id()).stream()).toList();
    HandOverJobs message =
        RequesterCodec.encode(whole, context.contacts().of(transfer.successor()).isReplica);
    if (whole.size() < all.size() && !jobs.getFirst().isOver()) {
      throw new HandOverException("A job is damaged in the store. Look at the log of this peer.");
    }
    if (message.getSerializedSize() > HandOverReceiver.BYTES_MAX) {
      throw new HandOverException(TOO_LARGE);
    }
    RequesterCall call =
        RequesterCall.newBuilder().setTransfer(RequesterCodec.transferId(transfer.id())).build();
    RequesterAnswer answer = call(transfer, call, message);
    while (answer.getFilesArriving() && context.clock().instant().isBefore(end)) {
      answer = call(transfer, call, message);
    }
    if (answer.getFilesArriving()) {
      throw new FilesArrivingException();
    }
    if (!answer.getRefusal().isEmpty()) {
      throw new HandOverException(
          "%s refused the jobs: %s Try again later, or use another machine."
              .formatted(context.names().label(transfer.successor()), Calls.refusal(answer)));
    }
  }

  /**
   * Asks for the verdict on a transfer, and acts on it.
   *
   * @return whether the successor has the jobs
   * @throws HandOverException if the successor does not answer
   */
  boolean settle(Transfer transfer) throws HandOverException {
    RequesterCall call =
        RequesterCall.newBuilder().setVerdictOf(RequesterCodec.transferId(transfer.id())).build();
    boolean isAccepted = call(transfer, call).getRefusal().isEmpty();
    settled(transfer, isAccepted);
    return isAccepted;
  }

  private void settled(Transfer transfer, boolean isAccepted) {
    if (isAccepted) {
      // A peer that asks the successor a moment before and this one a moment after must find the
      // key.
      store.claims(transfer).forEach(claim -> claims.remember(context.self(), claim));
      store.delivered(transfer);
      context.local().handedOver(transfer.jobs());
      LOG.info(
          "{} jobs were handed over to {}",
          transfer.jobs().size(),
          context.names().label(transfer.successor()));
    } else {
      store.takeBack(transfer).forEach(context.local()::resume);
    }
  }

  private RequesterAnswer call(Transfer transfer, MessageLite... frames) throws HandOverException {
    try {
      return Calls.call(context.host(), transfer.successor(), frames);
    } catch (IOException lost) {
      throw new HandOverException(
          "%s did not answer (%s). Jobs that were on their way continue when both machines are connected again."
              .formatted(context.names().label(transfer.successor()), lost.getMessage()));
    }
  }

  private void requireTime(Instant end) throws HandOverException {
    if (context.clock().instant().isAfter(end)) {
      throw new HandOverException("The time for the hand-over ran out. Try again for the rest.");
    }
  }

  private static List<List<SizedJob>> split(List<SizedJob> jobs) {
    List<List<SizedJob>> transfers = new ArrayList<>();
    long bytes = Long.MAX_VALUE / 2;
    for (SizedJob job : jobs) {
      long size = job.isBatch() ? BYTES_USUAL + 1 : job.bytes();
      if (bytes + size > BYTES_USUAL || transfers.getLast().size() == JOBS_USUAL) {
        transfers.add(new ArrayList<>());
        bytes = 0;
      }
      transfers.getLast().add(job);
      bytes += size;
    }
    return transfers;
  }
}
