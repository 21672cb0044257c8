package io.grapevine.network.wire;

import static java.util.Objects.requireNonNullElse;

import io.grapevine.job.BackoffPolicy;
import io.grapevine.job.Declaration;
import io.grapevine.job.Refusal;
import io.grapevine.job.message.Bid;
import io.grapevine.job.selection.ReservationId;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.peer.PeerId;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Encodes and decodes the frames of a bid stream. */
public final class BidCodec {
  /** Maximum frame size, in bytes. */
  public static final int MAX_FRAME = 16 << 10;

  private BidCodec() {}

  /** Encodes a frame, without the length prefix. */
  public static byte[] encode(BidMessage message) {
    BidFrame.Builder frame = BidFrame.newBuilder();
    switch (message) {
      case BidMessage.Placed(Bid bid) -> frame.setBid(encode(bid));
      case BidMessage.Refused(Refusal refusal) -> frame.setRefusal(encode(refusal));
    }
    return frame.build().toByteArray();
  }

  /**
   * Decodes a frame.
   *
   * @param sender the remote peer of the stream, which is the worker in bids and refusals
   */
  public static BidMessage decode(byte[] encoded, PeerId sender) throws MalformedException {
    BidFrame frame = WireFields.parse(BidFrame.parser(), encoded);
    return switch (frame.getKindCase()) {
      case BID -> new BidMessage.Placed(decode(frame.getBid(), sender));
      case REFUSAL -> new BidMessage.Refused(decode(frame.getRefusal(), sender));
      case KIND_NOT_SET -> throw new MalformedException("unknown kind of bid frame");
    };
  }

  private static io.grapevine.network.wire.Bid encode(Bid bid) {
    var encoded = io.grapevine.network.wire.Bid.newBuilder();
    if (bid.runTime() != null) {
      encoded.setRunTimeMs(WireFields.millis(bid.runTime(), 0));
    }
    if (bid.inUse() != null) {
      encoded.setInUse(bid.inUse());
    }
    if (bid.declared() != null) {
      encoded.setDeclared(encode(bid.declared()));
    }
    return encoded
        .setOfferId(bid.offer())
        .setReservation(bid.reservation().value())
        .setSlots(bid.slots())
        .setValidForMs(WireFields.millis(bid.validFor()))
        .setMaxPayloadSize(bid.maxPayloadSize())
        .setLoad(WireFields.load(bid.load()))
        .addAllAttributes(WireFields.attributes(bid.attributes()))
        .build();
  }

  private static Bid decode(io.grapevine.network.wire.Bid bid, PeerId worker)
      throws MalformedException {
    return WireFields.validated(
        () ->
            new Bid(
                bid.getOfferId(),
                worker,
                new ReservationId(bid.getReservation()),
                WireFields.between(bid.getSlots(), 1, Bid.MAX_SLOTS, "slots"),
                bid.hasInUse()
                    ? WireFields.between(bid.getInUse(), 0, Bid.MAX_SLOTS, "in_use")
                    : null,
                WireFields.duration(bid.getValidForMs()),
                WireFields.size(bid.getMaxPayloadSize()),
                WireFields.load(bid.getLoad()),
                bid.hasRunTimeMs() ? WireFields.duration(bid.getRunTimeMs(), 0) : null,
                WireFields.attributes(bid.getAttributesList()),
                bid.hasDeclared() ? decode(bid.getDeclared()) : null));
  }

  private static io.grapevine.network.wire.Declaration encode(Declaration declared) {
    BackoffPolicy backoff = declared.backoff();
    return io.grapevine.network.wire.Declaration.newBuilder()
        .setMaxAttempts(requireNonNullElse(declared.maxAttempts(), 0))
        .setBackoffInitialMs(millis(backoff == null ? null : backoff.initial()))
        .setBackoffMaxMs(millis(backoff == null ? null : backoff.max()))
        .setAttemptTimeoutMs(millis(declared.attemptTimeout()))
        .setAtMostOnce(declared.atMostOnce())
        .build();
  }

  /** Declared durations may exceed the limit of other durations, since the requester caps them. */
  private static long millis(@Nullable Duration declared) {
    return declared == null ? 0 : Math.max(1, TimeUnit.MILLISECONDS.convert(declared));
  }

  private static Declaration decode(io.grapevine.network.wire.Declaration declared) {
    Duration initial = Duration.ofMillis(declared.getBackoffInitialMs());
    Duration max = Duration.ofMillis(declared.getBackoffMaxMs());
    return new Declaration(
        declared.getMaxAttempts() == 0 ? null : declared.getMaxAttempts(),
        initial.isZero() && max.isZero() ? null : new BackoffPolicy(initial, max),
        declared.getAttemptTimeoutMs() == 0
            ? null
            : Duration.ofMillis(declared.getAttemptTimeoutMs()),
        declared.getAtMostOnce());
  }

  private static io.grapevine.network.wire.Refusal encode(Refusal refusal) {
    return io.grapevine.network.wire.Refusal.newBuilder()
        .setOfferId(refusal.offer())
        .setReason(WireFields.wireConstant(RefusalReason.class, refusal.reason()))
        .setDetail(WireFields.shortened(refusal.detail()))
        .build();
  }

  private static Refusal decode(io.grapevine.network.wire.Refusal refusal, PeerId worker)
      throws MalformedException {
    return new Refusal(
        refusal.getOfferId(),
        worker,
        WireFields.reason(refusal.getReason(), io.grapevine.job.RefusalReason.UNAVAILABLE),
        WireFields.detail(refusal.getDetail()));
  }
}
