package io.grapevine.network;

import io.grapevine.job.Refusal;
import io.grapevine.job.RefusalReason;
import io.grapevine.job.WorkType;
import io.grapevine.job.message.Bid;
import io.grapevine.job.message.Offer;
import io.grapevine.libp2p.host.ProtocolBinding;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.limits.BoundedMap;
import io.grapevine.network.wire.BidCodec;
import io.grapevine.network.wire.BidMessage;
import io.grapevine.scheduler.SchedulerEvent;
import java.time.Duration;
import java.util.Collections;
import java.util.Map;

/** Receives bids and refusals for the offers of this peer. */
final class BidReceiver {
  /**
   * Stream limit per peer. A peer opens a second stream if it notices a reconnection before this
   * side does.
   */
  private static final int STREAMS_PER_PEER = 2;

  private static final int MESSAGES_PER_SECOND = 5_000;

  /** The idle timeout of a stream. A well-behaved sender closes an idle stream much sooner. */
  private static final Duration MAX_SILENCE = Duration.ofMinutes(10);

  private final NetworkContext context;

  /** The work types of recent offers, by offer id. A bid carries only the offer id. */
  private final Map<Long, WorkType> offers = Collections.synchronizedMap(new BoundedMap<>(10_000));

  BidReceiver(NetworkContext context) {
    this.context = context;
  }

  void start() {
    FrameServer server =
        new FrameServer(
            BidCodec.MAX_FRAME,
            MESSAGES_PER_SECOND,
            MAX_SILENCE,
            context.observer(),
            (frame, sender) -> {
              receive(sender, BidCodec.decode(frame, sender));
              return null;
            });
    context.host().register(new ProtocolBinding(Topics.BID_PROTOCOL, STREAMS_PER_PEER, server));
  }

  void offered(Offer offer) {
    offers.put(offer.id(), offer.type());
  }

  private boolean mayDo(PeerId worker, long offer) {
    WorkType type = offers.get(offer);
    PeerPermissions permissions = context.config().permissions();
    return type == null ? !permissions.isRestricted(worker) : permissions.mayDo(worker, type);
  }

  private void refuse(PeerId worker, long offer) {
    context
        .events()
        .schedulerEvent(
            new SchedulerEvent.RefusalReceived(
                new Refusal(
                    offer,
                    worker,
                    RefusalReason.NOT_ALLOWED,
                    context.config().permissions().denialReason(worker))));
  }

  /** Passes a message from an authenticated sender to the scheduler. */
  void receive(PeerId sender, BidMessage message) {
    switch (message) {
      case BidMessage.Placed(Bid bid) when !mayDo(sender, bid.offer()) ->
          refuse(sender, bid.offer());
      case BidMessage.Refused(Refusal refusal) when !mayDo(sender, refusal.offer()) ->
          refuse(sender, refusal.offer());
      case BidMessage.Placed(Bid bid) ->
          context.events().schedulerEvent(new SchedulerEvent.BidReceived(bid));
      case BidMessage.Refused(Refusal refusal) ->
          context.events().schedulerEvent(new SchedulerEvent.RefusalReceived(refusal));
    }
  }
}
