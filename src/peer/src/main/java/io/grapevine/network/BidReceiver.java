package io.grapevine.network;

import io.grapevine.job.Refusal;
import io.grapevine.job.message.Bid;
import io.grapevine.libp2p.host.ProtocolBinding;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.network.wire.BidCodec;
import io.grapevine.network.wire.BidMessage;
import io.grapevine.scheduler.SchedulerEvent;
import java.time.Duration;

/** Receives bids and refusals for the offers of this peer. */
final class BidReceiver {
  /**
   * Allows a second stream, which a peer opens if it notices a reconnection before this side does.
   */
  private static final int STREAMS_PER_PEER = 2;

  private static final int MESSAGES_PER_SECOND = 5_000;

  /** The idle timeout of a stream. A well-behaved sender closes an idle stream much sooner. */
  private static final Duration SILENCE_MAX = Duration.ofMinutes(10);

  private final NetworkContext context;

  BidReceiver(NetworkContext context) {
    this.context = context;
  }

  void start() {
    FrameServer server =
        new FrameServer(
            BidCodec.FRAME_MAX,
            MESSAGES_PER_SECOND,
            SILENCE_MAX,
            context.observer(),
            (frame, sender) -> {
              receive(sender, BidCodec.decode(frame, sender));
              return null;
            });
    context.host().register(new ProtocolBinding(Topics.BID_PROTOCOL, STREAMS_PER_PEER, server));
  }

  /** Passes a message from an authenticated sender to the scheduler. */
  void receive(PeerId sender, BidMessage message) {
    var allowed = context.config().allowedWorkers();
    switch (message) {
      case BidMessage.Placed(Bid bid) when allowed.isEmpty() || allowed.contains(sender) ->
          context.events().schedulerEvent(new SchedulerEvent.BidReceived(bid));
      case BidMessage.Placed _ -> context.observer().bidDropped();
      case BidMessage.Refused(Refusal refusal) ->
          context.events().schedulerEvent(new SchedulerEvent.RefusalReceived(refusal));
    }
  }
}
